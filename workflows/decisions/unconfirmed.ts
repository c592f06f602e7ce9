import { asOwner, confirmCommand } from '../../dsl/policy/owner.ts'
import type { EvidenceEntry } from '../contract/evidence-entry.ts'
import type { UnconfirmedDecision } from '../contract/run-api.ts'
import { offered, type RunSituation } from './offers.ts'

/** The answer to an unsigned decision. It is sent as a refusal, so that no client takes the decision as made. */
export const heldText = (run: string, number: number): string =>
  `This decision waits until the worker's owner confirms it, in the console or ${asOwner}: \`${confirmCommand(run, '--decision', number)}\`.`

const mostShown = 3

/** Returns the held decisions that still apply: the latest of each user, unless it has been accepted since. */
export function unconfirmedOf(
  entries: readonly EvidenceEntry[],
  run: RunSituation,
): readonly UnconfirmedDecision[] {
  let waiting: readonly UnconfirmedDecision[] = []
  for (const entry of entries) {
    if (entry.kind !== 'decision' || entry.decision === 'cancel' || entry.decision === 'remedy') continue
    const { number, decision, by, comment, ask, held, outcome } = entry
    if (outcome === 'accepted')
      waiting = waiting.filter((one) => one.decision !== decision || (ask !== undefined && one.by !== by))
    else if (held && (ask === undefined || ask === run.waiting?.ask))
      waiting = [...waiting.filter((one) => one.by !== by), { number, decision, by, comment, ...held }]
  }
  return waiting.filter(({ decision }) => offered(run).offers.includes(decision)).slice(-mostShown)
}
