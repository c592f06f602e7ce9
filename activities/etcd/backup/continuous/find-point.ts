import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { parseDuration } from '../../../../dsl/util/duration.ts'
import { parseMoment } from '../../../../dsl/util/moment.ts'
import { listed, suggest } from '../../../../dsl/util/near.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { attempt, InputError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { readRepository, type Repository } from '../snapshots/repository.ts'
import { findBackupDefect } from '../snapshots/store.ts'
import { clusterIdOf, ownershipWarning } from '../snapshots/timeline.ts'
import { maxUncertaintyMs } from './piece.ts'
import {
  findPoint,
  type FoundPoint,
  latest,
  type PointSearch,
  type RestorePoint,
  restorePoint,
  snapshotsBefore,
} from './point.ts'
import { ambiguousTimes, restorableRanges } from './ranges.ts'
import { type Holdings, listHoldings } from './holdings.ts'
import { isInSpans } from './time-order.ts'
import { clocksDiffer, readClusterTime } from '../snapshots/clock.ts'
import type { PointTarget } from './read-towards.ts'
import { problemsOf } from '../../../common/problems.ts'
import { commandText, type NamedCommand } from '../../../../dsl/program/named-command.ts'
import { begunMs } from './chain.ts'

export const targetInputs = {
  time: z
    .string()
    .default('')
    .describe(
      'A timestamp with a time zone, such as 2027-03-01T02:00:30Z, or a duration before now, such as 10m',
    ),
  revision: z.int().min(0).default(0).describe('A revision; 0 for none'),
  timeline: z
    .string()
    .max(100)
    .default('')
    .describe('A timeline from `quorate backups`. Default: the timeline that was active at that point'),
}

export const backupPoint = defineAction({
  name: 'backup.point',
  title: 'find the restore point',
  doc: "Finds the latest restore point at or before a time or revision, or the latest restore point overall. A time refers to the timeline that was active at that time. A revision refers to the history of the cluster's current data. Refuses a time for which the backups do not show the state, and names the nearest restorable times. Reads the preceding snapshot and every continuous backup segment up to the restore point. A segment is unusable if it is missing, is damaged or conflicts with another segment. Refuses if a required segment is unusable in every backup destination. If no time or revision is given, the restore point ends just before that segment instead.",
  effect: 'read',
  needs: ['workHost'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...targetInputs,
    clusterId: z.string().default('').describe('Only use backups with this cluster ID'),
    verify: z
      .boolean()
      .default(true)
      .describe(
        'If false, read only the segments at the target. Intended for callers that apply the changes immediately afterward. A plan always reads all',
      ),
  }),
  output: restorePoint,
  example: { cluster: 'demo', time: '2027-03-01T02:00:30Z' },
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async ({ cluster, verify, ...asked }, context) => {
    const named = clusterNamed(context.inventory, cluster)
    const target = await readRestoreTarget(context, named, asked)
    return (
      await requirePoint(context, named, {
        ...asked,
        target,
        read: verify || context.isPlanned ? 'all' : 'end',
      })
    ).point
  },
})

/** Converts the `time` and `revision` inputs to a target. Throws `InputError` if they are invalid. */
export async function readRestoreTarget(
  context: ActionContext,
  cluster: Cluster,
  { time, revision }: { time: string; revision: number },
): Promise<PointTarget> {
  if (time !== '' && revision > 0) throw new InputError('Specify either a time or a revision, not both.')
  if (time === '') return revision > 0 ? { ...latest, revision } : latest
  const { ms: nowMs, ownMs } = await readClusterTime(context, cluster)
  const timeMs = readMoment(time, nowMs)
  if (timeMs > Math.max(nowMs, ownMs ?? 0))
    throw new InputError(
      `${time} is in the future. The current time is ${new Date(nowMs).toISOString()}; check the time zone.`,
    )
  if (timeMs > nowMs)
    throw new RefusedError(clocksDiffer(cluster, { ms: nowMs, ownMs: ownMs ?? nowMs }), {
      code: 'state-unavailable',
    })
  return { ...latest, timeMs, nowMs }
}

/** Reads a time or an age. Throws `InputError` if it is neither. */
export function readMoment(text: string, nowMs: number): number {
  const agoMs = parseDuration(text)
  try {
    return agoMs === undefined ? parseMoment(text) : nowMs - agoMs
  } catch (error) {
    throw new InputError(`${messageOf(error)} An age, such as 10m, works too.`)
  }
}

