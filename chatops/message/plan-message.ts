import { planCommand, planSummary } from '../../views/pages/plan-summary.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import { type Choice, item, linesOf, type Message, text, title } from './message.ts'
import { withCluster } from './run-message.ts'

/** A message with the changes that a run would make. With a `requester`, the message asks this person whether to run it. */
export function planMessage(plan: Plan, requester?: string): Message {
  const { runbook, given, cluster, lockedBy, verdict } = plan
  return {
    lines: linesOf(
      title(`📋 ${withCluster(plan.title, cluster ?? (plan.lock && lockLabel(plan.lock)))}`),
      text({ kind: 'code', text: planCommand(runbook, given) }),
      planSummary(plan).map((line) => item(line)),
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
