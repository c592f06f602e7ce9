import { type Content, html, markupText } from '../audit/report/markup.ts'
import { sha256 } from '../audit/record/chain.ts'
import { page, runPath } from '../audit/site/frame.ts'
import type { Query } from '../audit/site/request.ts'
import type { Page } from '../audit/site/response.ts'
import { describeRun, listRuns, type RunSnapshot } from '../client/run.ts'
import { standingText } from '../dsl/inventory/member-status.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { elapsed } from '../dsl/util/duration.ts'
import { availabilityLines } from '../views/availability.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { item, linesOf, textLines } from '../views/run/lines.ts'
import { detailLines, resultLines } from '../views/run/result.ts'
import { linesHtml, live, membersHtml, problemHtml, reloading } from './markup.ts'
import { questionHtml } from './question.ts'
import { decisionsHtml } from './run-decisions.ts'
import { latestOutputHtml } from './run-output.ts'
import { stepsHtml } from './run-steps.ts'
import type { Visit } from './visit.ts'
import { unconfirmedText } from '../views/run/unconfirmed.ts'
import { isBeforeStart, listedState } from '../views/run/headline.ts'
import { type RunLayout, runLayout } from '../views/run/layout.ts'

/** The last known state of each run. A worker is queried again only when the run's history has grown. */
const seen = new Map<string, { readonly run: RunSnapshot; readonly atMs: number }>()

/** A run that was waiting less than `maxAgeMs` ago is taken to be waiting still. */
export async function readRun({ connection }: Visit, id: string, maxAgeMs = 0): Promise<RunSnapshot> {
  const [before, atMs] = [seen.get(id), performance.now()]
  if (before?.run.status?.view.waiting && atMs - before.atMs < maxAgeMs) return before.run
  const run = await describeRun(connection, id, before?.run)
  seen.delete(id)
  if (seen.set(id, { run, atMs }).size > 300) seen.delete(seen.keys().next().value ?? '')
  return run
}

export const forgetRun = (id: string): void => void seen.delete(id)

/** A run's cluster is only known once a worker has loaded the run. */
const isLoading = ({ open, status }: RunSnapshot): boolean => open && status?.run.hash === ''

/** Shows a run below the reason why the user's decision was refused. The same question keeps what they entered. */
export async function refusedOnRunPage(visit: Visit, id: string, why: string): Promise<Page> {
  const shown = await livePage(visit, id, visit.fields)
  return { ...shown, status: 409, content: [problemHtml(why), shown.content] }
}

export async function livePage(visit: Visit, id: string, sent?: Query): Promise<Page> {
  const run = await readRun(visit, id)
  const { open, status, sight, link, startedMs, by = '' } = run
  const isUnloaded = (status?.run.hash ?? '') === '' && run.cluster === undefined
  if (!(isUnloaded && by === visit.by)) visit.require('look', chatTargetOf(run))
  if (isLoading(run))
    return page(run.runbook, [
      live('loading', html`<p role="status">A worker is loading the run.</p>`),
      reloading,
    ])
  const nowMs = Date.now()
  const layout = runLayout(run)
  const { headline, state, requester, reach, steps } = layout
  const part: (name: string, content: Content, version?: string) => Content = open
    ? live
    : (_name: string, content: Content) => content
  const entered = sent?.text('ask') === String(status?.view.waiting?.ask) ? sent : undefined
  const questionVersion = sha256(markupText(html`${questionHtml(visit, run)}`))
  const [decisions, output] = await Promise.all([decisionsHtml(visit, run), latestOutputHtml(visit, run)])
  return page(layout.title, [
    html`<div role="status">
      ${part('state', [linesHtml(headline), html`<p class="lead"><span class="badge ${state.tone}">${state.word}</span></p>`])}
    </div>`,
    part('unconfirmed', unconfirmedHtml(visit, run)),
    part('question', questionHtml(visit, run, { entered }), questionVersion),
    part('result', [resultHtml(run, layout), await startedBy(visit, run)]),
    part('decisions', decisions),
    part(
      'members',
      open && sight && [html`<h2>${standingText(sight, nowMs)}</h2>`, membersHtml(sight.members, nowMs)],
    ),
    part('steps', steps.all.length > 0 && stepsHtml(steps, run, nowMs)),
    part('output', output),
    part('controls', controlsOf(visit, run)),
    part(
      'time',
      html`<p class="note">
        ${isBeforeStart(run) ? `Scheduled by ${requester}.` : `Started by ${requester}; ${elapsed((run.endedMs ?? nowMs) - startedMs)}.`}
        <code>${id}</code>${reach && html`<br />${reach}`}
      </p>`,
    ),
    html`<nav class="pages" aria-label="This run">
      ${run.cluster && html`<a href="${consolePage('', 'clusters', run.cluster)}">Cluster ${run.cluster}</a>`}
      <a href="${consolePage('', 'logs', id)}">Log and variables</a>
      <a href="${runPath(status?.run.key ?? id)}">Report</a>
      ${link && html`<a href="${link}">Open in the Temporal UI</a>`}
    </nav>`,
    open && status?.view.waiting === undefined && !sent && reloading,
  ])
}

