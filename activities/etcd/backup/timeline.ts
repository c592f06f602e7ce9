import { z } from 'zod'
import { plainName } from '../../host/files/shell-functions.ts'
import type { BackupManifest } from './manifest.ts'

/** A timeline is the life of a cluster between two restores. docs/backups.md describes the format. */
export const timelineRecord = z.object({
  quorate: z.literal('timeline/1'),
  cluster: z.string(),
  /** The cluster ID, with a suffix if a restore has kept that. */
  id: z.string().regex(/^[\da-f]{1,16}(-\d{13})?$/),
  clusterId: z.string(),
  /** `first`: no restore is known to have begun it, and `beganMs` is the time of its first backup. */
  origin: z.enum(['first', 'restore']),
  beganMs: z.int(),
  /** The timeline that the cluster had before; "" if none of its hosts could tell. */
  replaces: z.string(),
  /** The timeline whose data was restored; "" if that is unknown. */
  parent: z.string(),
  /** The last revision of the parent that was restored. */
  revision: z.int(),
  run: z.string(),
})

export type TimelineRecord = z.output<typeof timelineRecord>

export const timelineFile = ({ cluster, id, origin }: TimelineRecord): string =>
  `${plainName(cluster)}-${id}-${origin}.timeline`

/** The time in which a timeline was the cluster's. */
export interface Era {
  readonly id: string
  readonly clusterId: string
  readonly fromMs: number
  readonly untilMs: number
  /** False if only its data connects it to the cluster, which may then be a copy of another. */
  readonly isProven: boolean
}

/**
 * `own`: part of the history of the cluster's present data. `abandoned`: a restore has undone it. `other`: of another
 * lineage. `unknown`: there are several lineages, and no host tells which is the cluster's.
 */
export const ownerships = ['own', 'abandoned', 'other', 'unknown'] as const
export type Ownership = (typeof ownerships)[number]

type Dated = Pick<BackupManifest, 'clusterId' | 'takenAt' | 'revision'>

/** The timelines of one cluster, among all that a destination has under its name. Pure. */
export class Lineage {
  /** The present one first. Empty if nothing is known. */
  readonly eras: readonly Era[]
  /** The timelines of the present data with the last revision of each, the present one first. */
  readonly history: ReadonlyMap<string, number>
  readonly isGuess: boolean
  readonly #records: ReadonlyMap<string, TimelineRecord>

  /** `clusterId` is that of the cluster now, or when it was last seen. */
  constructor(records: readonly TimelineRecord[], clusterId: string, isGuess = false) {
    // A backup records a first timeline if the hosts with the record of the restore are gone.
    const sorted = records.toSorted((a, b) => Number(a.origin === 'restore') - Number(b.origin === 'restore'))
    this.#records = new Map(sorted.map((record) => [record.id, record]))
    this.isGuess = isGuess
    const present = this.timelineAt(clusterId, Infinity)
    const eras: Era[] = []
    for (
      let [id, untilMs, isProven] = [present, Infinity, !isGuess];
      id && !eras.some((era) => era.id === id);
    ) {
      const record = this.#records.get(id)
      const fromMs = record?.origin === 'restore' ? record.beganMs : 0
      eras.push({ id, clusterId: clusterIdOf(id), fromMs, untilMs, isProven })
      ;[id, untilMs, isProven] = [
        record?.replaces || record?.parent || '',
        fromMs,
        isProven && !!record?.replaces,
      ]
    }
    const history = new Map<string, number>()
    for (let [id, last] = [present, Infinity]; id && !history.has(id);) {
      history.set(id, last)
      const record = this.#records.get(id)
      ;[id, last] = [record?.parent ?? '', record?.revision ?? 0]
    }
    this.eras = eras
    this.history = history
  }

  record(id: string): TimelineRecord | undefined {
    return this.#records.get(id)
  }

  /** Returns the timeline that a cluster ID had at a time. */
  timelineAt(clusterId: string, timeMs: number): string {
    const begun = [...this.#records.values()].filter(
      (one) => one.clusterId === clusterId && one.origin === 'restore' && one.beganMs <= timeMs,
    )
    return begun.toSorted((a, b) => b.beganMs - a.beganMs)[0]?.id ?? clusterId
  }

  timelineOf({ clusterId, takenAt }: Dated): string {
    return this.timelineAt(clusterId, Date.parse(takenAt))
  }

  /** A timeline that went on after its successor had begun is another cluster's. */
  eraOf(backup: Dated): Era | undefined {
    const id = this.timelineOf(backup)
    return this.eras.find((era) => era.id === id && Date.parse(backup.takenAt) < era.untilMs)
  }

  ownershipOf(backup: Dated): Ownership {
    if (this.isGuess) return 'unknown'
    const era = this.eraOf(backup)
    if (era === undefined) return 'other'
    return backup.revision <= (this.history.get(era.id) ?? -1) ? 'own' : 'abandoned'
  }
}

export const clusterIdOf = (timeline: string): string => timeline.replace(/-.*/, '')

/** Returns the lineage with the latest backup or restore, for a cluster of which no host tells anything. Pure. */
export function guessLineage(records: readonly TimelineRecord[], backups: readonly Dated[]): Lineage {
  const [latest] = [
    ...records.map(({ clusterId, beganMs }) => ({ clusterId, ms: beganMs })),
    ...backups.map(({ clusterId, takenAt }) => ({ clusterId, ms: Date.parse(takenAt) })),
  ].toSorted((a, b) => b.ms - a.ms)
  const only = new Lineage(records, latest?.clusterId ?? '')
  return backups.every((backup) => only.eraOf(backup))
    ? only
    : new Lineage(records, latest?.clusterId ?? '', true)
}

/** Returns the warning that an approval must have for a backup; "" for one of the cluster's lineage. */
export function ownershipWarning(
  cluster: string,
  { ownership, clusterId }: { ownership: Ownership; clusterId: string },
) {
  if (ownership === 'other')
    return `THIS BACKUP MAY BELONG TO ANOTHER CLUSTER: it has the cluster ID ${clusterId}, and no recorded restore connects that to ${cluster}.`
  return ownership === 'unknown'
    ? `THIS BACKUP MAY BELONG TO ANOTHER CLUSTER: it has the cluster ID ${clusterId}. Several clusters have stored backups as ${cluster}, and no host tells which this one is. \`quorate backups ${cluster}\` shows them, and etcd-restore-to-time takes another as its input timeline.`
    : ''
}
