import { ActivityFailure, CancelledFailure, ChildWorkflowFailure } from '@temporalio/common'
import {
  ActivityCancellationType,
  allHandlersFinished,
  CancellationScope,
  condition,
  ParentClosePolicy,
  proxyActivities,
  scheduleActivity,
  setHandler,
  startChild,
} from '@temporalio/workflow'
import { defined, type Json } from '../../dsl/util/json.ts'
import type { FleetLoaded, FleetLoadRequest, RunMemo, RunResult } from '../contract/run-api.ts'
import { announceWaits, withEndAnnounced } from '../run/announce.ts'
import { untilConfirmed } from '../run/request.ts'
import { cancelled, failure } from '../run/end-failure.ts'
import { memoOf, takeOptions } from '../run/run-memo.ts'
import { type PhaseOfRun, phaseOfRun } from '../run/phase-publisher.ts'
import { RunCancelled } from '../interpreter/failure.ts'
import { type FleetState, isRunning, nextClusters } from './fleet-turns.ts'
import { interruptible } from '../run/interruptible.ts'
import { keepEvidence } from '../run/keep-evidence.ts'
import type { ActionRequest, GateCall, RunPhase, RunView } from '../contract/ports.ts'
import { openSession } from '../run/open-session.ts'
import type { RunSession } from '../run/run-session.ts'
import { messageOf, present } from '../../dsl/util/text.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'

type FleetActivities = { readonly 'quorate.fleet': (request: FleetLoadRequest) => Promise<FleetLoaded> }

const { 'quorate.fleet': load } = proxyActivities<FleetActivities>({
  startToCloseTimeout: '2m',
  retry: { initialInterval: '500ms', maximumInterval: '10s', nonRetryableErrorTypes: ['InputError'] },
})

/**
 * Runs one runbook on several clusters. Each cluster gets its own run, a child workflow that continues even if this
 * workflow ends. The first cluster runs alone. Later ones start once earlier runs have succeeded and their clusters are
 * healthy. After a failure, no more runs start by default, and the fleet ends when the active ones finish. `input` is a
 * `FleetRequest`.
 */
export async function quorateFleet(input?: Json): Promise<RunResult> {
  const session = openSession()
  return CancellationScope.nonCancellable(() => withEndAnnounced(session, () => run(session, input)))
}

interface Cluster {
  readonly cluster: string
  /** The workflow ID of the cluster's run. */
  readonly run: string
  state: FleetState
  startedMs?: number
  endedMs?: number
  blockedSinceMs?: number | undefined
  /** The current phase of the run, or the reason for its failure. */
  note: string
}

async function run(session: RunSession, input: Json | undefined): Promise<RunResult> {
  const { inputs } = takeOptions(input)
  const { by, reason, proof, at } = memoOf()
  if (at !== undefined)
    throw failure(
      'InputError',
      'A fleet cannot start later. Schedule a run for each cluster. Nothing was changed.',
    )
  const { id, key } = session.identity
  const asked = await load({ input: inputs, run: { id, key }, ...defined({ by, reason, proof }) })
  session.load(asked.loaded, undefined)
  void keepEvidence(session)
  const fleet = asked.loaded.isRequest ? await confirmed(session, asked) : asked
  const all: readonly Cluster[] = fleet.clusters.map((cluster) => {
    return { cluster, run: `${id}-${cluster}`, state: 'pending', note: '' }
  })
  setHandler(phaseOfRun, (message) => {
    receivePhase(all, message)
    show(session, all)
  })
  await runAll(session, fleet, all)
  await condition(() => allHandlersFinished() && session.written)
  return ending(session, fleet, all)
}

async function confirmed(session: RunSession, request: FleetLoaded): Promise<FleetLoaded> {
  if (request.loaded.announces) void announceWaits(session, request.loaded.announces)
  const loaded = await untilConfirmed(session, request.loaded)
  session.load(loaded, undefined)
  return { ...request, loaded }
}

async function runAll(session: RunSession, fleet: FleetLoaded, all: readonly Cluster[]): Promise<void> {
  const next = (): readonly string[] =>
    session.paused || session.cancelRequested ? [] : nextClusters(all, fleet.atOnce, fleet.keepGoing)
  const isOver = (): boolean =>
    !all.some(isRunning) &&
    (session.cancelRequested || nextClusters(all, fleet.atOnce, fleet.keepGoing).length === 0)
  while (!isOver()) {
    const now = next()
    for (const one of all.filter(({ cluster }) => now.includes(cluster))) {
      one.state = 'running'
      one.startedMs = Date.now()
      void runAndCheck(session, fleet, one).then(() => show(session, all))
    }
    show(session, all)
    await condition(() => next().length > 0 || isOver())
  }
}

/** Never throws. A failure is recorded in the cluster's state. */
async function runAndCheck(session: RunSession, fleet: FleetLoaded, one: Cluster): Promise<void> {
  try {
    await runOn(session, fleet, one)
    one.state = 'checking'
    one.note = 'run finished; checking cluster health'
    if (!fleet.isRoutine) await checkHealth(session, fleet, one.cluster)
    one.state = 'done'
    one.note = ''
  } catch (error) {
    one.state = 'failed'
    one.note = reasonOf(error)
  }
  one.endedMs = Date.now()
}

