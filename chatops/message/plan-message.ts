import { lockLabel } from '../../dsl/program/lock.ts'
import { marginAfter } from '../../dsl/inventory/cluster-model.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import type { Plan, PlannedStep } from '../../workflows/contract/plan.ts'
import { type Choice, item, type Line, linesOf, type Message, text, title } from './message.ts'
import { withCluster } from './run-message.ts'

/** A message with the changes that a run would make. With a `requester`, the message asks this person whether to run it. */
export function planMessage(plan: Plan, requester?: string): Message {
  const { runbook, given, cluster, lockedBy, verdict, approvals, noReturn, durations } = plan
  const inputs = Object.entries(given).map(
    ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  )
  const tookMs = durations.byStep['']
  const runs = durations.runs === 1 ? 'the only run' : `the median of ${durations.runs} runs`
  return {
    lines: linesOf(
      title(`📋 ${withCluster(plan.title, cluster ?? (plan.lock && lockLabel(plan.lock)))}`),
      text({ kind: 'code', text: [runbook, ...inputs].join(' ') }),
      changeLines(plan),
      memberLines(plan),
      approvals.map(({ summary, by }) =>
        item(`asks ${by === undefined ? 'somebody' : `the role ${by.join(' or ')}`}: ${summary}`),
      ),
      noReturn.map(({ summary, why }) => item(`no way back once "${summary}" is done: ${why}`)),
      tookMs !== undefined && item(`took ${elapsed(tookMs)} before (${runs})`),
      lockedBy &&
        text(
          `${lockLabel(lockedBy)} is locked now by ${lockedBy.run} of ${lockedBy.by}. Ask again when that run has ended.`,
        ),
      verdict.kind === 'refused' &&
        text(`❌ The run would be refused at "${verdict.summary}": ${verdict.why} Nothing was started.`),
      // The answer replaces this last line.
      requester !== undefined && text(`Shall I? Only ${requester} can answer.`),
    ),
    ...(requester !== undefined && { choices: yesOrNo }),
  }
}

const yesOrNo: readonly Choice[] = [
  { word: 'yes', label: 'Yes, run it' },
  { word: 'no', label: 'No' },
]

const MOST_STEPS = 15

/** The steps that change something. The others are only counted. */
function changeLines({ steps }: Plan): readonly Line[] {
  const changes = steps.filter(
    ({ effect, happens, preview }) =>
      effect !== undefined && effect !== 'read' && happens !== 'no' && preview?.there !== true,
  )
  if (changes.length === 0) return [text('It would change nothing now.')]
  // In a summary, `…` stands for a value that only the run will know.
  const shown = changes.filter(({ summary }) => !summary.includes('…')).slice(0, MOST_STEPS)
  const more = changes.length - shown.length
  const open = changes.some(({ summary }) => summary.includes('…'))
    ? ', which depend on what the run finds'
    : ''
  const checks = steps.filter(({ effect, gate }) => effect === 'read' || gate !== undefined).length
  return linesOf(
    shown.map(stepLine),
    more > 0 && item(`… and ${more} more changes${open}`),
    checks > 0 && item(`${checks} checks before, between and after`),
  )
}

function stepLine({ summary, effect, happens, standing }: PlannedStep): Line {
  const isDisruptive = effect === 'disrupt'
  const isDangerous = isDisruptive || effect === 'destroy'
  const notes = [
    isDangerous ? `${effect}s` : '',
    happens === 'perhaps' ? 'perhaps' : '',
    isDisruptive && standing !== undefined
      ? `then ${standing.up} of ${standing.voters} serve, margin ${standing.margin}`
      : '',
  ].filter((note) => note !== '')
  return item(`${isDangerous ? '⚠️ ' : ''}${summary}`, notes.length === 0 ? '' : ` (${notes.join(', ')})`)
}

function memberLines({ membership }: Plan): readonly Line[] {
  if (membership === undefined) return []
  const { differences, standing, lowest, after } = membership
  const least = Math.min(lowest.margin, standing.margin)
  return [
    ...differences.map(({ member, what }) => item({ kind: 'strong', text: member }, ` ${what.join(', ')}`)),
    item(`margin: ${standing.margin} now, ${least} at the lowest, ${marginAfter(after)}`),
  ]
}
