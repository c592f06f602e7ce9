import { marginAfter } from '../../dsl/inventory/cluster-model.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import type { Json } from '../../dsl/program/program.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { countOf, isoTime } from '../../dsl/util/text.ts'
import type {
  Plan,
  PlannedApproval,
  PlannedChange,
  PlannedMembership,
  PlannedStep,
} from '../../workflows/contract/plan.ts'
import { withScriptLines } from '../../dsl/util/script-lines.ts'
import { type Line, linesOf, toned } from './lines.ts'
import { reachText } from './run.ts'

/** The plan view shared by all media. Only the terminal and the Temporal UI also list each step with its commands. */

/** `restart-member cluster=demo member=m1` */
export const planCommand = (runbook: string, given: Readonly<Record<string, Json>>): string =>
  [
    runbook,
    ...Object.entries(given).map(
      ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
    ),
  ].join(' ')

/** Returns the inputs that have a value, as a user would type them: `member=etcd-1`. */
export const inputTexts = ({ inputs, types = {} }: Plan): readonly string[] =>
  Object.entries(inputs).flatMap(([name, value]) =>
    name === 'cluster' || value === null || value === '' || (Array.isArray(value) && value.length === 0)
      ? []
      : [`${name}=${valueText(value, types[name])}`],
  )

export const verdictLines = ({ verdict, lockedBy }: Plan): readonly Line[] =>
  linesOf(
    lockedBy &&
      toned(
        'warn',
        `${lockLabel(lockedBy)} is locked by run ${lockedBy.run} (${lockedBy.runbook}), started by ${lockedBy.by}. The lock has been held since ${isoTime(lockedBy.sinceMs)}. ${lockedBy.elsewhere ?? ''}`.trim(),
      ),
    verdict.kind === 'ready'
      ? toned('good', readyText(lockedBy))
      : toned('bad', `The run would be refused at “${verdict.summary}”: ${verdict.why}`),
  )

/** Returns the waiting run under whose lock a plan could run as a remedy. */
export const lenderOf = ({ lockedBy }: Pick<Plan, 'lockedBy'>) =>
  lockedBy?.idle === 'waiting' && !lockedBy.lentBy ? lockedBy : undefined

function readyText(lockedBy: Plan['lockedBy']): string {
  if (lockedBy === undefined) return 'Ready to run.'
  return lenderOf({ lockedBy })
    ? `That run is waiting. Ready to run as a remedy under its lock, or once the lock is released.`
    : 'Ready to run once the lock is released.'
}

export type PlanSection = readonly [title: string, items: readonly string[]]

/** Returns the sections of a plan. With `isShort`, questions are listed by name only and unknowns are omitted. */
export function planSections(plan: Plan, isShort = false): readonly PlanSection[] {
  const { membership, approvals, noReturn, open, warnings = [] } = plan
  const all: readonly PlanSection[] = [
    ['hosts', plan.reach && !isShort ? [reachText(plan.reach)] : []],
    ['members', membership ? memberTexts(membership) : []],
    ['failure tolerance', membership ? marginTexts(membership) : []],
    ['operator input', approvals.map((one) => askedText(one, isShort))],
    ['point of no return', noReturn.map(({ summary, why }) => `after “${summary}”: ${why}`)],
    ['not yet known', isShort ? [] : open],
    ['warnings', warnings],
    ['duration', durationTexts(plan).slice(0, isShort && plan.durations.runs === 0 ? 0 : 1)],
  ]
  return all.filter(([, items]) => items.length > 0)
}

/** Summarizes a plan as a short list. */
export const planSummary = (plan: Plan): readonly string[] => [
  ...changeLines(plan),
  ...planSections(plan, true).flatMap(([title, items]) => items.map((one) => `${title}: ${one}`)),
]

const MOST_STEPS = 15

/** Returns the steps that make changes, and those of them that a summary names. */
export function plannedChanges({ steps }: Plan) {
  const changes = steps.filter(
    ({ effect, happens, preview }) =>
      effect !== undefined && effect !== 'read' && happens !== 'no' && preview?.there !== true,
  )
  // In a summary, `…` stands for a value that is only known at run time.
  const shown = changes.filter(({ summary }) => !summary.includes('…')).slice(0, MOST_STEPS)
  return { changes, shown }
}

