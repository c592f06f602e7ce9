import { consentTo } from '../../dsl/policy/decision-names.ts'
import { defined } from '../../dsl/util/json.ts'
import type { Approval, Decision, Reload, Waiting } from '../contract/ports.ts'
import { notAnswered, withheldWhileAsked } from './approval.ts'

/** Builds the question that shows a corrected runbook before the run goes on with it. */
export function reloadQuestion(
  { failure, rollingBack }: Waiting,
  { by, signer }: Decision,
  { difference, digest, warnings, approval: terms }: Reload,
  question: Pick<Waiting, 'ask' | 'sinceMs'>,
): Waiting {
  const approval: Approval = {
    message: [
      `${by} has reloaded the runbook. The ${rollingBack ? 'rollback' : 'run'} would go on from "${failure.summary}" with these changes. Finished steps keep their results and do not run again.`,
      ...warnings,
    ].join('\n'),
    markdown: '',
    reloads: digest,
    edit: { by, ...defined({ signer }), difference },
    ...(terms ?? { request: true }),
  }
  const first = 'reject the edit first'
  return {
    ...question,
    failure: { ...notAnswered(approval), step: failure.step, summary: 'go on with the corrected runbook' },
    approval,
    offers: [consentTo(approval), 'reject'],
    withheld: { ...withheldWhileAsked(approval), rollback: first, abort: first },
    rollingBack,
    takesBack: [],
  }
}
