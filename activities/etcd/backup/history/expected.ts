import type { Backup, Backups } from '../snapshots/store.ts'
import { Lineage } from '../snapshots/timeline.ts'
import { type CopyEvidence, exceeds, type HistoryPoint } from './place.ts'
import { byTakenLast } from '../snapshots/manifest.ts'

export const lineageIn = ({ timelines }: Pick<Backups, 'timelines'>, clusterId: string) =>
  new Lineage(
    timelines.map(({ timeline }) => timeline),
    clusterId,
  )

/** A backup whose writes the served data should contain. */
export interface ExpectedBackup extends CopyEvidence {
  readonly backup: Backup
  readonly at: string
}

const takenMs = ({ manifest }: Backup): number => Date.parse(manifest.takenAt)

/**
 * Returns the backups that the served data must continue, newest first. A recorded restore or an accepted loss explains
 * everything before it. `hasPredecessor` is false if an earlier cluster ID needs no explanation.
 */
export function expectedBackups(
  found: Pick<Backups, 'backups' | 'timelines'>,
  served: HistoryPoint,
  hasPredecessor: (clusterId: string) => boolean,
): readonly ExpectedBackup[] {
  const lineage = lineageIn(found, served.clusterId)
  const { id = '', fromMs = 0 } = lineage.eras[0] ?? {}
  const recent = found.backups
    .filter((one) => takenMs(one) >= fromMs)
    .toSorted((a, b) => byTakenLast(a.manifest, b.manifest))
  const ofCluster = (clusterId: string) => recent.filter(({ manifest }) => manifest.clusterId === clusterId)
  const own = ofCluster(served.clusterId)
  const firstMs = Math.min(lineage.record(id)?.beganMs ?? Infinity, ...own.slice(-1).map(takenMs))
  const related = [...new Set(recent.map(({ manifest }) => manifest.clusterId))].flatMap((clusterId) => {
    const [newest] = ofCluster(clusterId)
    if (!newest || clusterId === served.clusterId) return []
    const theirs = lineageIn(found, clusterId)
    const isSuccessor = theirs.eras.some((era) => era.isProven && era.id === id)
    // Releases without timelines did not record their restores, but those raised the revision.
    const isRecorded = theirs.record(theirs.timelineOf(newest.manifest)) !== undefined
    const isUnexplained = isRecorded || exceeds(newest.manifest.revision, served.revision)
    // A cluster whose backups continue beside this one's only shares its name.
    const isPredecessor = takenMs(newest) < firstMs && isUnexplained && hasPredecessor(clusterId)
    return isSuccessor || isPredecessor ? { clusterId, fromMs: theirs.eras[0]?.fromMs ?? 0 } : []
  })
  const others = related.flatMap(({ clusterId }) => ofCluster(clusterId))
  const restores = related.map((one) => one.fromMs).filter((ms) => others.some((one) => takenMs(one) >= ms))
  const unexplained = others.filter((one) => restores.every((ms) => takenMs(one) >= ms))
  // A cluster at revision 1 has never been written to.
  return [...withReversals(own), ...unexplained.map(evidenceOf)].filter(({ revision }) =>
    exceeds(revision, 1),
  )
}

function evidenceOf(backup: Backup): ExpectedBackup {
  const { clusterId, revision, term, takenAt: at } = backup.manifest
  return { backup, clusterId, revision, term, at }
}

/** Marks the backups that a later one went back behind, so that a loss stays visible after the revision catches up. */
function withReversals(newestFirst: readonly Backup[]): readonly ExpectedBackup[] {
  let [lowestRevision, lowestTerm] = [Infinity, Infinity]
  return newestFirst.map((backup) => {
    const { revision, term } = backup.manifest
    const wasUndone = revision > lowestRevision || exceeds(term, lowestTerm)
    lowestRevision = Math.min(lowestRevision, revision)
    lowestTerm = Math.min(lowestTerm, term ?? Infinity)
    return { ...evidenceOf(backup), wasUndone }
  })
}

/** True if two backups have other keys at the same revision. */
const differ = (a: Backup['manifest'], b: Backup['manifest']): boolean =>
  (['revision', 'version', 'compactRevision'] as const).every((field) => a[field] === b[field]) &&
  a.revision > a.compactRevision &&
  ![a.kvHash, b.kvHash].includes('') &&
  a.kvHash !== b.kvHash

/** Returns how often the timeline of each backup has gone back since. Backups with equal counts share a history. */
export function countReversals(found: Pick<Backups, 'backups' | 'timelines'>): ReadonlyMap<Backup, number> {
  const lineage = lineageIn(found, '')
  const later = new Map<string, { readonly manifest: Backup['manifest']; readonly count: number }>()
  const newestFirst = found.backups.toSorted((a, b) => byTakenLast(a.manifest, b.manifest))
  return new Map(
    newestFirst.map((backup) => {
      const { manifest } = backup
      const timeline = lineage.timelineOf(manifest)
      const { manifest: next = manifest, count: before = 0 } = later.get(timeline) ?? {}
      const count =
        before +
        Number(
          manifest.revision > next.revision || exceeds(manifest.term, next.term) || differ(manifest, next),
        )
      later.set(timeline, { manifest, count })
      return [backup, count]
    }),
  )
}
