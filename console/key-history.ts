import { section } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { errorPage, runPath } from '../audit/site/frame.ts'
import type { Page, SiteResponse } from '../audit/site/response.ts'
import type { RunSummary } from '../client/run.ts'
import { startRun } from '../client/start-run.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { systemOf } from '../dsl/systems.ts'
import { own } from '../dsl/util/json.ts'
import { burstCounts, kindsText, revisionsText } from '../views/key-bursts.ts'
import type { KeyBurst } from '../views/key-history.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { fieldName } from './fields.ts'
import { formPath } from './form-page.ts'
import { redirect } from './login.ts'
import { ageHtml, hidden, live } from './markup.ts'
import type { StoredState } from './observation.ts'
import type { Visit } from './visit.ts'

/** Shows the bursts that the last reading of the history found. A button only opens a plan and changes nothing. */
export function historySection(
  { may }: Visit,
  cluster: Cluster,
  { history, failedHistory }: StoredState,
  open: readonly RunSummary[],
): Content {
  const [runbooks, clusters] = [systemOf(cluster).history, [cluster.name]]
  if (!runbooks || !may('plan', { runbook: runbooks.show, clusters })) return false
  const mayRestore = may('plan', { runbook: runbooks.restore, clusters })
  const reading = open.find(({ runbook, phase }) => runbook === runbooks.show && phase !== 'scheduled')
  const button = ({ inputs, command }: KeyBurst) =>
    mayRestore &&
    command !== '' &&
    html`<form method="post" action="${consolePage('', 'runbooks', runbooks.restore)}">
      ${hidden(Object.fromEntries(Object.entries({ ...inputs, cluster: cluster.name }).map(([name, value]) => [fieldName(name), value])))}
      <button>Plan a restore</button>
    </form>`
  const row = (burst: KeyBurst) =>
    html`<div class="box ${burst.deleted > 0 ? 'warn' : ''}">
      <p>
        <strong>${burstCounts(burst)}</strong> ${burst.time && html`<time>${burst.time}</time>,`}
        ${revisionsText(burst)}. ${kindsText(burst) && `By kind: ${kindsText(burst)}.`}
      </p>
      <p>${burst.keys.map((key) => html`<code>${key}</code> `)}</p>
      ${burst.caveat && html`<p>${burst.caveat}</p>`} ${button(burst)}
    </div>`
  return section('history', 'Changes to keys', [
    html`<form class="actions" method="post" action="${consolePage('', 'history', cluster.name)}">
      <button>Show the last day</button>
      <a href="${formPath(runbooks.show, { cluster: cluster.name })}">Choose keys or a period</a>
    </form>`,
    live('history', [
      reading && html`<p><a href="${consolePage('', 'live', reading.id)}">The history is being read.</a></p>`,
      !reading &&
        failedHistory &&
        html`<p class="warn">
          The history could not be read. <a href="${runPath(failedHistory.run)}">See why</a>.
        </p>`,
      history && [
        html`<p><a href="${runPath(history.run)}">Read ${ageHtml(history.atMs)}</a>. ${history.summary}</p>`,
        history.unknown.map((why) => html`<p class="warn">${messageHtml(why)}</p>`),
        history.bursts.map(row),
        history.folded.length > 0 && html`<p>Not shown: ${history.folded.join(' ')}</p>`,
      ],
    ]),
  ])
}

/** Starts to read a cluster's history. Requests in the same two-second window share one run. */
export async function readKeyHistory(
  { connection, by, require, inventory }: Visit,
  cluster: string,
): Promise<SiteResponse | Page> {
  const runbook = systemOf(own(inventory.clusters, cluster)).history?.show
  if (runbook === undefined) return errorPage(404, 'No history', `Cluster “${cluster}” has no keys.`)
  require('plan', { runbook, clusters: [cluster] })
  const key = `console ${Math.floor(Date.now() / 2000)}`
  await startRun(connection, { runbook, inputs: { cluster }, cluster, by, key })
  return redirect(`${consolePage('', 'clusters', cluster)}#history`)
}
