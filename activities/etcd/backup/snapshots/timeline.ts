import { z } from 'zod'
import { plainName } from '../../../host/files/shell-functions.ts'
import type { BackupManifest } from './manifest.ts'

/** A timeline is the history of a cluster between two restores. See docs/reference/backup-storage.md for the format. */
export const timelineRecord = z.object({
  quorate: z.literal('timeline/1'),
  cluster: z.string(),
  /** The cluster ID, with a suffix if a restore kept the same ID. */
  id: z.string().regex(/^[\da-f]{1,16}(-\d{13})?$/),
  clusterId: z.string(),
  /**
   * `first`: the timeline is not known to have started with a restore, and `beganMs` is the time of its first backup.
   */
  origin: z.enum(['first', 'restore']),
  beganMs: z.int(),
  /** The cluster's previous timeline; "" if none of the cluster's hosts could provide it. */
  replaces: z.string(),
  /** The timeline whose data was restored; "" if unknown. */
  parent: z.string(),
  /** The last revision of the parent that was restored. */
  revision: z.int(),
  /** Set if a data directory was restored: HOST, or HOST:PATH if it had been moved aside. */
  source: z.string().optional(),
  run: z.string(),
  /** Set if an operator accepted a loss: the members whose own writes were given up, as HOST/MEMBER-ID. */
  givenUp: z.array(z.string()).optional(),
})

export type TimelineRecord = z.output<typeof timelineRecord>

export const timelineFile = ({ cluster, id, origin }: TimelineRecord): string =>
  `${plainName(cluster)}-${id}-${origin}.timeline`

/** The period during which a timeline was the cluster's current one. */
export interface Era {
  readonly id: string
  readonly clusterId: string
  readonly fromMs: number
  readonly untilMs: number
  /** False if the only link to the cluster is restored data, in which case the cluster may be a copy of another one. */
  readonly isProven: boolean
}

/**
 * `own`: part of the history of the cluster's current data. `abandoned`: rolled back by a restore. `other`: from a
 * different lineage. `unknown`: there are several lineages, and no host shows which one belongs to the cluster.
 */
export const ownerships = ['own', 'abandoned', 'other', 'unknown'] as const
export type Ownership = (typeof ownerships)[number]

type Dated = Pick<BackupManifest, 'clusterId' | 'takenAt' | 'revision'>

/** The timelines that belong to one cluster. A destination may store others under the same cluster name. */
export class Lineage {
  /** The current era comes first. Empty if nothing is known. */
  readonly eras: readonly Era[]
  /** The timelines that led to the current data, with the last revision of each. The current timeline comes first. */
  readonly history: ReadonlyMap<string, number>
  readonly isGuess: boolean
  readonly #records: ReadonlyMap<string, TimelineRecord>

  /** `clusterId` is the cluster's current or last known ID. */
  constructor(records: readonly TimelineRecord[], clusterId: string, isGuess = false) {
    // Restore records take precedence, because a backup writes a `first` record if the hosts that stored the restore
    // record are gone.
    const sorted = records.toSorted((a, b) => Number(a.origin === 'restore') - Number(b.origin === 'restore'))
    this.#records = new Map(sorted.map((record) => [record.id, record]))
    this.isGuess = isGuess
    const present = this.timelineAt(clusterId, Infinity)
    const eras: Era[] = []
    let [id, untilMs, isProven] = [present, Infinity, !isGuess]
    while (id && !eras.some((era) => era.id === id)) {
      const record = this.#records.get(id)
      const fromMs = record?.origin === 'restore' ? record.beganMs : 0
      eras.push({ id, clusterId: clusterIdOf(id), fromMs, untilMs, isProven })
      id = record?.replaces || record?.parent || ''
      untilMs = fromMs
      isProven &&= !!record?.replaces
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

  /** Returns the timeline that a cluster ID was on at a given time. */
  timelineAt(clusterId: string, timeMs: number): string {
    const begun = [...this.#records.values()].filter(
      (one) => one.clusterId === clusterId && one.origin === 'restore' && one.beganMs <= timeMs,
    )
    return begun.toSorted((a, b) => b.beganMs - a.beganMs)[0]?.id ?? clusterId
  }

  timelineOf({ clusterId, takenAt }: Dated): string {
    return this.timelineAt(clusterId, Date.parse(takenAt))
  }

  /** Returns the era of a backup. A backup taken after its timeline was replaced belongs to another cluster. */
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

/** Returns the lineage with the most recent backup or restore. Used when no host can identify the cluster. */
export function guessLineage(records: readonly TimelineRecord[], backups: readonly Dated[]): Lineage {
  const [latest] = [
    ...records.map(({ clusterId, beganMs }) => ({ clusterId, ms: beganMs })),
    ...backups.map(({ clusterId, takenAt }) => ({ clusterId, ms: Date.parse(takenAt) })),
  ].toSorted((a, b) => b.ms - a.ms)
  const clusterId = latest?.clusterId ?? ''
  const only = new Lineage(records, clusterId)
  return backups.every((backup) => only.eraOf(backup)) ? only : new Lineage(records, clusterId, true)
}

/** Returns a warning for the approver if a backup is not from the cluster's lineage. Otherwise returns "". */
export function ownershipWarning(
  cluster: string,
  { ownership, clusterId }: { ownership: Ownership; clusterId: string },
) {
  if (ownership === 'other')
    return `THIS BACKUP MAY BELONG TO ANOTHER CLUSTER: it has cluster ID ${clusterId}, and no recorded restore links that ID to ${cluster}.`
  return ownership === 'unknown'
    ? `THIS BACKUP MAY BELONG TO ANOTHER CLUSTER: it has cluster ID ${clusterId}. Several clusters have stored backups under the name ${cluster}, and no host shows which of them is this cluster. \`quorate backups ${cluster}\` lists them. To restore a different one, set the timeline input of etcd-restore-to-time.`
    : ''
}
