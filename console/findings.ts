import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { counted } from '../audit/report/times.ts'
import type { Program } from '../dsl/program/program.ts'
import type { DiagnosedFinding, RemedyRun } from '../views/diagnosis.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { fieldName } from './fields.ts'
import { hidden } from './markup.ts'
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

const mostUnfolded = 3

export function findingsHtml(scope: RemedyScope, findings: readonly DiagnosedFinding[]): Content {
  const offered = new Set<string>()
  const isNew = (cure: RemedyRun) => offered.size < offered.add(JSON.stringify(cure)).size
  const boxes = findings.map(
    ({ message, severity, remedy, cures }, at) =>
      html`<div class="box ${severity === 'urgent' ? 'bad' : 'warn'}">
        <p>${messageHtml(message)} ${messageHtml(remedy?.text)}</p>
        ${remedy?.command && html`<pre>${remedy.command}</pre>`}
        ${remedyButtons(scope, cures.filter(isNew), at === 0 && severity === 'urgent')}
      </div>`,
  )
  const more = boxes.slice(mostUnfolded)
  return [
    boxes.slice(0, mostUnfolded),
    more.length > 0 &&
      html`<details id="more-findings">
        <summary>${counted(more.length, 'more finding')}</summary>
        ${more}
      </details>`,
  ]
}