/** Lists the steps that make changes. The others are only counted. */
export function changeLines(plan: Plan): readonly string[] {
  const [{ steps }, { changes, shown }] = [plan, plannedChanges(plan)]
  if (changes.length === 0) return ['No changes would be made right now.']
  const more = changes.length - shown.length
  const open = changes.some(({ summary }) => summary.includes('…'))
    ? `, which ${more === 1 ? 'depends' : 'depend'} on what the run finds`
    : ''
  const checks = steps.filter(({ effect, gate }) => effect === 'read' || gate !== undefined).length
  return [
    ...shown.map(stepLine),
    ...(more > 0 ? [`… and ${countOf(more, 'more change')}${open}`] : []),
    ...(checks > 0 ? [`${countOf(checks, 'check')} before, between and after these changes`] : []),
  ]
}

function stepLine({ summary, effect, happens, standing }: PlannedStep): string {
  const isDisruptive = effect === 'disrupt'
  const isDangerous = isDisruptive || effect === 'destroy'
  const notes = [
    isDangerous ? `${effect}s` : '',
    happens === 'perhaps' ? 'maybe' : '',
    isDisruptive && standing !== undefined
      ? `then ${standing.up} of ${standing.voters} up, ${standing.margin < 0 ? 'no healthy quorum' : `failure tolerance ${standing.margin}`}`
      : '',
  ].filter((note) => note !== '')
  return `${isDangerous ? '⚠️ ' : ''}${summary}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`
}

const signs = { added: '+', removed: '-', changed: '~' } as const

const memberTexts = ({ before, differences, after }: PlannedMembership): readonly string[] => [
  ...differences.map(({ kind, member, what }) => `${signs[kind]} ${member}  ${what.join(', ')}`),
  ...(differences.length === 0 ? ['no changes'] : []),
  ...(before.leader === after.leader
    ? []
    : [`leader: ${before.leader || 'none'} now, ${after.leader || 'to be elected'} afterwards`]),
]

function marginTexts({ lowest, standing, after, unsure }: PlannedMembership): readonly string[] {
  const marginText = (margin: number) => (margin < 0 ? 'no healthy quorum' : String(margin))
  const low =
    lowest.summary === undefined || lowest.margin >= standing.margin || standing.margin < 0
      ? ''
      : `, ${marginText(lowest.margin)} at worst (${lowest.up} of ${lowest.voters} voting members up at “${lowest.summary}”)`
  return [
    `${marginText(standing.margin)} now${low}, ${marginAfter(after)}`,
    ...unsure.map((why) => `this may change: ${why}`),
  ]
}

function askedText(
  { summary, message, text = message, by, people = 1, allows }: PlannedApproval,
  isShort: boolean,
): string {
  const who = [
    ...(people > 1 ? [`${people} approvers`] : []),
    ...(by === undefined ? [] : [`role ${by.join(' or ')}`]),
  ]
  const name = `${summary}${who.length === 0 ? '' : ` (${who.join(', ')})`}`
  return isShort ? name : `${name}: ${text}${allows === undefined ? '' : ` ${allows}`}`
}

function durationTexts({ durations, verdict }: Plan): readonly string[] {
  const total = durations.byStep['']
  if (verdict.kind === 'refused') return []
  if (durations.runs === 0 || total === undefined) return ['unknown (no previous runs)']
  const runs =
    durations.runs === 1 ? 'based on one previous run' : `the median of ${durations.runs} previous runs`
  return [`${elapsed(total)}, ${runs}; includes time spent waiting for operators`]
}

/** Formats a change that a step would make as one line. */
export function changeText(change: PlannedChange, step: PlannedStep): string {
  switch (change.kind) {
    case 'command':
      return `${change.host}$ ${withScriptLines(change.argv, step).command}`
    case 'call':
      return `${change.host}: ${change.call} ${JSON.stringify(change.request)}`
    case 'file':
      return `on the worker: write ${change.path}`
    case 'edit':
      return `on ${change.host}: write ${change.path}`
    case 'transfer':
      return `to ${change.host}: ${change.what}`
  }
}
