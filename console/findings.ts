import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import type { Program } from '../dsl/program/program.ts'
import type { RemedyRun } from '../views/diagnosis.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { fieldName } from './fields.ts'
import { hidden, linesHtml } from './markup.ts'
import type { ClusterCheck } from './observation.ts'
import type { Visit } from './visit.ts'

export interface RemedyScope extends Pick<Visit, 'may'> {
  readonly programs: ReadonlyMap<string, Program>
  readonly cluster: string
}

/** Renders a button for each remedy that the user can plan. A button only opens a plan and changes nothing. */
export function remedyButtons(
  { may, programs, cluster }: RemedyScope,
  cures: readonly RemedyRun[],
  isUrgent = false,
): Content {
  const button = ({ runbook, inputs }: RemedyRun, at: number) =>
    html`<form method="post" action="${consolePage('', 'runbooks', runbook)}">
      ${hidden(Object.fromEntries(Object.entries({ ...inputs, cluster }).map(([input, value]) => [fieldName(input), value])))}
      <button class="${at === 0 && isUrgent ? 'main' : ''}">
        Plan: ${programs.get(runbook)?.title ?? runbook}
      </button>
    </form>`
  const permitted = cures.filter(({ runbook }) => may('plan', { runbook, clusters: [cluster] }))
  return permitted.length > 0 && html`<div class="actions">${permitted.map(button)}</div>`
}

/** The lines with which an inspection opens: what is wrong, where the data is, and what to run. */
const openingLines = 3

/** Shows the short inspection and its remedy, unless a run has outdated them. Every finding is in the details. */
export function inspectionHtml(scope: RemedyScope, check: ClusterCheck, isCurrent: boolean): Content {
  const { lines, diagnosis, warnings, unknown } = check
  const offered = new Set<string>()
  const isNew = (cure: RemedyRun) => offered.size < offered.add(JSON.stringify(cure)).size
  const details = [
    ...diagnosis.findings.map(
      ({ message, severity, remedy, cures }) =>
        html`<div class="box ${severity === 'urgent' ? 'bad' : 'warn'}">
          <p>${messageHtml(message)} ${messageHtml(remedy?.text)}</p>
          ${remedy?.command && html`<pre>${remedy.command}</pre>`}
          ${remedyButtons(scope, cures.filter(isNew))}
        </div>`,
    ),
    ...warnings.map((warning) => html`<p class="warn">${messageHtml(warning)}</p>`),
    ...unknown.map((why) => html`<p>Unknown: ${messageHtml(why)}</p>`),
  ]
  if (!isCurrent && details.length === 0) return false
  return html`<section aria-label="Inspection">
    ${
      isCurrent && [
        html`<div class="lead">${linesHtml(lines.slice(0, openingLines))}</div>`,
        diagnosis.cure && remedyButtons(scope, [diagnosis.cure], true),
        linesHtml(lines.slice(openingLines)),
      ]
    }
    ${
      details.length > 0 &&
      html`<details id="findings">
        <summary>
          ${isCurrent ? 'Details: all findings and remedies' : 'Findings from before the last run'}
        </summary>
        ${details}
      </details>`
    }
  </section>`
}