/** Shows what is now true and what is left to do, with the other outputs in the details. */
function resultHtml({ open, ending, recovery, availability }: RunSnapshot, layout: RunLayout): Content {
  const outputs = ending?.phase === 'done' ? ending.result.outputs : {}
  const measured = !open && availability && availabilityLines(availability).map((line) => item(line))
  const result = linesOf(
    layout.situation,
    layout.silence,
    layout.cause !== '' && textLines(layout.cause),
    resultLines(outputs, recovery),
    // A recovery's result has its outage.
    !recovery && measured,
  )
  const details = linesOf(detailLines(outputs, recovery), recovery && measured)
  return (
    result.length + details.length > 0 &&
    html`<div class="card">
      ${linesHtml(result)}
      ${
        details.length > 0 &&
        html`<details id="outputs">
          <summary>Details: all outputs</summary>
          ${linesHtml(details)}
        </details>`
      }
    </div>`
  )
}

/** Links to the runs that an incident started, because those runs may need decisions while the incident waits. */
async function startedBy({ connection }: Visit, { id, thread, open }: RunSnapshot): Promise<Content> {
  const runs = open && thread === id ? await listRuns(connection, { open: true, limit: 200 }) : []
  return runs.map(
    (run) =>
      run.thread === id &&
      run.id !== id &&
      html`<p class="lead">
        <a href="${consolePage('', 'live', run.id)}">Follow the ${run.runbook} run</a>: ${listedState(run)}
      </p>`,
  )
}

/** Offers the unsigned decisions to the worker's owner. */
const unconfirmedHtml = ({ may }: Visit, run: RunSnapshot): Content =>
  run.open &&
  may('decide', chatTargetOf(run)) &&
  run.status?.unconfirmed?.map(
    (one) =>
      html`<form method="post" class="card ask">
        <p>${unconfirmedText(one)}</p>
        <div class="actions">
          <button name="unsigned" value="${one.number}">Confirm this decision</button>
        </div>
      </form>`,
  )

const controls = { pause: 'Pause before the next step', resume: 'Resume' } as const

function controlsOf({ may }: Visit, run: RunSnapshot): Content {
  const { open, status } = run
  if (!open || status === undefined || status.view.waiting || !may('decide', chatTargetOf(run))) return false
  const offered = (['pause', 'resume'] as const).filter((name) => status.decisions?.offers.includes(name))
  return html`<form method="post" class="actions">
    ${offered.map((name) => html`<button name="decision" value="${name}">${controls[name]}</button>`)}
    ${status.paused && !status.cancelRequested && html`<button class="danger" name="decision" value="cancel">Cancel without rollback</button>`}
    ${(status.queuedBehind ?? (status.view.phase === 'scheduled' && !status.paused)) && html`<button class="danger" name="decision" value="cancel">Cancel</button>`}
  </form>`
}
