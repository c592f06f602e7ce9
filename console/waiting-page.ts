import { type Content, html } from '../audit/report/markup.ts'
import { counted } from '../audit/report/times.ts'
import { page } from '../audit/site/frame.ts'
import type { Page } from '../audit/site/response.ts'
import { listRuns, type RunSummary } from '../client/run.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { withCluster } from '../views/run/run.ts'
import { live } from './markup.ts'
import { choicesFor, questionHtml } from './question.ts'
import { readRun } from './run-page.ts'
import type { Visit } from './visit.ts'
import { listedState } from '../views/run/headline.ts'
import { titleOf } from '../views/run/layout.ts'

const [mostOpen, mostQuestions] = [500, 50]

export const listOpenRuns = ({ connection }: Visit) => listRuns(connection, { open: true, limit: mostOpen })

export const runLinks = (runs: readonly RunSummary[]): Content =>
  runs.length > 0 &&
  html`<ul>
    ${runs.map((run) => html`<li><a href="${consolePage('', 'live', run.id)}">${withCluster(run.runbook === 'quorateIncident' ? 'Alert' : run.runbook, run.cluster)}</a> <span class="${run.phase === 'waiting' ? 'bad state' : ''}">${listedState(run)}</span></li>`)}
  </ul>`

/** Renders the questions that this user can answer, oldest first, and the other active runs. */
export async function waitingPage(visit: Visit): Promise<Page> {
  const open = (await listOpenRuns(visit)).toReversed()
  // Without search attributes, the list does not show whether a run is waiting.
  const asking = open.filter(({ phase = 'waiting' }) => phase === 'waiting')
  const read = await Promise.all(asking.slice(0, mostQuestions).map(({ id }) => readRun(visit, id)))
  const visible = (run: RunSummary) => visit.may('look', chatTargetOf(run))
  const mine = read.filter((run) => visible(run) && choicesFor(visit, run).length > 0)
  const others = open
    .map((run) => read.find(({ id }) => id === run.id) ?? run)
    .filter((run) => visible(run) && !mine.some(({ id }) => id === run.id))
  const unknown = asking.length - read.filter(({ status }) => status).length
  return page('Waiting for me', [
    live('mine', [
      mine.map((run) => questionHtml(visit, run, titleOf(run))),
      unknown > 0
        ? html`<p class="warn">Questions from ${counted(unknown, 'more run')} were not loaded.</p>`
        : mine.length === 0 && html`<p>Nothing is waiting for you.</p>`,
    ]),
    live('others', others.length > 0 && [html`<h2>Other active runs</h2>`, runLinks(others)]),
  ])
}
