import { consentTo } from '../../dsl/policy/decision-names.ts'
import { answerRule } from '../../dsl/program/answer.ts'
import { defined } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { leadText } from '../../views/run/question.ts'
import type { NewEntry } from '../contract/evidence-entry.ts'
import type { Approval, Decision, Waiting } from '../contract/ports.ts'
import { coveredBy } from '../decisions/requirements.ts'
import { decidersOf, type Parties, termsOf } from '../decisions/who-may.ts'
import { notAnswered, withheldWhileAsked } from '../interpreter/approval.ts'
import { consentFor } from './consent.ts'

/** Builds a question that is asked outside a runbook. `refusal` explains why there is nothing to roll back or abort. */
export const standaloneQuestion = (
  { ask, step, summary }: { readonly ask: number; readonly step: string; readonly summary: string },
  approval: Approval,
  refusal: string,
): Waiting => ({
  ask,
  failure: { ...notAnswered(approval), step, summary },
  approval,
  offers: [consentTo(approval), 'reject'],
  withheld: { ...withheldWhileAsked(approval), rollback: refusal, abort: refusal },
  sinceMs: Date.now(),
  rollingBack: false,
  takesBack: [],
})

/** Adds the approvals received so far and the policy's requirements to a question. */
export function withTerms(waiting: Waiting, given: readonly Decision[], parties: Parties): Waiting {
  const { approval } = waiting
  const { policy } = parties
  const covers = coveredBy(approval)
  const question = {
    ...waiting,
    ...(approval && given.length > 0 && { approval: { ...approval, given } }),
    ...(covers && { covers }),
    ...(policy?.requireAsk && { needsAsk: true as const }),
  }
  const consent = consentFor(waiting, parties)
  const terms = [...(typeof consent === 'string' ? [consent] : []), ...termsOf(question, parties)]
  if (terms.length === 0) return question
  const signed = policy?.unsigned === 'refuse' && ({ signedOnly: true } as const)
  return { ...question, terms, deciders: decidersOf(question, parties), ...signed }
}

/** Returns the audit log entry for a question. */
export function askedEntry(waiting: Waiting): NewEntry {
  const { ask = 0, failure, approval, offers } = waiting
  return {
    kind: 'asked',
    ask,
    step: failure.step,
    summary: failure.summary,
    what: approval ? askedFor(approval) : failure.kind,
    message: shortened(
      [
        approval?.message ?? failure.message,
        ...(approval?.edit?.difference ?? approval?.difference ?? []),
      ].join('\n'),
      longestMessage,
    ),
    ...(approval?.brief !== undefined && { brief: leadText(waiting) }),
    ...defined({ by: approval?.by, people: approval?.people, notRequester: approval?.notRequester }),
    ...(approval?.expiresMs !== undefined && { expires: new Date(approval.expiresMs).toISOString() }),
    ...(approval?.answer && { allows: answerRule(approval.answer) }),
    ...(approval?.harm && { harm: approval.harm }),
    offers,
  }
}

const longestMessage = 4000

function askedFor({ manual, answer, overrides, request, edit }: Approval) {
  if (edit) return 'reload'
  if (request) return 'request'
  if (overrides !== undefined) return 'override'
  if (answer !== undefined) return 'value'
  return manual ? 'manual' : 'approval'
}
