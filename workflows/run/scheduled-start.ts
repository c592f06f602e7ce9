import { ActivityFailure, ChildWorkflowFailure } from '@temporalio/common'
import {
  allHandlersFinished,
  condition,
  executeChild,
  proxyActivities,
  upsertMemo,
} from '@temporalio/workflow'
import { identityText } from '../../dsl/policy/person.ts'
import { newRunId } from '../../dsl/program/run-id.ts'
import { startGraceMs, type StartTime, startTimeText } from '../../dsl/program/start-time.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { defined, type Values } from '../../dsl/util/json.ts'
import { capitalized, messageOf } from '../../dsl/util/text.ts'
import { dayMs } from '../../dsl/util/time-zone.ts'
import { changeLines } from '../../views/run/plan.ts'
import type { Plan, PlanRequest, PlanWorkflow } from '../contract/plan.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { ChangesAtStart, EarlierApproval, Rechecked, RecheckRequest } from '../contract/scheduled-run.ts'
import { rejected } from '../interpreter/approval.ts'
import { announceStart, rowText } from './announce.ts'
import { changesSincePlan } from './as-planned.ts'
import { cancelled, failure } from './end-failure.ts'
import { approvalBeforeStart, foresee, startNowQuestion } from './foreseen-questions.ts'
import { standaloneQuestion } from './questions.ts'
import type { Release } from './run-lock.ts'
import { memoOf } from './run-memo.ts'
import type { RunSession } from './run-session.ts'

const { 'quorate.recheck': recheck } = proxyActivities<{
  readonly 'quorate.recheck': (request: RecheckRequest) => Promise<Rechecked>
}>({
  summary: 'check the runbook, the policy and the approvals again',
  startToCloseTimeout: '2m',
  retry: { initialInterval: '500ms', maximumInterval: '10s', maximumAttempts: 30 },
})

export interface ScheduledRun {
  readonly session: RunSession
  readonly loaded: LoadedRun
  readonly scheduled: StartTime
  /** The number of questions so far. */
  readonly asks: number
  /** Set if the run's time has come, and it asks again. */
  readonly changed: ChangesAtStart | undefined
}

/** A run that holds its lock and can start, or one that holds none and must ask again. */
export type ScheduledOutcome = Pick<ScheduledRun, 'loaded' | 'asks'> &
  ({ readonly approvals: readonly EarlierApproval[] } | { readonly changed: ChangesAtStart })

/** Has a scheduled run approved, waits for its time without a lock, then takes the lock and checks everything again. */
export async function untilDue(run: ScheduledRun, lock: () => Promise<Release>): Promise<ScheduledOutcome> {
  const { session, loaded, scheduled, changed } = run
  if (!changed) upsertMemo({ scheduledMs: scheduled.atMs })
  const inputs = Object.fromEntries(
    Object.entries(loaded.inputs).filter(([name]) => session.givenInputs.includes(name)),
  )
  const plan = loaded.program.effect === 'read' ? undefined : await planOf(run, inputs)
  const approvals = await approvalsOf(run, plan)
  const asks = run.asks + approvals.length
  const dueMs = changed ? Date.now() : scheduled.atMs
  await waitUntil(session, dueMs)
  const release = await lockWhenFree(session, lock)
  let again: ScheduledOutcome
  try {
    const seen = plan ? await changesSincePlan(plan) : []
    const { loaded: now, ...found } = await recheck({
      run: session.identity,
      loaded,
      inputs,
      ask: asks,
      approvals: approvals.map(({ terms, approvers }) => ({ terms, approvers })),
      dueMs,
      seen,
    }).catch(cannotStart)
    if (found.changes.length === 0) {
      requireNotCancelled(session)
      await announceStart(session, `starts now, as scheduled for ${startTimeText(scheduled)}.`)
      await untilSettled(session)
      return { loaded: { ...now, ...defined({ beside: session.loaded?.beside }) }, asks, approvals }
    }
    again = { loaded: now, asks, changed: found }
  } catch (error) {
    await release('not started')
    throw error
  }
  await release('not started')
  await untilSettled(session)
  return again
}

/** The next execution would not see a decision, a pause or a cancellation that has arrived in this one. */
async function untilSettled(session: RunSession): Promise<void> {
  session.stopped(session.paused)
  await condition(
    () => allHandlersFinished() && session.settled && (!session.paused || session.cancelRequested),
  )
  session.stopped(false)
  requireNotCancelled(session)
}

function cannotStart(error: unknown): never {
  if (!(error instanceof ActivityFailure || error instanceof ChildWorkflowFailure)) throw error
  const why = messageOf(error.cause)
  throw failure('RunFailed', `The scheduled run cannot start, and has ended. ${why}`, {
    code: 'not-admitted',
  })
}

