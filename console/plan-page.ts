import { listHtml } from '../audit/report/document.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { page } from '../audit/site/frame.ts'
import { queryOf } from '../audit/site/request.ts'
import type { Page, SiteResponse } from '../audit/site/response.ts'
import { NoSuchRun, Rejected, Unreachable } from '../client/errors.ts'
import { planText, readPlan } from '../client/plan-file.ts'
import { planMade, readPlanRequest, startPlan } from '../client/plan-run.ts'
import { runIdOf } from '../client/run-id.ts'
import { describeRun, type RunSummary, summarizeRun } from '../client/run.ts'
import { startRun } from '../client/start-run.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { checkInputs } from '../dsl/program/inputs.ts'
import { shownSteps } from '../dsl/program/shown-steps.ts'
import { type Json, mapValues } from '../dsl/util/json.ts'
import { afterColon, capitalized, isoTime } from '../dsl/util/text.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { listedState } from '../views/run/headline.ts'
import { changeLines, inputTexts, lenderOf, planSections, verdictLines } from '../views/run/plan.ts'
import { withCluster } from '../views/run/run.ts'
import type { Plan } from '../workflows/contract/plan.ts'
import { fieldName, valueIn } from './fields.ts'
import { noSuchRunbook, formPage, formPath } from './form-page.ts'
import { redirect } from './login.ts'
import { ageHtml, hidden, linesHtml, live, reloading } from './markup.ts'
import { startTimeIn, withStartTime } from './start-time.ts'
import type { Visit } from './visit.ts'
import { durationText } from '../dsl/util/duration.ts'
import { quotedHtml } from '../audit/report/prose.ts'

/** Starts planning a run from a submitted form. */
export async function beginPlan(visit: Visit, runbook: string): Promise<SiteResponse> {
  const { files, fields, connection, by, require } = visit
  const program = (await files.programs()).get(runbook)
  if (program === undefined) return noSuchRunbook(runbook)
  const inputs: Record<string, Json> = {}
  for (const [name, spec] of Object.entries(program.inputs)) {
    const value = valueIn(fields, name, spec)
    if (value !== undefined) inputs[name] = value
  }
  const answered = new Set(Object.keys(inputs).map((name) => program.inputs[name]?.choice))
  const { choice: unanswered } =
    Object.values(program.inputs).find((one) => one.choice && !answered.has(one.choice)) ?? {}
  // Names are left to the worker, whose inventory counts.
  const checked = checkInputs(program.inputs, inputs)
  if (unanswered !== undefined || !checked.ok)
    return formPage(visit, runbook, { unanswered, inputs: checked.ok ? [] : checked.problems })
  const cluster = fields.text(fieldName('cluster'))
  require('plan', { runbook, clusters: cluster === undefined ? undefined : [cluster] })
  try {
    const { workflowId } = await startPlan(connection, {
      runbook,
      inputs,
      by,
      cluster,
      at: startTimeIn(fields),
    })
    return redirect(withStartTime(consolePage('', 'plans', workflowId), fields))
  } catch (error) {
    if (!(error instanceof Rejected || error instanceof Unreachable)) throw error
    return formPage(visit, runbook, { message: error.message })
  }
}

class PlanFailed extends Rejected {}

/** Returns a plan by its ID, or undefined while the plan is still being created. */
async function findPlan({ connection, require }: Visit, id: string): Promise<Plan | undefined> {
  const summary = await summarizeRun(connection, id)
  if (summary?.runbook !== 'quoratePlan') throw new NoSuchRun(`Plan ${id} not found.`)
  require('plan', {})
  const plan = summary.open
    ? undefined
    : await planMade(connection, id).catch((error: Error) =>
        Promise.reject(error instanceof Rejected || error.cause ? new PlanFailed(error.message) : error),
      )
  if (plan) require('plan', chatTargetOf(plan))
  return plan
}

/** Returns inputs as the form's fields hold them. */
const asEntered = (given: Plan['given'], types: Plan['types']) =>
  mapValues(given, (value, name) =>
    typeof value === 'number' && types?.[name] === 'duration'
      ? durationText(value)
      : [value].flat().map(String).join(','),
  )

/** Shows the form again, with the inputs of a plan that has failed. */
async function refilledForm(visit: Visit, id: string, failure: PlanFailed): Promise<Page> {
  const request = await readPlanRequest(visit.connection, id)
  if (request === undefined) throw failure
  const path = withStartTime(formPath(request.runbook, asEntered(request.inputs, {})), visit.fields)
  const fields = queryOf(new URL(path, 'http://console').searchParams, Infinity)
  return formPage({ ...visit, fields }, request.runbook, { message: failure.message })
}

