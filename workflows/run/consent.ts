import { workflowInfo } from '@temporalio/workflow'
import type { Policy } from '../../dsl/policy/policy.ts'
import { covers } from '../../dsl/program/harm.ts'
import type { Waiting } from '../contract/ports.ts'
import type { Consent } from '../contract/run-api.ts'
import { whyNotAllowed } from '../decisions/who-may.ts'
import { memoOf } from './run-memo.ts'

const changed = 'This question differs from the one in the proposal, so the earlier approval does not apply.'

/**
 * Returns the approval of an incident's proposal if that approval also applies to this question. The approved impact
 * must include the question's impact, and the approver must be allowed to approve here. If there is no policy or no
 * declared impact, the proposal must have shown exactly the same text. Returns an explanation instead if the question
 * has changed.
 *
 * Only the server sets a workflow's parent, so a client cannot forge the approval.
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