/** Fails the run if it would be refused, unless it can override the guard that refuses it. */
async function planOf({ session, loaded, scheduled, changed }: ScheduledRun, inputs: Values): Promise<Plan> {
  const { id, runbook, cluster } = session.identity
  const request: PlanRequest = { runbook, inputs }
  const overrides = [memoOf().override ?? []].flat()
  const at = !changed && scheduled.atMs > Date.now() ? scheduled.text : undefined
  const plan: Plan = await executeChild('quoratePlan' satisfies PlanWorkflow, {
    workflowId: newRunId(`plan-${runbook}`, cluster),
    args: [request],
    memo: { by: loaded.by, override: overrides, ...defined({ at }) },
    workflowTaskTimeout,
    workflowExecutionTimeout: '15m',
    staticSummary: `plan for ${id}`,
  }).catch(cannotStart)
  requireNotCancelled(session)
  const { verdict } = plan
  if (verdict.kind === 'ready' || overrides.includes(verdict.code ?? '')) return plan
  const head = changed
    ? ['The scheduled run cannot start, and has ended.', ...changed.changes]
    : ['The run was not scheduled.']
  throw failure(
    'RunFailed',
    `${head.join(' ')} Nothing was changed. It would be refused at “${verdict.summary}”: ${verdict.why}`,
    { step: verdict.step, ...defined({ code: verdict.code }) },
  )
}

async function approvalsOf(run: ScheduledRun, plan: Plan | undefined): Promise<readonly EarlierApproval[]> {
  const { session, loaded, scheduled, changed } = run
  const foreseen = plan ? foresee(plan, loaded) : { questions: [], later: [] }
  const questions = changed && foreseen.questions.length === 0 ? [startNowQuestion] : foreseen.questions
  const expiresMs = changed ? Date.now() + dayMs : scheduled.atMs + startGraceMs
  const approvals: EarlierApproval[] = []
  session.laterQuestions = foreseen.later
  for (const question of questions) {
    const { step, summary, terms, shown } = question
    const ask = run.asks + approvals.length + 1
    const expiresAfterMs = 1000 * Math.max(1, Math.floor((expiresMs - Date.now()) / 1000))
    const approval = {
      ...approvalBeforeStart(question, foreseen, scheduled, changed),
      expiresMs,
      expiresAfterMs,
    }
    const waiting = standaloneQuestion({ ask, step: step ?? 'start', summary }, approval, notStarted)
    session.show({
      phase: 'waiting',
      steps: [],
      waiting: { ...waiting, upcoming: plan ? changeLines(plan) : [] },
    })
    await condition(() => session.decided || session.cancelRequested, expiresAfterMs)
    const decision = session.takeDecision()
    session.show({ phase: 'starting', steps: [] })
    requireNotCancelled(session)
    if (decision?.kind !== 'approve') {
      const { message, code } = decision ? rejected(approval, decision) : session.expired(approval)
      const outcome = `The scheduled run will not start. ${capitalized(summary)}: ${message}. Nothing was changed.`
      throw failure('RunFailed', outcome, defined({ code }))
    }
    approvals.push({
      ask,
      atMs: Date.now(),
      terms,
      ...defined({ step, shown }),
      approvers: approversOf(session, ask),
    })
  }
  return approvals
}

const notStarted = 'the run has not started; reject it instead'

const approversOf = ({ journal }: RunSession, number: number): EarlierApproval['approvers'] =>
  journal.entries.flatMap((entry) => {
    if (entry.kind !== 'decision' || entry.ask !== number) return []
    const { decision, outcome, by, comment, door, identity, signer, roles, emergency, update } = entry
    if (decision !== 'approve' || outcome !== 'accepted') return []
    return { by, comment, door, update, ...defined({ identity, signer, roles, emergency }) }
  })

/** A paused run stays where it is when its time comes. */
async function waitUntil(session: RunSession, dueMs: number): Promise<void> {
  if (dueMs > Date.now()) {
    session.show({ phase: 'scheduled', steps: [] })
    const summary = rowText(`SCHEDULED for ${new Date(dueMs).toISOString()}`)
    await condition(() => session.cancelRequested, dueMs - Date.now(), { summary })
    session.show({ phase: 'starting', steps: [] })
  }
  if (session.paused && !session.cancelRequested) {
    session.stopped(true)
    await announceStart(session, 'is due, but paused. It starts after "resume".', 'paused')
    await condition(() => !session.paused || session.cancelRequested)
    session.stopped(false)
  }
  requireNotCancelled(session)
}

/** Nobody is expected to watch, so a wait for the lock is announced. */
async function lockWhenFree(session: RunSession, lock: () => Promise<Release>): Promise<Release> {
  const state = { isOver: false }
  const locking = lock().finally(() => (state.isOver = true))
  const tell = async (): Promise<void> => {
    await condition(() => state.isOver || session.phase === 'queued')
    const holder = session.status().queuedBehind
    if (holder)
      await announceStart(session, `is due, and waits for the lock that ${holder.run} holds.`, 'queued')
  }
  const [release] = await Promise.all([locking, tell()])
  return release
}

function requireNotCancelled({ cancelRequested, canceller }: RunSession): void {
  const by = canceller ? ` by ${identityText(canceller)}` : ''
  if (cancelRequested) throw cancelled(`Cancelled${by} before it started. Nothing was changed.`)
}