/** The key makes every start of a plan lead to the same run. */
const startKeyOf = (id: string): string => `console ${id}`

export async function planPage(visit: Visit, id: string): Promise<Page> {
  const plan = await findPlan(visit, id).catch((error: unknown) =>
    error instanceof PlanFailed ? error : Promise.reject(error),
  )
  if (plan instanceof PlanFailed) return refilledForm(visit, id, plan)
  if (plan === undefined)
    return page('Planning', [
      live(
        'planning',
        html`<p role="status">
          A worker is inspecting the cluster. Unresponsive hosts take a few seconds. Nothing will be changed.
        </p>`,
      ),
      reloading,
    ])
  const { title, runbook, cluster, given, verdict, lockedBy, madeMs, steps } = plan
  const again = asEntered(given, plan.types)
  const started = await summarizeRun(visit.connection, runIdOf(runbook, cluster, startKeyOf(id)))
  const list = (items: readonly string[]) =>
    listHtml(items.map((one) => html`<span class="exact">${quotedHtml(one)}</span>`))
  const { fields } = visit
  const at = startTimeIn(fields)
  const lender = at === undefined ? lenderOf(plan) : undefined
  const startNow = lockedBy ? 'Start when the lock is free' : 'Start'
  const start = html`<form class="card" method="post">
    ${hidden({ at: fields.text('at'), zone: fields.text('zone') })}
    <div class="field">
      <label for="reason">Reason (optional)</label
      ><input id="reason" name="reason" maxlength="1000" autocomplete="off" />
    </div>
    <div class="actions">
      ${lender && html`<button class="main" name="under" value="${lender.run}">Start as a remedy under its lock</button>`}
      <button class="${lender ? '' : 'main'}">${at === undefined ? startNow : `Schedule for ${at}`}</button>
    </div>
  </form>`
  return page(`Plan: ${withCluster(title, cluster)}`, [
    started ? startedHtml(started) : linesHtml(verdictLines(plan)),
    html`<p class="note">
      <code>${[runbook, ...inputTexts(plan)].join(' ')}</code>, planned at ${isoTime(madeMs)}.
      <a href="${withStartTime(formPath(runbook, again), fields)}">Change the inputs or plan again</a>
    </p>`,
    verdict.kind === 'ready' &&
      !started &&
      (visit.may('run', chatTargetOf(plan))
        ? start
        : html`<p>The policy does not allow you to start this run.</p>`),
    html`<div class="card">
      <h2>Changes</h2>
      ${list(changeLines(plan))}
    </div>`,
    planSections(plan, true).map(
      ([name, items]) =>
        html`<div class="card">
          <h2>${capitalized(name)}</h2>
          ${list(items)}
        </div>`,
    ),
    html`<details>
      <summary>All steps</summary>
      ${list(
        shownSteps(steps, undefined)
          .slice(0, 500)
          .map(({ depth, summary }) => `${'  '.repeat(depth)}${summary}`),
      )}
      ${plan.open.length > 0 && [html`<p>Not yet known:</p>`, list(plan.open)]}
    </details>`,
    visit.connection.ui &&
      html`<p><a href="${visit.connection.ui.run(id)}">View each step’s commands in the Temporal UI</a></p>`,
  ])
}

const startedHtml = (run: RunSummary): Content =>
  html`<p class="lead">
    This plan was started
    ${run.by && `by ${run.by} `}${ageHtml(run.startedMs)}${afterColon(listedState(run))}.
    <a href="${consolePage('', 'live', run.id)}">Open the run</a>
  </p>`

/** Starts the planned run. A second click leads to the same run. */
export async function startPlanned(visit: Visit, id: string): Promise<SiteResponse> {
  const { connection, fields, by } = visit
  const plan = await findPlan(visit, id)
  if (plan === undefined) throw new Rejected('The plan is not ready. Nothing was started.')
  visit.require('run', chatTargetOf(plan))
  const [{ runbook, given: inputs, hash, cluster, lockedBy }, reason] = [plan, fields.text('reason')]
  const under = fields.text('under')
  if (under !== undefined) visit.require('decide', chatTargetOf(await describeRun(connection, under)))
  const run = await startRun(connection, {
    runbook,
    inputs,
    by,
    hash,
    watch: true,
    wait: lockedBy !== undefined && under === undefined,
    under,
    at: startTimeIn(fields),
    key: startKeyOf(id),
    plan: readPlan(planText(plan), 'The plan').pin,
    cluster,
    reason,
  })
  return redirect(consolePage('', 'live', run))
}
