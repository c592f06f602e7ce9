import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { parseDuration } from '../../../dsl/util/duration.ts'
import { parseMoment } from '../../../dsl/util/moment.ts'
import { listed, suggest } from '../../../dsl/util/near.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { attempt, InputError, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { readRepository, type Repository } from '../backup/repository.ts'
import { whyNotSound } from '../backup/store.ts'
import { clusterIdOf, ownershipWarning } from '../backup/timeline.ts'
import { mostUncertaintyMs } from './piece.ts'
import {
  findPoint,
  type FoundPoint,
  latest,
  noPoint,
  type PointSearch,
  type PointTarget,
  restorePoint,
  snapshotsBefore,
} from './point.ts'
import { findRanges } from './ranges.ts'

export const targetInputs = {
  time: z
    .string()
    .default('')
    .describe('A time with its zone, such as 2027-03-01T02:00:30Z, or a duration before now, such as 10m'),
  revision: z.int().min(0).default(0).describe('A revision; 0 for none'),
  timeline: z
    .string()
    .max(100)
    .default('')
    .describe("A timeline from `quorate backups`. Default: the one that was the cluster's then"),
}

export const backupPoint = defineAction({
  name: 'backup.point',
  title: 'find the state in the backups',
  doc: "Finds the latest state that the backups have at a time or a revision, or the latest of all. A time means the timeline that was the cluster's then, and a revision the history of its present data. With a continuous backup it refuses a time that the changes do not reach, and names the nearest that they do. Reads the snapshot before it, and every piece of the continuous backup up to it. Refuses if a piece on the way to a time or a revision is missing, damaged or in conflict with another in all places. The latest state ends before such a piece.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...targetInputs,
    clusterId: z.string().default('').describe('Use only backups of this cluster ID'),
    verify: z
      .boolean()
      .default(true)
      .describe('False reads only the pieces at the target, for a caller that applies the changes next'),
  }),
  output: restorePoint,
  example: { cluster: 'demo', time: '2027-03-01T02:00:30Z' },
  complete: (given) => ({ ...noPoint, ...given }),
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async ({ cluster, verify, ...asked }, context) => {
    const search = { ...asked, target: targetOf(asked), read: verify ? 'all' : 'end' } as const
    return (await requirePoint(context, clusterNamed(context.inventory, cluster), search)).point
  },
})

/** Throws `InputError`. */
export function targetOf({
  time,
  revision,
}: {
  readonly time: string
  readonly revision: number
}): PointTarget {
  if (time !== '' && revision > 0) throw new InputError('Name a time or a revision, not both.')
  if (time === '') return revision > 0 ? { ...latest, revision } : latest
  const agoMs = parseDuration(time)
  let timeMs: number
  try {
    timeMs = agoMs === undefined ? parseMoment(time) : Date.now() - agoMs
  } catch (error) {
    throw new InputError(messageOf(error))
  }
  if (timeMs > Date.now())
    throw new InputError(`${time} lies in the future. It is ${new Date().toISOString()} now: check the zone.`)
  return { ...latest, timeMs }
}

interface Wanted extends PointSearch {
  readonly timeline: string
  readonly clusterId?: string
}

/** Returns the state for a target. Throws `RefusedError` if the backups do not have it. */
export async function requirePoint(
  context: ActionContext,
  cluster: Cluster,
  wanted: Wanted,
): Promise<FoundPoint> {
  const { target } = wanted
  const found = await readRepository(context, cluster)
  const known = new Set(found.backups.map(({ manifest }) => found.lineage.timelineOf(manifest)))
  if (wanted.timeline !== '' && !known.has(wanted.timeline) && !found.lineage.record(wanted.timeline))
    throw new RefusedError(
      [
        `No backup of ${cluster.name} has the timeline ${JSON.stringify(wanted.timeline)}.`,
        suggest(wanted.timeline, [...known]),
        ...found.unknown,
      ]
        .filter(Boolean)
        .join(' '),
      { code: 'no-backup' },
    )
  const [silent, passed] = [[...found.silent], [...found.unknown]]
  for (const [timeline, lastRevision] of timelinesFor(found, wanted)) {
    const within = { ...target, revision: Math.min(target.revision, lastRevision) }
    const own = found.backups.filter(({ manifest }) => found.lineage.timelineOf(manifest) === timeline)
    for (const snapshot of snapshotsBefore(own, within)) {
      if (silent.includes(snapshot.host)) continue
      const read = await attempt(() => whyNotSound(context, snapshot))
      if ('why' in read) silent.push(snapshot.host)
      const why = 'why' in read ? read.why : read.value && `A backup cannot be used: ${read.value}.`
      if (why !== '') {
        passed.push(why)
        continue
      }
      const find = () =>
        findPoint(context, cluster, { ...found, silent }, snapshot, { ...wanted, target: within })
      const reached = await findSettled(context, cluster, target, find)
      const isExact = target.timeMs <= Date.parse(snapshot.manifest.endedAt)
      if (isExact || isReached(cluster, reached, target)) return warned(cluster.name, reached)
      const { text, revision } = reached.point
      const nearest = `The nearest before it: ${text} For that one, name the revision ${revision}.`
      const more = await describeAlternatives(context, cluster, found, wanted)
      throw new RefusedError(`The backups do not have that state. ${nearest} ${more}`.trim(), {
        code: 'state-unavailable',
      })
    }
  }
  const [live] = timelinesFor(found, wanted)
  const where = live && known.size > 1 ? ` in the timeline ${live[0]}` : ''
  const what = `${cluster.name} has no sound backup${target === latest ? '' : ' from before that'}${where}.`
  const more = await describeAlternatives(context, cluster, found, wanted)
  throw new RefusedError([what, more, ...passed].filter(Boolean).join(' '), { code: 'no-backup' })
}

