import { setTimeout as sleep } from 'node:timers/promises'
import { typed } from '../../activities/host/ssh/quote.ts'
import { summaryOnly } from '../../audit/report/build.ts'
import { readVerifiedReport } from '../../audit/report/verified.ts'
import { withAuditor } from '../../audit/verify/auditor.ts'
import { isTampered } from '../../audit/verify/integrity.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { NoSuchRun } from '../../client/errors.ts'
import { planMade } from '../../client/plan-run.ts'
import { describeRun, summarizeRun } from '../../client/run.ts'
import { chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { consolePage } from '../../views/pages/run-page.ts'
import { planSections } from '../../views/run/plan.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import { setting } from '../command.ts'
import { joinedUp } from '../home.ts'
import { findRecorded } from '../record.ts'
import type { AssistantAccess } from './access.ts'
import type { ToolAnswer } from './result.ts'

/** Runs, plans and reports as an assistant sees them. Commands, their output and file contents are always left out. */

const withheld =
  'Texts are withheld, because custom commands may have printed the values of keys. A person can read them in the console.'

/** Removes the iterations from a step's path, because a loop can iterate over values. */
const stepId = (path: string): string => path.replace(/\[.*\]/s, '[…]')

function linkTo({ environment }: AssistantAccess, section: 'plans' | 'live', id: string) {
  const base = setting(environment, 'QUORATE_CONSOLE_URL') ?? joinedUp(environment)?.consoleUrl
  return base === undefined ? null : consolePage(base, section, id)
}

/** The SDK's client gives up on a request after 60 s (`DEFAULT_REQUEST_TIMEOUT_MSEC`). */
const mostWaitMs = 40_000

/** Shows an inspection or a plan once it has finished, or as it is after `mostWaitMs`. */
export async function awaitRun(
  access: AssistantAccess,
  connection: TemporalConnection,
  id: string,
): Promise<ToolAnswer> {
  for (const untilMs = Date.now() + mostWaitMs; (await summarizeRun(connection, id))?.open; await sleep(250))
    if (Date.now() > untilMs) return unfinished(id)
  return showRun(access, connection, id)
}

const unfinished = (id: string) => ({
  id,
  open: true,
  hint: 'It has not finished. A host or the worker may not be responding. Call show_run with this ID later.',
})

export async function showRun(
  access: AssistantAccess,
  connection: TemporalConnection,
  id: string,
): Promise<ToolAnswer> {
  const summary = await summarizeRun(connection, id)
  if (!summary)
    throw new NoSuchRun(
      'Temporal has no run with this full ID. Use list_runs, or get_report for an older run.',
    )
  if (summary.runbook === 'quoratePlan') {
    access.require('plan', {})
    const plan = summary.open ? undefined : await planMade(connection, id)
    return plan ? proposalOf(access, id, plan) : unfinished(id)
  }
  const run = await describeRun(connection, id)
  const { runbook, cluster, open, phase, by, startedMs, endedMs, down, status, ending } = run
  // A run that was refused has no cluster.
  if (cluster !== undefined || by !== access.by) access.require('look', chatTargetOf(run))
  const shows = access.showsText(runbook)
  const waiting = open ? status?.view.waiting : undefined
  const steps = status?.view.steps
    .filter((one) => one.status !== 'pending')
    .slice(-40)
    .map((one) => ({
      step: stepId(one.step),
      status: one.status,
      ...(shows && { summary: one.summary }),
      ...(shows && one.status === 'skipped' && { reason: one.note }),
    }))
  const texts = {
    question: waiting?.approval?.message ?? waiting?.failure.message,
    ...(ending?.phase === 'done' ? { outputs: ending.result.outputs } : { failure: ending?.message }),
  }
  return {
    ...{ id, open, consoleLink: linkTo(access, 'live', id), ...(!shows && { withheld }) },
    untrusted: {
      runbook,
      cluster,
      phase,
      by,
      startedMs,
      endedMs,
      down,
      ...(shows && texts),
      latestSteps: steps,
    },
  }
}

function proposalOf(access: AssistantAccess, id: string, plan: Plan): ToolAnswer {
  access.require('plan', chatTargetOf(plan))
  const { runbook, cluster, given, verdict, effect, lockedBy } = plan
  const shows = access.showsPlan(runbook)
  const inputs = Object.entries(given).flatMap(([name, value]) => [
    '--input',
    `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  ])
  // The inputs of another user's plan are not the caller's own text.
  const command = plan.by === access.by ? typed(['quorate', 'run', runbook, ...inputs]) : null
  const proposal = {
    command,
    consoleLink: linkTo(access, 'plans', id),
    hint: 'Nothing was started. A person must review the plan and start it. "…" stands for what only the run can determine.',
  }
  const changes = plan.steps
    .filter((one) => (one.effect ?? 'read') !== 'read' && one.happens !== 'no')
    .map((one) => ({ summary: one.summary, effect: one.effect, happens: one.happens }))
  const details = shows
    ? { verdict, changes, sections: Object.fromEntries(planSections(plan)) }
    : {
        verdict:
          verdict.kind === 'ready'
            ? verdict
            : { kind: verdict.kind, code: verdict.code, step: stepId(verdict.step) },
        steps: plan.steps.map((one) => ({
          step: stepId(one.step),
          action: one.action,
          effect: one.effect,
          happens: one.happens,
        })),
      }
  return {
    ...{ id, open: false, proposal: verdict.kind === 'ready' ? proposal : null, ...(!shows && { withheld }) },
    untrusted: { runbook, cluster, effect, lockedBy: lockedBy?.run, ...details },
  }
}

export const reportOf = (access: AssistantAccess, id: string): Promise<ToolAnswer> =>
  access.withStore(async (store) => {
    const { run } = await findRecorded(store, id)
    const report = await withAuditor(store, access.trust, (auditor) =>
      readVerifiedReport(auditor, run, summaryOnly),
    )
    if (!report) throw new NoSuchRun('The audit log has no events for this run.')
    const { integrity, doubts } = report
    if (isTampered(integrity))
      return { auditLogIntact: false, integrity, untrusted: { id: report.answer.workflow } }
    const { answer, recovery, restored, troubles, decisions, guards } = report
    const { runbook, outcome, reason, inputs, outputs, message, lost } = answer
    const shows = access.showsText(runbook)
    const texts = { reason, inputs, message, lost, outputs, recovery, restored, troubles, decisions, guards }
    return {
      auditLogIntact: integrity === 'unknown-key' ? null : true,
      integrity,
      incomplete: report.incomplete !== undefined,
      ...(!shows && { withheld }),
      untrusted: {
        id: answer.workflow,
        doubts,
        runbook,
        cluster: answer.cluster,
        by: answer.by,
        via: answer.via,
        outcome,
        startedMs: answer.startedMs,
        endedMs: outcome === 'open' ? null : answer.endedMs,
        incident: report.incident,
        memberChanges: report.cluster?.differences,
        ...(shows && texts),
      },
    }
  })
