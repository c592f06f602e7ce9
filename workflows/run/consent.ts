import { workflowInfo } from '@temporalio/workflow'
import { covers } from '../../dsl/program/harm.ts'
import { afterColon, isoTime } from '../../dsl/util/text.ts'
import { areAccepted } from '../../dsl/program/consequence.ts'
import type { Approval, Waiting } from '../contract/ports.ts'
import type { Consent } from '../contract/run-api.ts'
import type { EarlierApproval } from '../contract/scheduled-run.ts'
import type { Decidable } from '../decisions/updates.ts'
import { type Parties, whyNotAllowed } from '../decisions/who-may.ts'
import { memoOf } from './run-memo.ts'

const coded = ({ consequences = [] }: Approval) => consequences.filter(({ code }) => code !== undefined)

const changed = 'This question differs from the one in the proposal, so the earlier approval does not apply.'

/**
 * Returns the approval of an incident's proposal if that approval also applies to this question. The approved impact
 * must include the question's impact, the question must have no new consequence, and the approver must be allowed to approve here. If there is no policy or no
 * declared impact, the proposal must have shown exactly the same text. Returns an explanation instead if the question
 * has changed.
 *
 * Only the server sets a workflow's parent, so a client cannot forge the approval.
 */
export function consentFor(
  { ask, failure, approval }: Waiting,
  { policy, requester }: Parties,
): Consent | typeof changed | undefined {
  const { consent } = memoOf()
  if (consent === undefined || ask !== 1 || approval === undefined) return undefined
  const { incident, step, message, harm, codes, author } = consent
  if (incident !== workflowInfo().parent?.workflowId) return undefined
  const isSame =
    policy && harm && approval.harm
      ? covers(harm, approval.harm) && (!codes || areAccepted(coded(approval), codes))
      : failure.step === step && approval.message.trim() === message.trim()
  if (!isSame) return changed
  const isPlain = !approval.manual && !approval.answer && approval.overrides === undefined
  const isSigned = policy?.unsigned !== 'refuse' || author.signer !== undefined
  const emergency = author.emergency && { signer: author.signer }
  const why = whyNotAllowed({ ...author, decision: 'approve', policy, requester, approval, emergency })
  return isPlain && isSigned && why === undefined ? consent : undefined
}

/** Approves a question on behalf of the user who approved the incident's proposal, if that approval applies. */
export function approveByConsent(waiting: Waiting, run: Decidable): void {
  const consent = consentFor(waiting, run)
  if (typeof consent !== 'object') return
  const { author, incident } = consent
  approveFor(author, `as part of the proposal from ${incident}`, waiting, run)
}

/** Approves a question of a scheduled run on behalf of those who approved it before the start. */
export function approveAsBefore({ approvers, ask, atMs }: EarlierApproval, waiting: Waiting, run: Decidable) {
  for (const author of approvers) approveFor(author, `in question ${ask}, at ${isoTime(atMs)}`, waiting, run)
}

function approveFor(author: Consent['author'], where: string, waiting: Waiting, run: Decidable): void {
  const comment = `${where}${afterColon(author.comment)}`
  run.decide({
    kind: 'approve',
    by: author.by,
    reason: comment,
    ...(author.signer !== undefined && { signer: author.signer }),
    ...(author.emergency && { emergency: true }),
  })
  run.note({
    ...author,
    kind: 'decision',
    decision: 'approve',
    outcome: 'accepted',
    comment,
    step: waiting.failure.step,
    ask: waiting.ask ?? 1,
    update: '',
  })
}
