import { type Content, html } from '../audit/report/markup.ts'
import { page, runPath } from '../audit/site/frame.ts'
import type { Page, SiteResponse } from '../audit/site/response.ts'
import { boundTo, cancelRun, confirmDecision, decide } from '../client/decide.ts'
import { Rejected } from '../client/errors.ts'
import { describeRun, listRuns, type RunSnapshot } from '../client/run.ts'
import { standingText } from '../dsl/inventory/member-status.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { decisionNames } from '../dsl/policy/decision-names.ts'
import { elapsed } from '../dsl/util/duration.ts'
import { defined } from '../dsl/util/json.ts'
import { availabilityLines } from '../views/availability.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { recoveryHeadline } from '../views/recovery.ts'
import { item, linesOf, textLines, title } from '../views/run/lines.ts'
import { resultLines } from '../views/run/result.ts'
import { shareOf, stepAppearances, stepNotes } from '../views/run/run.ts'
import { valueIn } from './fields.ts'
import { redirect } from './login.ts'
import { linesHtml, live, membersHtml, reloading } from './markup.ts'
import { questionHtml } from './question.ts'
import { latestOutputHtml } from './run-output.ts'
import type { Visit } from './visit.ts'
import { unconfirmedText } from '../views/run/unconfirmed.ts'
import { isBeforeStart, listedState } from '../views/run/headline.ts'
import { type RunLayout, runLayout } from '../views/run/layout.ts'

/** The last known state of each run. A worker is queried again only when the run's history has grown. */
const seen = new Map<string, RunSnapshot>()

export async function readRun({ connection }: Visit, id: string): Promise<RunSnapshot> {
  const run = await describeRun(connection, id, seen.get(id))
  seen.delete(id)
  if (seen.set(id, run).size > 300) seen.delete(seen.keys().next().value ?? '')
  return run
}

/** A run's cluster is only known once a worker has loaded the run. */
const isLoading = ({ open, status }: RunSnapshot): boolean => open && status?.run.hash === ''

export async function livePage(visit: Visit, id: string): Promise<Page> {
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
  const { headline, state, requester, reach, situation, silence, steps, ...layout } = runLayout(run)
  const result = [...situation, ...silence, ...resultOf(run)]
  const part = open ? live : (_name: string, content: Content) => content
  return page(layout.title, [
    html`<div role="status">
      ${part('state', [linesHtml(headline), html`<p class="lead"><span class="badge ${state.tone}">${state.word}</span></p>`])}
    </div>`,
    part('unconfirmed', unconfirmedHtml(visit, run)),
    part('question', questionHtml(visit, run)),
    part('result', [
      result.length > 0 && html`<div class="card">${linesHtml(result)}</div>`,
      await startedBy(visit, run),
    ]),
    part(
      'members',
      open && sight && [html`<h2>${standingText(sight, nowMs)}</h2>`, membersHtml(sight.members, nowMs)],
    ),
    part('steps', steps.all.length > 0 && html`<div class="card">${stepsHtml(steps, run, nowMs)}</div>`),
    part('output', await latestOutputHtml(visit, run)),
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
    open && status?.view.waiting === undefined && reloading,
  ])
}

const resultOf = ({ open, ending, recovery, availability }: RunSnapshot) =>
  linesOf(
    recovery && title(recoveryHeadline(recovery)),
    ending && ending.phase !== 'done' && textLines(ending.message),
    resultLines(ending?.phase === 'done' ? ending.result.outputs : {}, recovery),
    !open && availability && availabilityLines(availability).map((line) => item(line)),
  )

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

const mostSteps = 300

function stepsHtml(
  { all, current, finished, working, around }: RunLayout['steps'],
  { progress }: RunSnapshot,
  nowMs: number,
): Content {
  const progressTexts = progress.map(({ text }) => text).filter(Boolean)
  const list = (steps: typeof all) =>
    html`<ol class="steps">
      ${steps.map((step) => {
        const { sign, tone } = stepAppearances[step.status]
        const notes = stepNotes(step, step === working ? progressTexts.join(', ') : '', nowMs)
        const row = [
          ' '.repeat(3 * Math.min(step.depth, 4)),
          html`<span class="${tone}" role="img" aria-label="${step.status}">${sign}</span>`,
          ` ${step.summary} `,
          html`<span class="aside">${notes.join(', ')}</span>`,
        ]
        return html`<li><span class="exact">${row}</span>${step === working && progress.map(barOf)}</li>`
      })}
    </ol>`
  return [
    html`<h2>Steps: ${finished.length} of ${all.length}</h2>`,
    list(current.slice(0, 30)),
    html`<details id="steps">
      <summary id="all-steps">All steps</summary>
      ${list(around(all, mostSteps).shown)}
    </details>`,
  ]
}

function barOf(progress: RunSnapshot['progress'][number]): Content {
  const share = shareOf(progress)
  return (
    share &&
    html`<div>
      <progress max="100" value="${share.percent}" aria-label="Progress"></progress> ${share.amounts}
    </div>`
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

/** Sends a decision for the question that the user saw. */
export async function decideOnRun(visit: Visit, id: string): Promise<SiteResponse> {
  const { connection, fields, by } = visit
  const run = await readRun(visit, id)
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
  visit.require(waiting?.approval?.request ? 'run' : 'decide', chatTargetOf(run))
  if (decision === 'cancel') return cancelRun(connection, id, by).then(() => back)
  const isAnswer = decision !== 'pause' && decision !== 'resume'
  if (
    isAnswer &&
    (String(waiting?.ask) !== fields.text('ask') || run.status?.run.hash !== fields.text('hash'))
  )
    throw new Rejected(
      'That question is no longer open. Nothing was changed. Go back to see the current state of the run.',
    )
  const [comment, typed] = [fields.text('comment'), fields.text('typed')]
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
