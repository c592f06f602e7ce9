import { type Content, html } from '../audit/report/markup.ts'
import { type Query, queryOf } from '../audit/site/request.ts'
import type { RunSnapshot } from '../client/run.ts'
import { abilitiesFor, chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { consentTo } from '../dsl/policy/decision-names.ts'
import { mayDecide } from '../dsl/policy/deciders.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { item } from '../views/run/lines.ts'
import { type ChoiceView, questionView } from '../views/run/question.ts'
import { fieldOf } from './fields.ts'
import { hidden, linesHtml } from './markup.ts'
import type { Visit } from './visit.ts'
import { headlineLines } from '../views/run/headline.ts'
import { argvText } from '../dsl/util/argv-text.ts'

const openQuestion = ({ open, status }: RunSnapshot) =>
  open && !status?.isReset ? status?.view.waiting : undefined

/** Returns the answers that this user can currently give to a run's question. */
function choicesFor({ may, by, roles, isSigned }: Visit, run: RunSnapshot): readonly ChoiceView[] {
  const waiting = openQuestion(run)
  if (waiting === undefined || (waiting.signedOnly && !isSigned)) return []
  const { approval, deciders = {} } = waiting
  const target = {
    ...chatTargetOf(run),
    ...(approval?.starts && { runbook: approval.starts.runbook, admitted: undefined }),
  }
  return questionView(waiting).choices.filter(
    ({ kind }) =>
      mayDecide(by, deciders[kind], roles) &&
      abilitiesFor(run.runbook, kind, approval?.request).every((ability) => may(ability, target)) &&
      (kind !== 'approve' || approval?.overrides === undefined || may('override', target)),
  )
}

/** A user who can only turn a request down, such as their own, is not the one that it waits for. */
export function isWaitingFor(visit: Visit, run: RunSnapshot): boolean {
  const { approval } = run.status?.view.waiting ?? {}
  const consent = approval && consentTo(approval)
  return choicesFor(visit, run).some(({ kind }) => kind === (consent ?? kind))
}

function mayReload({ may, by, roles }: Visit, run: RunSnapshot): boolean {
  const { canReload, deciders } = run.status?.view.waiting ?? {}
  return canReload === true && mayDecide(by, deciders?.retry, roles) && may('run', chatTargetOf(run))
}

interface QuestionOptions {
  readonly heading?: string
  /** The fields of an answer that was refused. */
  readonly entered?: Query | undefined
}

/**
 * Renders a run's question, without the elapsed time. The form identifies the question, so that a click never answers a
 * later question.
 */
export function questionHtml(
  visit: Visit,
  run: RunSnapshot,
  { heading = '', entered = queryOf(new URLSearchParams()) }: QuestionOptions = {},
): Content {
  const { status, id } = run
  const waiting = openQuestion(run)
  if (waiting === undefined) return false
  const { title, lead, how, evidence, terms, choices: all } = questionView(waiting)
  const [choices, { approval, ask }] = [choicesFor(visit, run), waiting]
  const key = `${id}-${ask}`
  const effects = all.map(({ label, effect }) => item(`${label}: ${effect}`))
  const areEffectsPlain = approval !== undefined && !waiting.rejectionRollsBack
  const has = (kind: string) => choices.some((one) => one.kind === kind)
  // Pressing Enter in a field triggers the first button, so the first button is a disabled placeholder.
  const form = html`<form method="post" action="${consolePage('', 'live', id)}">
    <button disabled hidden>Nothing</button>
    ${hidden({ ask, hash: status?.run.hash })}
    ${
      has('confirm') &&
      approval?.typed !== undefined &&
      html`<div class="field">
        <label
          >Type <code>${approval.typed}</code
          ><input name="typed" required autocomplete="off" autocapitalize="off"
        /></label>
      </div>`
    }
    ${has('answer') && approval?.answer && fieldOf('value', approval.answer, visit.inventory, run.cluster ?? '', entered)}
    <div class="actions">
      ${choices.map(({ kind, label, isDangerous }) =>
        kind === all[0]?.kind && kind !== 'reject' && !isDangerous
          ? html`<button class="main" name="decision" value="${kind}">${label}</button>`
          : html`<button
              class="${isDangerous ? 'danger' : ''}"
              name="decision"
              value="${kind}"
              formnovalidate
            >
              ${label}
            </button>`,
      )}
      ${mayReload(visit, run) && html`<button name="decision" value="reload" formnovalidate>Reload the runbook</button>`}
    </div>
    <div class="field">
      <label
        >Comment (optional)<input
          name="comment"
          value="${entered.text('comment')}"
          maxlength="1000"
          autocomplete="off"
      /></label>
    </div>
  </form>`
  const whyNone =
    waiting.signedOnly && !visit.isSigned
      ? 'This run only accepts signed decisions. Start the console with QUORATE_KEY.'
      : 'The policy does not allow you to answer this question.'
  const needsAnother =
    (approval?.edit ?? run).by === visit.by && !has('approve') && all.some(({ kind }) => kind === 'approve')
  const emergency = html`<p class="note">
    ${approval?.window ? 'If it cannot wait' : 'If nobody else can be reached'}, a user with the role
    ${visit.emergencyRoles.join(' or ')} can approve alone:
    <code
      >${argvText(['quorate', 'approve', id, '--ask', String(ask), '--emergency', '--comment', 'REASON'])}</code
    >
  </p>`
  return html`<section class="card ask" aria-label="Question from ${id}">
    ${heading !== '' && linesHtml(headlineLines(run))}
    <h2>
      ${heading === '' ? title : html`<a href="${consolePage('', 'live', id)}">${heading}: ${title}</a>`}
    </h2>
    ${linesHtml(lead)}
    <p>${how}</p>
    ${!areEffectsPlain && linesHtml(effects)}
    ${choices.length > 0 ? form : waiting.lentTo ? html`<p><a href="${consolePage('', 'live', waiting.lentTo.run)}">Follow the remedy</a></p>` : html`<p class="warn">${whyNone}</p>`}
    ${(needsAnother || approval?.window !== undefined) && visit.emergencyRoles.length > 0 && emergency}
    <details id="details-${key}">
      <summary>Details</summary>
      ${linesHtml([...evidence, ...(areEffectsPlain ? effects : []), ...terms])}
    </details>
  </section>`
}
