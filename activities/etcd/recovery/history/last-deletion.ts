import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { countOf, filled } from '../../../../dsl/util/text.ts'
import { burstMoment, kindsText } from '../../../../views/key-bursts.ts'
import type { KeyBurst } from '../../../../views/key-history.ts'
import { blankOf } from '../../../common/blank.ts'
import { RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import type { KeySelection } from './selection.ts'
import { type Burst, chooseBurst } from './bursts.ts'
import { findSources, revisionBefore } from './sources.ts'
import { type KeySurvey, mostRevisions, surveyKeys } from './survey.ts'
import { burstView, overwriteBefore, restoreKeysRunbook, unreadTexts } from './wording.ts'

export const lastDeletion = z.strictObject({
  brief: z.string().describe('The burst of deletions that the restore undoes; "" if the user named a point'),
  text: z.string().describe('The same, with its revisions and kinds'),
  stayingText: z
    .string()
    .describe('The recent bursts whose keys did not exist at the restore point, with the command for each'),
  stayingBrief: z.string().describe('The same in one short sentence'),
  doubt: z
    .string()
    .describe('Why a deletion may have been missed or seen only in part; "" if there is no reason'),
  overwrite: z
    .string()
    .describe('How to get the earlier values, if most keys were overwritten just before; otherwise ""'),
  doubtBrief: z.string().describe('The same in one short sentence'),
})

export const noDeletion = blankOf(lastDeletion)

/** The last day is read only if no burst stands out in the last hour, and more only if that day has none. */
const searched = [
  { revisions: 20_000, ms: 3_600_000 },
  { revisions: 200_000, ms: 86_400_000 },
  { revisions: mostRevisions, ms: 0 },
]

export const historyCommand = (cluster: string, { inputs }: KeySelection): string =>
  commandText({ runbook: 'etcd-key-history', cluster, inputs: 'everything' in inputs ? {} : inputs })

/** Returns the revision before the latest burst of deletions. Throws `RefusedError` if there is none. */
export async function findLastDeletion(
  context: ActionContext,
  cluster: Cluster,
  keyspace: Keyspace,
  selection: KeySelection,
): Promise<{ readonly revision: number; readonly deletion: z.output<typeof lastDeletion> }> {
  const sources = await findSources(context, cluster, keyspace)
  const last = sources.revision
  const starts = searched.map(({ revisions, ms }) => {
    const timed = ms > 0 && sources.stored.length > 0 ? revisionBefore(sources, sources.nowMs - ms) : last
    return Math.max(1, last - mostRevisions, Math.min(last - revisions, timed))
  })
  let found: { survey: KeySurvey; burst: Burst | undefined; after: number } | undefined
  for (const after of new Set(starts)) {
    const survey = await surveyKeys(context, sources, selection, { after, last })
    const choice = choose(survey, selection)
    found = { survey, burst: choice?.burst, after }
    if (choice && !choice.burst.isCut && (choice.standsOut || after === starts[1])) break
  }
  const { survey, burst, after = 1 } = found ?? {}
  const unread = survey ? unreadTexts(survey, sources.problems) : []
  if (!survey || !burst)
    throw new RefusedError(
      filled([
        `No deletion of ${selection.text} was found${after > 1 ? ` in the last ${mostRevisions} revisions` : ''}.`,
        !!survey?.folded.leased && 'Keys with a lease do not count, because they cannot be restored.',
        ...unread,
        `To see what happened, use ${historyCommand(cluster.name, selection)}. To restore an earlier state, specify a time or a revision.`,
      ]).join(' '),
      { code: 'state-unavailable' },
    )
  const revision = burst.first.revision - 1
  const viewOf = (one: Burst) => burstView(one, cluster.name, selection, survey)
  const view = viewOf(burst)
  const what =
    view.namespace === ''
      ? countOf(burst.deleted, 'key was', 'keys were')
      : `The namespace ${view.namespace} was`
  const staying = [...survey.missingAt(revision)].toSorted(
    (a, b) => b[1] - a[1] || b[0].first.revision - a[0].first.revision,
  )
  const count = (some: typeof staying) => some.reduce((sum, [, keys]) => sum + keys, 0)
  const [named, rest] = [staying.slice(0, 3), staying.slice(3)]
  const [largest] = staying
  const before = overwriteBefore(burst)
  const doubtBrief = burst.isCut
    ? 'more keys may be missing, because the history begins just before these deletions.'
    : survey.gaps.some(([, end]) => end > revision)
      ? 'more keys may have been deleted since, because part of the history is missing.'
      : ''
  return {
    revision,
    deletion: {
      brief: `${what} deleted ${briefMoment(view)}.`,
      text: filled([
        `${what} deleted ${burstMoment(view)}${kindsText(view) && `: ${kindsText(view)}`}.`,
        burst.changed > 0 &&
          view.namespace === '' &&
          'Keys that were written meanwhile get the values that they had before.',
        (after > 1 || survey.beginsLate) &&
          `Deletions up to revision ${survey.beginsLate ? survey.gaps[0]?.[1] : after} were not searched.`,
      ]).join(' '),
      stayingBrief: largest
        ? `${countOf(largest[1], 'key')} deleted ${briefMoment(viewOf(largest[0]))}${staying.length > 1 ? ` and ${count(staying.slice(1))} more` : ''} will stay missing.`
        : '',
      stayingText: filled([
        ...named.map(([one, keys]) => {
          const other = viewOf(one)
          return `${countOf(keys, 'key')} deleted ${burstMoment(other)} will stay missing. ${other.command === '' ? other.caveat : `To restore that burst, use \`${other.command}\`.`}`
        }),
        rest.length > 0 &&
          `So will ${countOf(count(rest), 'key')} from ${countOf(rest.length, 'smaller burst')}: see ${historyCommand(cluster.name, selection)}.`,
      ]).join(' '),
      doubt: doubtBrief && `${doubtBrief} ${unread.join(' ')}`.trim(),
      doubtBrief,
      overwrite: before
        ? `${before.count} of them were overwritten just before, and get those last values. For the earlier ones, use ${commandText({ runbook: restoreKeysRunbook, cluster: cluster.name, inputs: { ...selection.inputs, revision: String(before.revision - 1), overwrite: 'true' } })}.`
        : '',
    },
  }
}

const briefMoment = (view: KeyBurst): string => (view.time === '' ? burstMoment(view) : `at ${view.time}`)

function choose({ bursts }: KeySurvey, { namespaceKey, range }: KeySelection) {
  const whole = namespaceKey && bursts.findLast(({ namespace }) => namespace !== undefined)
  const choice = chooseBurst(bursts)
  // Objects deleted since then belong to a new namespace of that name.
  if (whole && !(choice && choice.burst.first.revision > whole.last.revision))
    return { burst: whole, standsOut: whole.deleted > 1 }
  return choice && { ...choice, standsOut: choice.standsOut || range.range_end === undefined }
}