async function runOn({ identity, members }: RunSession, fleet: FleetLoaded, one: Cluster): Promise<void> {
  const { cluster, run: workflowId } = one
  const { loaded, inputs } = fleet
  const { schedule } = memoOf().proof ?? {}
  const memo: RunMemo = {
    by: loaded.by,
    wait: true,
    fleet: identity.id,
    ...(fleet.clusters.indexOf(cluster) >= fleet.atOnce && { fleetHasBegun: true }),
    hash: loaded.hash,
    ...(schedule && { proof: { schedule } }),
  }
  const child = await startChild(fleet.runbook, {
    workflowId,
    args: [{ ...inputs, cluster }],
    workflowTaskTimeout,
    memo: { ...memo },
    // The runs continue if the fleet is terminated.
    parentClosePolicy: ParentClosePolicy.ABANDON,
    staticSummary: `${fleet.runbook} on ${cluster}`,
  })
  await members.follow(
    workflowId,
    fleet.isRoutine ? Promise.race([child.result(), giveUpOn(one)]) : child.result(),
  )
}

const longestHoldUpMs = 2 * 60_000

/** Throws once a run has been held up for too long. The fleet must end, or its schedule would skip all clusters. */
async function giveUpOn(one: Cluster): Promise<never> {
  const isHeld = () => isRunning(one) && one.blockedSinceMs !== undefined
  do await condition(isHeld)
  while (await condition(() => !isHeld(), longestHoldUpMs))
  throw new Error(`its run continues alone, ${one.note}`)
}

/** Waits until the cluster is healthy and stays healthy. Throws if it does not. */
async function checkHealth(session: RunSession, { health }: FleetLoaded, cluster: string): Promise<void> {
  const check = (gate: GateCall): Promise<Json> => {
    const step = `health/${cluster}`
    const request: ActionRequest = {
      run: session.identity,
      step,
      with: { cluster },
      gate,
      undo: false,
      strictScripts: true,
    }
    return scheduleActivity<Json>(health.action, [request], {
      summary: `${cluster}: check health`,
      startToCloseTimeout: gate.timeoutMs + auditWaitMs + graceMs,
      heartbeatTimeout: '30s',
      cancellationType: ActivityCancellationType.TRY_CANCEL,
      retry: { initialInterval: '200ms', maximumInterval: '10s', maximumAttempts: 10 },
    })
  }
  try {
    await interruptible(session, () => check(health.gate))
  } catch (error) {
    if (!(error instanceof RunCancelled)) throw error
    // After cancellation, check health once, without the soak time.
    await check({ ...health.gate, stableMs: 0, timeoutMs: shortCheckMs })
  }
}

const shortCheckMs = 10_000
const graceMs = 60_000

function reasonOf(error: unknown): string {
  const cause =
    error instanceof ChildWorkflowFailure || error instanceof ActivityFailure ? error.cause : error
  if (cause instanceof CancelledFailure) return 'its run was cancelled'
  return messageOf(cause)
}

function receivePhase(all: readonly Cluster[], { run: id, phase }: PhaseOfRun): void {
  const cluster = all.find((one) => one.run === id)
  if (cluster?.state !== 'running' && cluster?.state !== 'waiting') return
  cluster.state = phase === 'waiting' ? 'waiting' : 'running'
  cluster.note = `${phaseNotes[phase] ?? ''}${phase === 'waiting' ? `; see quorate show ${id}` : ''}`
  cluster.blockedSinceMs = phase in phaseNotes ? Date.now() : undefined
}

const phaseNotes: Readonly<Partial<Record<RunPhase, string>>> = {
  queued: 'waiting for the cluster lock',
  waiting: 'waiting for a decision',
  paused: 'paused',
  rollingBack: 'rolling back',
}

function show(session: RunSession, all: readonly Cluster[]): void {
  session.stopped(session.paused && !all.some(isRunning))
  session.show(viewOf(all))
}

function viewOf(all: readonly Cluster[]): RunView {
  return {
    phase: 'running',
    steps: all.map(({ cluster, run: id, state, startedMs, endedMs, blockedSinceMs, note }) => ({
      step: cluster,
      summary: cluster,
      status: state === 'waiting' || state === 'checking' ? 'running' : state,
      depth: 0,
      ...defined({ startedMs, endedMs }),
      ...((state === 'running' || state === 'waiting') && defined({ blockedSinceMs })),
      ...(state === 'pending' || state === 'done' ? {} : { note: note === '' ? id : `${id}: ${note}` }),
    })),
  }
}

function ending(session: RunSession, fleet: FleetLoaded, all: readonly Cluster[]): RunResult {
  const done = all.filter(({ state }) => state === 'done').length
  if (done < all.length) throw unfinished(session, fleet, all)
  const clusters = all.map(({ state: _state, note: _note, blockedSinceMs: _since, ...output }) => output)
  return session.result(fleet.runbook, { clusters }, { done, skipped: 0, notNeeded: 0, failed: 0 })
}

function unfinished(session: RunSession, { runbook }: FleetLoaded, all: readonly Cluster[]): Error {
  const named = (wanted: FleetState): readonly string[] =>
    all.filter(({ state }) => state === wanted).map(({ cluster }) => cluster)
  const failed = all.filter(({ state }) => state === 'failed')
  const [done, left] = [named('done'), named('pending')]
  const outcome = present([
    failed.length === 0 && 'Cancelled.',
    ...failed.map(({ cluster, run: id, note }) => `${cluster} failed (run ${id}): ${note}`),
    done.length === 0 ? 'No cluster was completed.' : `Succeeded: ${done.join(', ')}.`,
    left.length > 0 &&
      `Not started: ${left.join(', ')}. To run on these clusters: quorate fleet ${runbook} --clusters ${left.join(',')}`,
  ]).join('\n')
  session.ended(failed.length === 0 ? 'cancelled' : 'failed', outcome)
  if (failed.length > 0) return failure('RunFailed', outcome, { step: failed[0]?.cluster ?? '', done })
  return cancelled(outcome)
}