interface Wanted extends PointSearch {
  /** The command that a refusal offers with another time. By default, it restores or exports the whole cluster. */
  readonly command?: Pick<NamedCommand, 'runbook' | 'inputs'>
  readonly timeline: string
  readonly clusterId?: string
}

const mostUnmatched = 4

/** Returns the restore point for a target. Throws `RefusedError` if the backups do not cover the target. */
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
      problemsOf(
        `No backup of ${cluster.name} belongs to timeline ${JSON.stringify(wanted.timeline)}.`,
        suggest(wanted.timeline, [...known]),
        found.unknown,
      ).join(' '),
      { code: 'no-backup' },
    )
  const hold = () =>
    listHoldings(
      context,
      cluster,
      found,
      found.backups.map(({ manifest }) => manifest),
    )
  const refuseAmbiguous = async (): Promise<never> => {
    const why = `A clock was wrong around ${new Date(target.timeMs).toISOString()}, so the backups do not show which writes came before that time. Specify a revision instead.`
    throw new RefusedError(`${why} ${describeAlternatives(cluster, await hold(), wanted)}`.trim(), {
      code: 'state-unavailable',
    })
  }
  const [silent, passed] = [[...found.silent], [...found.unknown]]
  for (const [timeline, lastRevision] of timelinesFor(found, wanted)) {
    if (
      target.timeMs < Infinity &&
      isInSpans(ambiguousTimes(await hold(), timeline, target.nowMs ?? Date.now()), target.timeMs)
    )
      await refuseAmbiguous()
    const within = { ...target, revision: Math.min(target.revision, lastRevision) }
    const own = found.backups.filter(({ manifest }) => found.lineage.timelineOf(manifest) === timeline)
    let [short, unmatched]: [FoundPoint | undefined, number] = [undefined, 0]
    for (const snapshot of snapshotsBefore(own, within)) {
      if (silent.includes(snapshot.host)) continue
      const read = await attempt(() => findBackupDefect(context, snapshot))
      if ('why' in read) silent.push(snapshot.host)
      const why = 'why' in read ? read.why : read.value && `A backup cannot be used: ${read.value}.`
      if (why !== '') {
        passed.push(why)
        continue
      }
      const find = () =>
        findPoint(context, cluster, { ...found, silent }, snapshot, { ...wanted, target: within })
      const reached = await findSettled(context, cluster, target, find)
      if (reached.isAmbiguous) await refuseAmbiguous()
      const isExact = target.timeMs <= Date.parse(snapshot.manifest.endedAt)
      // If the next snapshot has the same revision, nothing was written in between.
      const isIdle = own.some(
        ({ manifest }) =>
          manifest.revision === snapshot.manifest.revision && begunMs(manifest) >= target.timeMs,
      )
      if (
        isExact ||
        (isIdle && !reached.isShort && reached.point.changesPath === '') ||
        isReached(reached, target)
      )
        return warned(cluster.name, reached)
      short ??= reached
      // If a clock was wrong, the changes may fit only an earlier snapshot.
      if (reached.point.wholeUntil !== '' || !cluster.backup?.continuous || ++unmatched > mostUnmatched) break
    }
    if (short) {
      const { text, revision } = short.point
      const refusal = problemsOf(
        `The backups cannot provide that restore point${cluster.backup?.continuous ? '' : ', because there is no continuous backup'}.`,
        `The nearest earlier one is ${commandFor(cluster, { ...wanted, timeline: found.lineage.history.has(timeline) && revision <= (found.lineage.history.get(timeline) ?? 0) ? wanted.timeline : timeline }, { revision: String(Math.max(1, revision)) })}: ${text}`,
        describeAlternatives(cluster, await hold(), wanted, short.point),
      )
      throw new RefusedError(refusal.join(' '), { code: 'state-unavailable' })
    }
  }
  const [live] = timelinesFor(found, wanted)
  const where = live && known.size > 1 ? ` in timeline ${live[0]}` : ''
  const what = `${cluster.name} has no intact backup${target === latest ? '' : ' from before that point'}${where}.`
  const more = describeAlternatives(cluster, await hold(), wanted)
  throw new RefusedError(problemsOf(what, more, passed).join(' '), { code: 'no-backup' })
}

