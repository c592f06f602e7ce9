import { workflowInfo } from '@temporalio/workflow'
import type { Policy } from '../../dsl/policy/policy.ts'
import { covers } from '../../dsl/program/harm.ts'
import type { Waiting } from '../contract/ports.ts'
import type { Consent } from '../contract/run-api.ts'
import { whyNotAllowed } from '../decisions/who-may.ts'
import { memoOf } from './run-memo.ts'

const changed = 'This is not the question that the proposal showed, so its yes does not count here.'

/**
 * Returns the yes to an incident's proposal if it answers this question too: it covers the harm of the question, and its
 * author may approve here. Without a policy or a harm, the proposal must have shown the very same text. Only the server sets the parent of a workflow, so no client can forge it.
 * Returns a sentence if the question has changed.
 */
export function consentFor(
  { ask, failure, approval }: Waiting,
  { policy, requester }: { readonly policy: Policy | undefined; readonly requester: string },
): Consent | typeof changed | undefined {
  const { consent } = memoOf()
  if (consent === undefined || ask !== 1 || approval === undefined) return undefined
  const { incident, step, message, harm, author } = consent
  if (incident !== workflowInfo().parent?.workflowId) return undefined
  const isSame =
    policy && harm && approval.harm
      ? covers(harm, approval.harm)
      : failure.step === step && approval.message.trim() === message.trim()
  if (!isSame) return changed
  const isPlain = !approval.manual && !approval.answer && approval.overrides === undefined
  const isSigned = policy?.unsigned !== 'refuse' || author.signer !== undefined
  const emergency = author.emergency && { signer: author.signer }
  const why = whyNotAllowed({ ...author, decision: 'approve', policy, requester, approval, emergency })
  return isPlain && isSigned && why === undefined ? consent : undefined
}