/** Returns the timelines to try, each with its last revision that counts. Pure. */
export function timelinesFor(
  { lineage, backups }: Pick<Repository, 'lineage' | 'backups'>,
  { timeline, clusterId = '', target }: Omit<Wanted, 'read'>,
): readonly (readonly [string, number])[] {
  if (timeline !== '') return [[timeline, Infinity]]
  const isWanted = (id: string) => clusterId === '' || clusterIdOf(id) === clusterId
  const isOwn = (id: string) => lineage.eras.some((era) => era.id === id)
  if (target.timeMs < Infinity) {
    const live = clusterId
      ? lineage.timelineAt(clusterId, target.timeMs)
      : lineage.eras.find(({ fromMs }) => fromMs <= target.timeMs)?.id
    return live === undefined ? [] : [[live, Infinity]]
  }
  const history = [...lineage.history].filter(([id]) => isOwn(id) && isWanted(id))
  const hasOwn = backups.some(
    ({ manifest }) => isWanted(manifest.clusterId) && lineage.ownershipOf(manifest) === 'own',
  )
  return clusterId === '' || hasOwn ? history : [[lineage.timelineAt(clusterId, Infinity), Infinity]]
}

/** Without a continuous backup, a time means the last snapshot before it. */
function isReached(
  { backup }: Cluster,
  { point, isShort, isAtTarget }: FoundPoint,
  target: PointTarget,
): boolean {
  if (target === latest) return true
  if (isShort || ![Infinity, point.revision].includes(target.revision)) return false
  if (target.timeMs === Infinity || !backup?.continuous) return true
  return isAtTarget && target.timeMs - Date.parse(point.wholeUntil) <= mostUncertaintyMs
}

/** The changes up to a recent time may still be on their way, or there may be none. */
async function findSettled(
  context: ActionContext,
  cluster: Cluster,
  target: PointTarget,
  find: () => Promise<FoundPoint>,
) {
  const { signal } = context
  const untilMs = Date.now() + (cluster.backup?.continuous?.storeEveryMs ?? 0) + 5000
  for (;;) {
    const found = await find()
    const { point } = found
    if (target.timeMs === Infinity || found.isAtTarget || found.isShort || !cluster.backup?.continuous)
      return found
    const asked = Object.values(cluster.members).map((host) =>
      context.cluster(cluster.name).endpoint(host).keyspace(signal).now(),
    )
    const now = await Promise.any(asked).catch(() => undefined)
    if (now?.clusterId !== point.clusterId || point.ownership !== 'own') return found
    if (now.revision === Math.max(1, point.revision)) {
      const wholeUntil = new Date(target.timeMs).toISOString()
      const text = `${point.text} The cluster has had no write since.`
      return { ...found, isAtTarget: true, point: { ...point, wholeUntil, text } }
    }
    if (!found.isUnbroken || Date.now() > untilMs) return found
    await sleep(1000, undefined, { signal })
  }
}

function warned(cluster: string, found: FoundPoint): FoundPoint {
  const { point } = found
  return { ...found, point: { ...point, text: `${ownershipWarning(cluster, point)} ${point.text}`.trim() } }
}

/** Names the nearest times that can be restored, and the timelines that have to be named. */
async function describeAlternatives(
  context: ActionContext,
  cluster: Cluster,
  found: Repository,
  { target, timeline }: Wanted,
) {
  const { ranges } = await findRanges(context, cluster, found)
  const isOwn = (id: string) => found.lineage.eras.some((era) => era.id === id)
  const usable = ranges.filter((range) => (timeline ? range.timeline === timeline : isOwn(range.timeline)))
  const before = Math.max(
    ...usable.filter(({ untilMs }) => untilMs < target.timeMs).map(({ untilMs }) => untilMs),
  )
  const after = Math.min(...usable.filter(({ fromMs }) => fromMs > target.timeMs).map(({ fromMs }) => fromMs))
  const times =
    target.timeMs < Infinity
      ? [before, after].filter(Number.isFinite).map((ms) => new Date(ms).toISOString())
      : []
  const all = new Set(ranges.map((range) => range.timeline))
  const undone =
    timeline === '' && target.revision < Infinity ? found.lineage.eras.slice(1).map(({ id }) => id) : []
  const others = [...all].filter((id) => !isOwn(id) && id !== timeline).slice(0, 10)
  return [
    times.length > 0 &&
      `The nearest restorable ${times.length > 1 ? 'times are' : 'time is'} ${times.join(' and ')}.`,
    undone.length > 0 &&
      `A restore has undone later revisions of the timelines ${listed(undone, 10)}. To use those, give the ID as timeline.`,
    others.length > 0 &&
      usable.length === 0 &&
      `The backups with the cluster ID ${others.join(', ')} may belong to another cluster of this name. To use one, give that ID as timeline.`,
    all.size > 0 && `\`quorate backups ${cluster.name}\` shows all timelines.`,
  ]
    .filter(Boolean)
    .join(' ')
}