/** Returns the timelines to try, each with its last usable revision. */
function timelinesFor(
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

function isReached({ point, isShort, isAtTarget }: FoundPoint, target: PointTarget): boolean {
  if (target === latest) return true
  if (isShort || ![Infinity, point.revision].includes(target.revision)) return false
  if (target.timeMs === Infinity) return true
  return isAtTarget && target.timeMs - Date.parse(point.wholeUntil) <= maxUncertaintyMs
}

/**
 * Retries `find` briefly, because the changes up to a recent time may not be stored yet. There may also have been no
 * changes.
 */
async function findSettled(
  context: ActionContext,
  cluster: Cluster,
  target: PointTarget,
  find: () => Promise<FoundPoint>,
) {
  const { signal } = context
  const untilMs = performance.now() + (cluster.backup?.continuous?.storeEveryMs ?? 0) + 5000
  for (;;) {
    const found = await find()
    const { point } = found
    if (target.timeMs === Infinity || found.isAtTarget || found.isShort) return found
    const asked = Object.values(cluster.members).map((host) =>
      context.cluster(cluster.name).endpoint(host).keyspace(signal).now(),
    )
    const now = await Promise.any(asked).catch(() => undefined)
    if (now?.clusterId !== point.clusterId || point.ownership !== 'own') return found
    if (now.revision === Math.max(1, point.revision)) {
      const wholeUntil = new Date(target.timeMs).toISOString()
      const text = `${point.text} The cluster has had no writes since then.`
      return { ...found, isAtTarget: true, point: { ...point, wholeUntil, text } }
    }
    if (!found.isUnbroken || performance.now() > untilMs) return found
    await sleep(1000, undefined, { signal })
  }
}

function warned(cluster: string, found: FoundPoint): FoundPoint {
  const { point } = found
  return { ...found, point: { ...point, text: `${ownershipWarning(cluster, point)} ${point.text}`.trim() } }
}

function commandFor(
  cluster: Cluster,
  { command, timeline }: Wanted,
  point: Readonly<Record<string, string>>,
) {
  const { runbook = cluster.managed ? 'etcd-export-snapshot' : 'etcd-restore-to-time', inputs } =
    command ?? {}
  return commandText({
    runbook,
    cluster: cluster.name,
    inputs: { ...inputs, ...point, ...(timeline && { timeline }) },
  })
}

/** Describes the nearest restorable times, and the timelines that must be selected explicitly. */
function describeAlternatives(cluster: Cluster, found: Holdings, wanted: Wanted, named?: RestorePoint) {
  const { target, timeline } = wanted
  const ranges = restorableRanges(found, target.nowMs ?? Date.now())
  const isOwn = (id: string) => found.lineage.eras.some((era) => era.id === id)
  const usable = ranges.filter((range) => (timeline ? range.timeline === timeline : isOwn(range.timeline)))
  const before = Math.max(
    ...usable.filter(({ untilMs }) => untilMs < target.timeMs).map(({ untilMs }) => untilMs),
  )
  const after = Math.min(...usable.filter(({ fromMs }) => fromMs > target.timeMs).map(({ fromMs }) => fromMs))
  const offer = (side: string, ms: number) =>
    Number.isFinite(ms) &&
    target.timeMs < Infinity &&
    `The nearest ${side} time is ${commandFor(cluster, wanted, { time: new Date(ms).toISOString() })}.`
  const all = new Set(ranges.map((range) => range.timeline))
  const undone =
    timeline === '' && target.revision < Infinity ? found.lineage.eras.slice(1).map(({ id }) => id) : []
  const others = [...all].filter((id) => !isOwn(id) && id !== timeline).slice(0, 10)
  return problemsOf(
    (!named || before > Date.parse(named.wholeUntil) + maxUncertaintyMs) && offer('earlier', before),
    offer('later', after),
    undone.length > 0 &&
      `A restore may have undone that revision. To look for it in an earlier timeline, set "timeline" to one of: ${listed(undone, 10)}.`,
    others.length > 0 &&
      usable.length === 0 &&
      `The backups with cluster ID ${others.join(', ')} may belong to a different cluster with the same name. To use one, set "timeline" to that ID.`,
    all.size > 0 && `\`quorate backups ${cluster.name}\` shows all timelines.`,
  ).join(' ')
}
