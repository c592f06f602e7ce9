import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { filesAt, pathIn, type DestinationContext } from '../snapshots/files.ts'
import type { Backup } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import type { Repository } from '../snapshots/repository.ts'
import { type BackupView, lineageFields } from '../snapshots/view.ts'
import { damagedCopies, type CheckingContext } from '../snapshots/checks.ts'
import {
  begunMs,
  type ChainBase,
  chainDestinations,
  type ChainReading,
  listChains,
  listSegments,
  mayContinue,
  continuesSnapshot,
  endLabelOf,
  segmentsReach,
  recordIfDamaged,
  revisionOf,
} from './chain.ts'
import { blankOf } from '../../../common/blank.ts'
import { byTakenLast } from '../snapshots/manifest.ts'
import type { ChangeSegment } from './piece.ts'
import { type PointTarget, readEnd, readTowards } from './read-towards.ts'

const text = z.string()

/** A state of the data that can be restored from the backups. */
export const restorePoint = z.strictObject({
  host: text.describe('Host or bucket of the snapshot'),
  path: text.describe('Path of the snapshot'),
  clusterId: text.describe('ID of the cluster that this data came from'),
  ...lineageFields,
  takenAt: text.describe('Time of the snapshot in UTC'),
  snapshotRevision: z.int().describe('Revision of the snapshot'),
  changesHost: text.describe(
    'Host or bucket that stores the changes made after the snapshot. Empty if no changes are needed',
  ),
  changesPath: text.describe('Directory of those changes; "" if none are needed'),
  revision: z.int().describe('Revision of the restore point'),
  storedRevision: z.int().default(0).describe('The last revision in any segment, even an unusable one'),
  wholeUntil: text.describe(
    'Every write acknowledged before this time (UTC) is included; "" if there is only a snapshot',
  ),
  text: text.describe('Description of the restore point and the time up to which it is complete'),
  problems: z
    .array(text)
    .describe('Messages about changes that are missing, damaged or could not be checked'),
})

export type RestorePoint = z.output<typeof restorePoint>

/** An empty restore point, so that a runbook can read the fields even when there is none. */
export const noPoint = blankOf(restorePoint)

export const latest: PointTarget = { timeMs: Infinity, revision: Infinity }

/** Returns the snapshots taken before a target, newest first. */
export const snapshotsBefore = (
  backups: readonly Backup[],
  { timeMs, revision }: PointTarget,
): readonly Backup[] =>
  backups
    .filter(({ manifest }) => Date.parse(manifest.endedAt) <= timeMs && manifest.revision <= revision)
    .toSorted((a, b) => byTakenLast(a.manifest, b.manifest))

/** The furthest point that can be restored from the chain in one destination. */
interface Reach {
  readonly host: string
  readonly directory: string
  readonly revision: number
  readonly wholeMs: number
  /** True if the next change is known and is past the target. */
  readonly isAtTarget: boolean
  /** True if no newer chain exists. */
  readonly isNewest: boolean
  /** True if the labels around the target time contradict the order of the revisions. */
  readonly isAmbiguous?: boolean
  readonly problem?: string | undefined
}

export type FoundPoint = Awaited<ReturnType<typeof findPoint>>

export interface PointSearch {
  readonly target: PointTarget
  /**
   * `all` reads and verifies every segment up to the target. `end` reads only the segments at the target and trusts the
   * file names of the earlier ones.
   */
  readonly read: 'all' | 'end'
  /** Read from every destination. */
  readonly everywhere?: boolean
}

/** Follows the changes from a snapshot toward a target, using the destination that gets closest to the target. */
export async function findPoint(
  context: CheckingContext,
  cluster: Cluster,
  { silent, lineage, checks }: Pick<Repository, 'silent' | 'lineage' | 'checks'>,
  snapshot: Backup,
  { target, read, everywhere = false }: PointSearch,
) {
  const places = cluster.backup?.continuous ? chainDestinations(cluster) : []
  const listings = await Promise.all(
    places.map(async (place) =>
      silent.includes(place.host)
        ? { why: `Could not check the changes in ${place.host} because it is not responding.` }
        : attempt(() => listAfter(context, cluster, place, snapshot.manifest, target)),
    ),
  )
  const listed = listings.flatMap((one) => ('value' in one ? (one.value ?? []) : []))
  const damaged = damagedCopies(checks)
  const follow = async ({ byNames, reading }: (typeof listed)[number]): Promise<Reach> => {
    const { host, directory } = byNames
    const isSuspect = reading.pieces.some(({ name }) => damaged.has(`${host}:${pathIn(directory, name)}`))
    const onError = (error: unknown) => recordIfDamaged(context, cluster.name, host, error)
    return {
      ...byNames,
      ...(await (read === 'all' || isSuspect ? readTowards : readEnd)(
        { ...reading, onError, snapshotEnd: endLabelOf(snapshot.manifest) },
        target,
      )),
    }
  }
  const [reaches, holes]: [Reach[], string[]] = [[], []]
  for (const { byNames, reading } of listed.toSorted((a, b) => byReach(a.byNames, b.byNames))) {
    const [best] = reaches.toSorted(byReach)
    if (best && !everywhere && (best.isAtTarget || best.revision >= byNames.revision)) {
      if (byNames.problem !== undefined) holes.push(byNames.problem)
      continue
    }
    reaches.push(await follow({ byNames, reading }))
  }
  let [best] = reaches.toSorted(byReach)
  // Destinations can fill each other's gaps.
  for (let from = best; from?.problem !== undefined;) {
    const { revision: after, host, directory } = from
    const others = listed.map(({ byNames, reading }) => {
      const pieces = reading.pieces.filter(({ last }) => last >= after)
      const rest = { ...reading, pieces, after }
      return follow({
        byNames: { ...byNames, ...reachByNames(rest, target.nowMs ?? Date.now()) },
        reading: rest,
      })
    })
    const [next] = (await Promise.all(others)).filter(({ revision }) => revision > after).toSorted(byReach)
    from = next && { ...next, host, directory }
    best = from ?? best
  }
  const unknown = listings.flatMap((one) => ('why' in one ? [one.why] : []))
  const problems = [...reaches.flatMap(({ problem }) => problem ?? []), ...holes, ...unknown]
  const isFaulty =
    reaches.some(({ problem }) => problem !== undefined) || (best === undefined && unknown.length > 0)
  const stored = Math.max(0, ...listed.map(({ reading }) => reading.pieces.at(-1)?.last ?? 0))
  const point = { ...pointOf(snapshot, best, problems), storedRevision: Math.min(stored, target.revision) }
  const ownership = lineage.ownershipOf({ ...snapshot.manifest, revision: point.revision })
  return {
    point: { ...point, timeline: lineage.timelineOf(snapshot.manifest), ownership },
    /** True if a missing or damaged segment cuts the changes short of the target, and no destination has more. */
    isShort: isFaulty && (best === undefined || best.problem !== undefined),
    /** True if the changes continue past the target. */
    isAtTarget: best?.isAtTarget === true,
    isAmbiguous: best?.isAmbiguous === true,
    /** True if the cluster's history has been unbroken since this point. */
    isUnbroken: best?.isNewest === true,
  }
}

