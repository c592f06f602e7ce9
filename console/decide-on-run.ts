import { html } from '../audit/report/markup.ts'
import { page } from '../audit/site/frame.ts'
import type { SiteResponse } from '../audit/site/response.ts'
import { boundTo, cancelRun, confirmDecision, decide, findRepetition } from '../client/decide.ts'
import { Rejected, Unreachable } from '../client/errors.ts'
import type { RunSnapshot } from '../client/run.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { decisionNames } from '../dsl/policy/decision-names.ts'
import { defined } from '../dsl/util/json.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { textLines } from '../views/run/lines.ts'
import { fieldName, valueIn } from './fields.ts'
import { redirect } from './login.ts'
import { linesHtml } from './markup.ts'
import { forgetRun, readRun, refusedOnRunPage } from './run-page.ts'
import { Forbidden, type Visit } from './visit.ts'

/** Sends a decision for the question that the user saw. A refusal appears on the run's page, which keeps the form. */
export async function decideOnRun(visit: Visit, id: string): Promise<SiteResponse> {
  const run = await readRun(visit, id)
  try {
    return await sendDecision(visit, run).finally(() => forgetRun(id))
  } catch (error) {
    if (error instanceof Forbidden || !(error instanceof Rejected || error instanceof Unreachable))
      throw error
    return refusedOnRunPage(visit, id, error.message)
  }
}

async function sendDecision(visit: Visit, run: RunSnapshot): Promise<SiteResponse> {
  const { connection, fields, by } = visit
  const { id } = run
  const { waiting } = run.status?.view ?? {}
  const back = redirect(consolePage('', 'live', id))
  const unsigned = fields.text('unsigned')
  if (unsigned !== undefined) {
    visit.require('decide', chatTargetOf(run))
    await confirmDecision(connection, id, run.status, { number: Number(unsigned), by, door: 'console' })
    return back
  }
  const reload = fields.text('decision') === 'reload' || undefined
  if (reload) visit.require('run', chatTargetOf(run))
  const decision = reload
    ? 'retry'
    : [...decisionNames, 'cancel' as const].find((name) => name === fields.text('decision'))
  if (decision === undefined) throw new Rejected('The form does not specify a decision. Nothing was changed.')
  const [comment, typed] = [fields.text('comment'), fields.text('typed')]
  const isAnswer = decision !== 'pause' && decision !== 'resume' && decision !== 'cancel'
  if (
    isAnswer &&
    (String(waiting?.ask) !== fields.text('ask') || run.status?.run.hash !== fields.text('hash'))
  ) {
    visit.require('look', chatTargetOf(run))
    const value = fields.all(fieldName('value')).filter(Boolean).join(',')
    const late = {
      by,
      ask: Number(fields.text('ask')),
      ...defined({ comment, reload }),
      ...(decision === 'answer' && value !== '' && { value }),
    }
    const repetition = await findRepetition(connection, id, decision, late, waiting)
    // The run's page lists the first decision.
    if (repetition?.isSame) return back
    throw new Rejected(repetition?.message ?? 'That question is no longer open. Your decision had no effect.')
  }
  visit.require(waiting?.approval?.request ? 'run' : 'decide', chatTargetOf(run))
  if (decision === 'cancel') {
    if (run.open) await cancelRun(connection, id, by)
    else if (run.phase !== 'cancelled')
      throw new Rejected('The run had already finished, and was not cancelled.')
    return back
  }
  const value =
    decision === 'answer' && waiting?.approval?.answer
      ? valueIn(fields, 'value', waiting.approval.answer)
      : undefined
  const argument = {
    ...(isAnswer && boundTo(run.status)),
    by,
    door: 'console',
    ...defined({ comment, typed: decision === 'confirm' ? typed : undefined, value, reload }),
  }
  const { isEdited, message } = await decide(connection, id, decision, argument)
  if (!isEdited) return back
  return page('Files have been edited', [
    html`<div class="card">${linesHtml(textLines(message))}</div>`,
    html`<p><a href="${consolePage('', 'live', id)}">Back to the run</a></p>`,
  ])
}
