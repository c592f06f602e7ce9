import { lockLabel } from '../../dsl/program/lock.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import type { Choice, Message } from './message.ts'
import { item, linesOf, text, title } from '../../views/run/lines.ts'
import { planCommand, planSummary, verdictLines } from '../../views/run/plan.ts'
import { withCluster, reachText } from '../../views/run/run.ts'

/** Renders the changes that a run would make. If `requester` is given, asks that user to confirm. */
export function planMessage(plan: Plan, requester?: string, at?: string): Message {
  const { runbook, given, cluster, lockedBy, verdict } = plan
  const how = at === undefined ? lockedBy && ` under the lock of ${lockedBy.run}` : ` at ${at}`
  return {
    lines: linesOf(
      title(`📋 ${withCluster(plan.title, cluster ?? (plan.lock && lockLabel(plan.lock)))}`),
      text({ kind: 'code', text: planCommand(runbook, given) }),
      plan.reach && text(reachText(plan.reach)),
      planSummary(plan).map((line) => item(line)),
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
