import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import { filesAt, type PlaceContext } from '../backup/files.ts'
import type { Backup, BackupPlace } from '../backup/store.ts'
import type { Repository } from '../backup/repository.ts'
import { type BackupView, lineageFields } from '../backup/view.ts'
import { uncovered } from './archive.ts'
import {
  begunMs,
  type ChainBase,
  chainPlaces,
  type ChainReading,
  listChains,
  listPieces,
  mayContinue,
  readChain,
  revisionOf,
  unbroken,
} from './chain.ts'

const text = z.string()

/** A state of the data that the backups can bring back. */
export const restorePoint = z.strictObject({
  host: text.describe('Host or bucket of the snapshot'),
  path: text.describe('Path of the snapshot'),
  clusterId: text.describe('ID of the cluster that had this data'),
  ...lineageFields,
  takenAt: text.describe('Time of the snapshot in UTC'),
  snapshotRevision: z.int().describe('Revision of the snapshot'),
  changesHost: text.describe('Host or bucket of the changes after it; "" if it needs none'),
  changesPath: text.describe('Their directory; "" if it needs none'),
  revision: z.int().describe('Revision of this state'),
  wholeUntil: text.describe(
    'It has every write that was acknowledged before this time, in UTC; "" if only a snapshot tells of it',
  ),
  text: text.describe('What it is, and up to when it is whole, as sentences'),
  problems: z.array(text).describe('Changes that are missing, damaged or unknown, one sentence each'),
})

export type RestorePoint = z.output<typeof restorePoint>

/** Stands for no state, so that a runbook can read its fields. */
export const noPoint: RestorePoint = {
  host: '',
  path: '',
  clusterId: '',
  timeline: '',
  ownership: 'own',
  takenAt: '',
  snapshotRevision: 0,
  changesHost: '',
  changesPath: '',
  revision: 0,
  wholeUntil: '',
  text: '',
  problems: [],
}

/** The latest state within both limits is wanted. */
export interface PointTarget {
  readonly timeMs: number
  readonly revision: number
}

export const latest: PointTarget = { timeMs: Infinity, revision: Infinity }

/** Returns the snapshots that lie before a target, the latest first. Pure. */
export const snapshotsBefore = (
  backups: readonly Backup[],
  { timeMs, revision }: PointTarget,
): readonly Backup[] =>
  backups
    .filter(({ manifest }) => Date.parse(manifest.endedAt) <= timeMs && manifest.revision <= revision)
    .toSorted((a, b) => begunMs(b.manifest) - begunMs(a.manifest))

/** How far the chain of one place leads. */
interface Reach {
  readonly host: string
  readonly directory: string
  readonly revision: number
  readonly wholeMs: number
  /** The next change is known, and lies beyond the target. */
  readonly isAtTarget: boolean
  /** No chain has begun after this one. */
  readonly isNewest: boolean
  readonly problem?: string | undefined
}

export interface FoundPoint {
  readonly point: RestorePoint
  /** A fault lies between the snapshot and the target, and no other place goes further. */
  readonly isShort: boolean
  /** The changes go on beyond the target. */
  readonly isAtTarget: boolean
  /** The cluster's history has had no break since. */
  readonly isUnbroken: boolean
}

export interface PointSearch {
  readonly target: PointTarget
  /** `all` reads and checks every piece on the way. `end` reads only those at the target, and goes by the names of the others. */
  readonly read: 'all' | 'end'
  /** Read all places. */
  readonly everywhere?: boolean
}

/** Follows the changes after a snapshot towards a target, in the place where they lead furthest. */
export async function findPoint(
  context: PlaceContext,
  cluster: Cluster,
  { silent, lineage }: Pick<Repository, 'silent' | 'lineage'>,
  snapshot: Backup,
  { target, read, everywhere = false }: PointSearch,
): Promise<FoundPoint> {
  const places = cluster.backup?.continuous ? chainPlaces(cluster) : []
  const listings = await Promise.all(
    places.map(async (place) =>
      silent.includes(place.host)
        ? { why: `The changes in ${place.host} are unknown, because it does not answer.` }
        : attempt(() => listAfter(context, cluster, place, snapshot.manifest, target)),
    ),
  )
  const listed = listings.flatMap((one) => ('value' in one ? (one.value ?? []) : []))
  const [reaches, holes]: [Reach[], string[]] = [[], []]
  for (const { byNames, reading } of listed.toSorted((a, b) => byReach(a.byNames, b.byNames))) {
    const [best] = reaches.toSorted(byReach)
    if (best && !everywhere && (best.isAtTarget || best.revision >= byNames.revision)) {
      holes.push(...(byNames.problem === undefined ? [] : [byNames.problem]))
      continue
    }
    reaches.push({
      ...byNames,
      ...(read === 'all' ? await readTowards(reading, target) : await readEnd(reading, target)),
    })
  }
  const [best] = reaches.toSorted(byReach)
  const unknown = listings.flatMap((one) => ('why' in one ? [one.why] : []))
  const problems = [...reaches.flatMap(({ problem }) => problem ?? []), ...holes, ...unknown]
  const isFaulty =
    reaches.some(({ problem }) => problem !== undefined) || (best === undefined && unknown.length > 0)
  const point = pointOf(snapshot, best, problems)
  const ownership = lineage.ownershipOf({ ...snapshot.manifest, revision: point.revision })
  return {
    point: { ...point, timeline: lineage.timelineOf(snapshot.manifest), ownership },
    isShort: isFaulty && (best === undefined || best.problem !== undefined),
    isAtTarget: best?.isAtTarget === true,
    isUnbroken: best?.isNewest === true,
  }
}

