import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { countOf, isoTime, filled } from '../../../../dsl/util/text.ts'
import { keyHistory } from '../../../../views/key-history.ts'
import { attempt, InputError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { readMoment } from '../../backup/continuous/find-point.ts'
import { findServingFollower } from '../../quorum/status/serving-endpoint.ts'
import { everyKey, selectionInputs, selectionOf } from './selection.ts'
import { changesIn } from './bursts.ts'
import { findSources, type HistorySources, revisionBefore } from './sources.ts'
import { type HistoryPeriod, mostRevisions, surveyKeys } from './survey.ts'
import { burstView, shownBursts, unreadTexts } from './wording.ts'

const bound = z.string().max(100)

export const keysHistory = defineAction({
  name: 'keys.history',
  title: 'read the history of the keys',
  doc: `Reads the changes to the selected keys, or to all keys, from the continuous backup and etcd's history, and groups them into bursts. Returns no values. Reads at most the last ${mostRevisions} revisions of the period.`,
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...selectionInputs,
    since: bound.default('24h').describe('The start of the period: a time, an age or a revision'),
    until: bound.default('').describe('Its end, in the same way. Default: now'),
  }),
  output: keyHistory,
  example: { cluster: 'demo', prefix: 'config/', since: '2h' },
  timeoutMs: 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    if ([asked.key, asked.prefix, asked.namespace].filter(Boolean).length > 1)
      throw new InputError('Specify at most one of key, prefix or namespace.')
    const selection = asked.key + asked.prefix + asked.namespace === '' ? everyKey : selectionOf(asked)
    const member = await attempt(() => findServingFollower(context, asked.cluster))
    const keyspace = 'value' in member ? member.value.keyspace(context.signal) : undefined
    const sources = await findSources(context, cluster, keyspace)
    const hasTimes = sources.stored.length > 0
    if ('why' in member && !hasTimes)
      throw new RefusedError(
        `${member.why} No backed-up changes were found either. ${sources.problems.join(' ')} Run etcd-inspect.`,
        { code: 'state-unavailable' },
      )
    const wanted = periodOf(asked, sources)
    const period = { ...wanted, after: Math.max(wanted.after, wanted.last - mostRevisions) }
    const survey = await surveyKeys(context, sources, selection, {
      ...period,
      isSplit: selection === everyKey,
    })
    const shown = new Set(shownBursts(survey.bursts))
    const others = survey.bursts.filter((burst) => !shown.has(burst))
    const total = (count: (burst: (typeof others)[number]) => number, some = survey.bursts) =>
      some.reduce((sum, burst) => sum + count(burst), 0)
    const { leased, routine } = survey.folded
    const found = `${countOf(total(changesIn), 'change')} in ${countOf(survey.bursts.length, 'burst')}, including ${countOf(
      total(({ deleted }) => deleted),
      'deletion',
    )}`
    return {
      summary: `History of ${selection.text} ${periodText(survey.beginsLate ? wanted : period, hasTimes)}: ${survey.bursts.length === 0 ? 'no bursts were found' : found}.`,
      bursts: [...shown].map((burst) => burstView(burst, cluster.name, selection, survey)),
      folded: [
        ...filled([
          others.length > 0 &&
            `${countOf(others.length, 'smaller burst')} with ${countOf(total(changesIn, others), 'change')}, including ${countOf(
              total(({ deleted }) => deleted, others),
              'deletion',
            )}. To see them, specify a shorter period or a longer prefix.`,
          routine > 0 && `${countOf(routine, 'change')} to Kubernetes leases, Events and counters.`,
          leased > 0 && `${countOf(leased, 'change')} to keys with a lease, which cannot be restored.`,
        ]),
      ],
      unknown: [
        ...filled([
          'why' in member && `${member.why} Changes that are not in the backups are missing here.`,
          !hasTimes && noTimes(cluster),
          period.after > wanted.after &&
            !survey.beginsLate &&
            `Only the last ${mostRevisions} revisions were read. For earlier ones, set until=${period.after}.`,
          ...unreadTexts(survey, sources.problems),
        ]),
      ],
    }
  },
})

const noTimes = ({ backup }: Cluster): string =>
  `The times are unknown, and do not limit the period, because ${backup?.continuous ? 'no backed-up changes were found' : 'there is no continuous backup'}.`

function periodOf(
  { since, until }: { since: string; until: string },
  sources: HistorySources,
): HistoryPeriod {
  const { nowMs, revision } = sources
  const read = (text: string) =>
    /^\d+$/.test(text) ? { revision: Number(text) } : { ms: readMoment(text, nowMs) }
  const [start, end] = [read(since || '1'), read(until || String(revision))]
  if ((start.ms ?? 0) > nowMs)
    throw new InputError(
      `${since} is in the future. The current time is ${isoTime(nowMs)}; check the time zone.`,
    )
  if ((start.revision ?? 0) > revision)
    throw new InputError(`The latest revision is ${revision}, so revision ${since} does not exist yet.`)
  if ((start.ms ?? 0) > (end.ms ?? Infinity) || (start.revision ?? 0) > (end.revision ?? Infinity))
    throw new InputError(`The period must start before it ends, but since is ${since} and until is ${until}.`)
  const hasTimes = sources.stored.length > 0
  // A segment's name bounds its revisions only from one side.
  const afterEnd = sources.stored.flatMap(
    ({ pieces }) => pieces.find(({ wholeMs }) => wholeMs > (end.ms ?? Infinity))?.last ?? [],
  )
  return {
    after: start.ms === undefined ? Math.max(1, start.revision - 1) : revisionBefore(sources, start.ms),
    last: Math.min(revision, end.revision ?? revision, ...afterEnd),
    ...(hasTimes && start.ms !== undefined && { sinceMs: start.ms }),
    ...(hasTimes && end.ms !== undefined && { untilMs: end.ms }),
  }
}

const periodText = ({ after, last, sinceMs, untilMs }: HistoryPeriod, hasTimes: boolean): string =>
  `from ${hasTimes && sinceMs ? isoTime(sinceMs) : `revision ${after === 1 ? 1 : after + 1}`} to ${untilMs ? isoTime(untilMs) : `revision ${last}`}`
