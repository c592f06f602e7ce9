import { lockLabel } from '../../dsl/program/lock.ts'
import { quotedWord } from '../../dsl/util/argv-text.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import type { Choice, Message } from './message.ts'
import { code, item, linesOf, text, title } from '../../views/run/lines.ts'
import { planCommand, plannedChanges, planSummary, verdictLines } from '../../views/run/plan.ts'
import { withCluster, reachText } from '../../views/run/run.ts'

/** Renders the changes that a run would make. If `requester` is given, asks that user to confirm. */
export function planMessage(plan: Plan, requester?: string, at?: string): Message {
  const { runbook, given, cluster, lockedBy, verdict } = plan
  const how = at === undefined ? lockedBy && ` under the lock of ${lockedBy.run}` : ` at ${at}`
  const { changes, shown } = plannedChanges(plan)
  const inputs = Object.entries(given).map(
    ([name, value]) =>
      ` -i ${quotedWord(`${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)}`,
  )
  const whole = `quorate plan ${runbook}${inputs.join('')}`
  return {
    whole,
    lines: linesOf(
      title(`📋 ${withCluster(plan.title, cluster ?? (plan.lock && lockLabel(plan.lock)))}`),
      text({ kind: 'code', text: planCommand(runbook, given) }),
      plan.reach && text(reachText(plan.reach)),
      planSummary(plan).map((line) => item(line)),
      shown.length < changes.length && text('Every step: ', code(whole)),
      (lockedBy !== undefined || verdict.kind === 'refused') && [
        ...verdictLines(plan),
        ...(requester === undefined ? [text('Nothing was started.')] : []),
      ],
      // The answer replaces this last line.
      requester !== undefined && text(`Run this plan${how ?? ''}? Only ${requester} can answer.`),
    ),
    ...(requester !== undefined && { choices: at === undefined ? yesOrNo : laterOrNo }),
  }
}

const laterOrNo: readonly Choice[] = [
  { word: 'yes', label: 'Yes, schedule it' },
  { word: 'no', label: 'No' },
]

const yesOrNo: readonly Choice[] = [
  { word: 'yes', label: 'Yes, run it' },
  { word: 'no', label: 'No' },
]