/**
 * Returns the latest restore point after a backup. For a backup in the history of the current data, stops at the
 * revision where a restore branched off.
 */
export async function findLatestPoint(
  context: CheckingContext,
  cluster: Cluster,
  found: Repository,
  { host, path, timeline, ownership }: Pick<BackupView, 'host' | 'path' | 'timeline' | 'ownership'>,
  search: Omit<PointSearch, 'target'>,
): Promise<RestorePoint | undefined> {
  const snapshot = found.backups.find((one) => one.host === host && one.path === path)
  if (!snapshot || !cluster.backup?.continuous) return undefined
  const revision = (ownership === 'own' ? found.lineage.history.get(timeline) : undefined) ?? Infinity
  return (await findPoint(context, cluster, found, snapshot, { ...search, target: { ...latest, revision } }))
    .point
}

const byReach = (a: Reach, b: Reach): number =>
  Number(b.isAtTarget) - Number(a.isAtTarget) || b.revision - a.revision || b.wholeMs - a.wholeMs

export async function listAfter(
  context: DestinationContext,
  cluster: Cluster,
  place: BackupLocation,
  manifest: ChainBase,
  target: PointTarget,
): Promise<{ readonly byNames: Reach; readonly reading: ChainReading } | undefined> {
  const files = filesAt(context, cluster.name, place.host)
  const chains = await listChains(files, place, cluster.name)
  const chain = chains.findLast((one) => mayContinue(one, manifest))
  if (chain === undefined) return undefined
  const [{ directory }, after] = [chain, revisionOf(manifest)]
  const nowMs = target.nowMs ?? Date.now()
  const isEnough = ({ first, wholeMs }: ChangeSegment) =>
    first > target.revision && wholeMs >= begunMs(manifest)
  const pieces = await listSegments(files, directory, after, isEnough)
  if (!continuesSnapshot(pieces, manifest, nowMs - (cluster.backup?.continuous?.keepMs ?? 0)))
    return undefined
  const byNames = {
    host: place.host,
    directory,
    ...reachByNames({ files, directory, pieces, after }, nowMs),
    isAtTarget: false,
    isNewest: chain === chains.findLast(({ clusterId }) => clusterId === chain.clusterId),
  }
  return { byNames, reading: { cluster, files, directory, pieces, after } }
}

function reachByNames({ files, directory, pieces, after }: Omit<ChainReading, 'cluster'>, nowMs: number) {
  const { hole, ...reach } = segmentsReach(pieces, after, nowMs)
  return { ...reach, problem: hole && `In ${files.label(directory)}, ${hole}.` }
}

function pointOf(
  { host, path, manifest }: Backup,
  reach: Reach | undefined,
  problems: string[],
): Omit<RestorePoint, keyof typeof lineageFields | 'storedRevision'> {
  const { clusterId, takenAt, revision: snapshotRevision } = manifest
  const changes = reach !== undefined && reach.revision > revisionOf(manifest) ? reach : undefined
  const wholeUntil = reach?.wholeMs ? new Date(reach.wholeMs).toISOString() : ''
  const revision = changes?.revision ?? snapshotRevision
  const what = `Snapshot ${host}:${path}, taken at ${takenAt}${changes ? `, plus changes from ${changes.host} up to` : ', at'} revision ${revision}.`
  const whole =
    wholeUntil === '' ? 'No later changes were backed up.' : `The data is complete up to ${wholeUntil}.`
  const isKnown = wholeUntil !== '' || problems.length === 0
  return {
    host,
    path,
    clusterId,
    takenAt,
    snapshotRevision,
    changesHost: changes?.host ?? '',
    changesPath: changes?.directory ?? '',
    revision,
    wholeUntil,
    text: [what, ...(isKnown ? [whole] : []), ...problems].join(' '),
    problems,
  }
}