/** Returns the latest state after a backup. In the history of the present data it ends where a restore has branched off. */
export async function findLatestPoint(
  context: PlaceContext,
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

/** A worker that catches up stores old changes late, and with old times in the names. So the names cannot be far ahead. */
const listedAheadMs = 60_000

export async function listAfter(
  context: PlaceContext,
  cluster: Cluster,
  place: BackupPlace,
  manifest: ChainBase,
  target: PointTarget,
): Promise<{ readonly byNames: Reach; readonly reading: ChainReading } | undefined> {
  const files = filesAt(context, cluster.name, place.host)
  const chains = await listChains(files, place, cluster.name)
  const chain = chains.findLast((one) => mayContinue(one, manifest))
  if (chain === undefined) return undefined
  const [{ directory }, after] = [chain, revisionOf(manifest)]
  const pieces = await listPieces(
    files,
    directory,
    after,
    ({ first, wholeMs }) =>
      wholeMs > Math.max(target.timeMs, begunMs(manifest)) + listedAheadMs ||
      (first > target.revision && wholeMs >= begunMs(manifest)),
  )
  if (!pieces.some(({ wholeMs }) => wholeMs >= begunMs(manifest))) return undefined
  const { pieces: whole, hole } = unbroken(pieces, after)
  const isPruned =
    whole.length === 0 && begunMs(manifest) < Date.now() - (cluster.backup?.continuous?.keepMs ?? 0)
  if (isPruned) return undefined
  const byNames = {
    host: place.host,
    directory,
    revision: whole.reduce((most, { last }) => Math.max(most, last), after),
    wholeMs: whole.reduce((most, { wholeMs }) => Math.max(most, wholeMs), 0),
    isAtTarget: false,
    isNewest: chain === chains.findLast(({ clusterId }) => clusterId === chain.clusterId),
    ...(hole !== undefined && { problem: `In ${files.label(directory)}, ${hole}.` }),
  }
  return { byNames, reading: { cluster, files, directory, pieces, after } }
}

/** Begins at the first piece that reaches the target. It goes back while all revisions that it has read lie beyond that. */
async function readEnd(reading: ChainReading, target: PointTarget) {
  const pieces = uncovered(unbroken(reading.pieces, reading.after).pieces)
  let at = pieces.findIndex(({ last, wholeMs }) => wholeMs >= target.timeMs || last >= target.revision)
  // The last piece may have writes from after the time in its name.
  if (at < 0 && target.timeMs < Infinity) at = pieces.findLastIndex(({ first, last }) => first <= last)
  if (at < 0) return {}
  for (let step = 1; ; step *= 2) {
    const after = Math.max(reading.after, (pieces[at]?.first ?? 0) - 1)
    const reach = await readTowards({ ...reading, pieces: pieces.slice(at), after }, target)
    if (reach.revision > after || after === reading.after || reach.problem !== undefined) return reach
    const changed = pieces.findLastIndex(({ first, last }, index) => index <= at - step && first <= last)
    at = Math.max(0, changed)
  }
}

async function readTowards(reading: ChainReading, target: PointTarget) {
  let [revision, wholeMs] = [reading.after, 0]
  const reached = await attempt(async () => {
    for await (const piece of readChain(reading)) {
      for (const next of piece.revisions) {
        wholeMs = Math.max(wholeMs, next.afterMs)
        if (next.beforeMs > target.timeMs || next.revision > target.revision) return true
        ;({ revision } = next)
      }
      wholeMs = Math.max(wholeMs, piece.wholeMs)
      if (wholeMs >= target.timeMs || revision >= target.revision) return true
    }
    return false
  })
  return {
    revision,
    wholeMs: Math.min(wholeMs, target.timeMs),
    isAtTarget: 'value' in reached && reached.value,
    problem: 'why' in reached ? reached.why : undefined,
  }
}

function pointOf(
  { host, path, manifest }: Backup,
  reach: Reach | undefined,
  problems: string[],
): Omit<RestorePoint, keyof typeof lineageFields> {
  const { clusterId, takenAt, revision: snapshotRevision } = manifest
  const changes = reach !== undefined && reach.revision > revisionOf(manifest) ? reach : undefined
  const wholeUntil = reach?.wholeMs ? new Date(reach.wholeMs).toISOString() : ''
  const revision = changes?.revision ?? snapshotRevision
  const what = `The snapshot ${host}:${path}, taken at ${takenAt}${changes ? `, with the changes in ${changes.host} up to` : ', with'} the revision ${revision}.`
  const whole =
    wholeUntil === '' ? 'No later change is in a backup.' : `The data is whole up to ${wholeUntil}.`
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
