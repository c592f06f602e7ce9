import { pinnedVersion } from '../../dsl/program/pinned-version.ts'
import { ActivityFailure } from '@temporalio/common'
import {
  ActivityCancellationType,
  allHandlersFinished,
  condition,
  scheduleActivity,
  sleep,
} from '@temporalio/workflow'
import type { Person } from '../../dsl/policy/person.ts'
import { commandsIn } from '../../dsl/program/named-command.ts'
import { allActionsOf } from '../../dsl/program/hooks.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { FoundOpening, OpeningRequest } from '../../dsl/expression/waited-time.ts'
import { actionErrorTypes, lastSight, stepFailure } from './activity-failure.ts'
import { RunCancelled, refused, WindowChanged } from '../interpreter/failure.ts'
import { historyIsFull, historyIsLong } from './history.ts'
import { interruptible } from './interruptible.ts'
import { notify, rowText } from './announce.ts'
import type {
  ActionCall,
  ActionRequest,
  Boundary,
  Decision,
  Notice,
  Ports,
  Reload,
  FinishedRemedy,
  RunIdentity,
  RunState,
  RunView,
  NoticeResult,
  StepView,
  Waiting,
} from '../contract/ports.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import { runObservation } from './observe-activity.ts'
import { pacer } from './pace.ts'
import { policyPorts } from './policy-ports.ts'
import { runCommandCheck, runPreflight } from './preflight-activity.ts'
import { runAssessment, runStanding, waitsAtStart, watchWindow } from './process-activities.ts'
import { recordReload } from './reload-activities.ts'
import { memoOf } from './run-memo.ts'
import type { RunSession } from './run-session.ts'
import { Turns } from './turns.ts'
import type { Values } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'
import { hasChange } from '../contract/old-histories.ts'

/** Passes a run's state to its next execution. */
export interface HandOver {
  /** True if the state is small enough for a new execution. */
  readonly canContinueAsNew: (state: RunState, loaded?: LoadedRun) => boolean
  /** Continues the run as new. Normally throws, and returns only if this execution has something to handle first. */
  readonly continueAsNew: (state: RunState, loaded?: LoadedRun) => Promise<void>
}

/** The ports for a run inside a Temporal workflow. */
export class TemporalPorts implements Ports {
  readonly preflight: Ports['preflight']
  readonly inTurn: Ports['inTurn']
  readonly breathe: Ports['breathe']
  readonly unlimited: Ports['unlimited']
  readonly policy: Ports['policy']
  readonly watch: Ports['watch']
  readonly process: Ports['process']
  readonly #session: RunSession
  readonly #loaded: LoadedRun
  readonly #handOver: HandOver
  readonly idleActions: LoadedRun['idleActions']
  /**
   * The number of calls in this execution. To avoid an infinite loop, the run makes at least one call before it
   * continues as new.
   */
  #calls = 0
  /**
   * True if the state is too large for a new execution. The run then stays in the current execution until the history
   * is full.
   */
  #stays = false

  constructor(session: RunSession, loaded: LoadedRun, handOver: HandOver) {
    this.#session = session
    this.#loaded = loaded
    this.#handOver = handOver
    this.idleActions = loaded.idleActions
    const startedAt = new Date(session.startedMs).toISOString()
    if (loaded.preflight)
      this.preflight = (ended) =>
        interruptible(session, () => runPreflight(loaded, { run: session.identity, startedAt, ended }))
    if (loaded.inTurns) this.inTurn = new Turns().after
    const policy = policyPorts(session, loaded)
    this.policy = policy && {
      ...policy,
      approveInAdvance: (step, approval) => this.#counted(() => policy.approveInAdvance(step, approval)),
    }
    this.watch = loaded.watch && {
      run: session.identity.id,
      spec: loaded.watch,
      observe: (request, summary, ignoresCancel) => {
        const observe = () =>
          runObservation({ ...request, run: session.identity }, summary, loaded.heartbeatTimeoutMs)
        return this.#counted(() => (ignoresCancel ? observe() : interruptible(session, observe)))
      },
      show: (down) => session.members.showStopped(down),
    }
    this.process = (loaded.hasWindows ?? loaded.program.hooks) && {
      hasWindows: loaded.hasWindows === true,
      waitsAtStart: waitsAtStart(),
      reason: memoOf().reason ?? '',
      assess: (call) =>
        this.#counted(() =>
          runAssessment({ action: call.action, request: this.#requestOf(call) }, loaded.heartbeatTimeoutMs),
        ),
      observe: (request) =>
        this.#counted(() => runStanding({ ...request, run: session.identity }, loaded.heartbeatTimeoutMs)),
      lastSeen: () => session.members.sight?.members,
    }
    const pace = loaded.longLoops && pacer()
    this.breathe = () => {
      const pause = pace?.()
      return pause && this.#inTurn(() => pause)
    }
    this.unlimited = loaded.longLoops ? undefined : true
  }

  withdrewAtSkippable(): boolean {
    return !hasChange('rollbacks-offer-to-skip')
  }

  checkCommands(message: string): Promise<string> | undefined {
    const run = this.#session.identity
    if (commandsIn(message, run.cluster).length === 0 || !hasChange('named-commands-are-checked'))
      return undefined
    return this.#counted(() => runCommandCheck({ run, message }))
  }

  reach(path: string, values: () => Values): void {
    this.#session.scopes.reach(path, values)
  }

  call(call: ActionCall): Promise<Json> {
    return this.#counted(() => this.#call(call))
  }

  #inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    return this.inTurn?.(work) ?? work()
  }

  async #counted<Value>(work: () => Promise<Value>): Promise<Value> {
    const session = this.#session
    this.#calls++
    session.inProgress.all++
    try {
      return await this.#inTurn(session.lentTo ? () => this.#untilReturned().then(work) : work)
    } finally {
      session.inProgress.all--
    }
  }

  #untilReturned(): Promise<void> {
    return condition(() => this.#session.lentTo === undefined)
  }

  remedies(): readonly FinishedRemedy[] {
    return this.#session.remedies
  }

  #requestOf(call: ActionCall): ActionRequest {
    const pinned = pinnedVersion({ ...this.#loaded, requestedHash: memoOf().hash }, call.action)
    return { ...activityRequest(this.#session.identity, call, this.#loaded), ...(pinned && { pinned }) }
  }

  async #call(call: ActionCall): Promise<Json> {
    const isRead = allActionsOf(this.#loaded.program)[call.action]?.effect === 'read'
    const schedule = (): Promise<Json> =>
      scheduleActivity(call.action, [this.#requestOf(call)], this.#activity(call, isRead))
    const tracked = this.#session.members.track(call)
    try {
      const output = await (isRead && call.ignoresCancel !== true
        ? interruptible(this.#session, schedule)
        : schedule())
      tracked.done(output)
      return output
    } catch (error) {
      if (!(error instanceof ActivityFailure)) throw error
      const failure = stepFailure(error, isRead)
      tracked.failed(failure, lastSight(error))
      throw failure.code === 'cancelled' && this.#session.cancelRequested ? new RunCancelled() : failure
    }
  }

  /** Notifications are sent even if the run is cancelled. */
  tell(notice: Notice): Promise<NoticeResult> {
    return this.#counted(() => this.#tell(notice))
  }

  async #tell({ step, summary, text, to }: Notice): Promise<NoticeResult> {
    try {
      return await notify({ run: this.#session.identity, step, text, ...(to && { to }) }, summary)
    } catch (error) {
      if (!(error instanceof ActivityFailure)) throw error
      return { told: [], failed: [{ channel: 'anybody', reason: stepFailure(error, true).message }] }
    }
  }

  async sleep(ms: number, summary: string, ignoresCancel = false): Promise<void> {
    const timer = (): Promise<void> => sleep(Math.max(1, Math.round(ms)), { summary })
    const long = ms >= longWaitMs ? 1 : 0
    this.#session.inProgress.sleeping += long
    try {
      await this.#counted(() => (ignoresCancel ? timer() : interruptible(this.#session, timer)))
    } finally {
      this.#session.inProgress.sleeping -= long
    }
  }

  /** Runs as an activity because time zone rules ship with Node, and a replay may use a different Node version. */
  findOpening(request: OpeningRequest, summary: string, ignoresCancel: boolean): Promise<FoundOpening> {
    const find = (): Promise<FoundOpening> =>
      scheduleActivity('quorate.opening', [request], {
        summary: rowText(`${summary}: look up the time`),
        startToCloseTimeout: '30s',
        retry: { maximumInterval: '10s' },
      })
    return this.#counted(() => (ignoresCancel ? find() : interruptible(this.#session, find)))
  }

  now(): number {
    return Date.now()
  }

  decide(waiting: Waiting, state: () => RunState): Promise<Decision | undefined> {
    this.#session.state = state
    return this.#inTurn(() => this.#decide(waiting))
  }

  reload(reload: Reload, author: Person, state: () => RunState): Promise<string> {
    return this.#inTurn(() => this.#reload(reload, author, { ...state(), ...reload.state }))
  }

  async #reload(reload: Reload, { by, signer }: Person, state: RunState): Promise<string> {
    const session = this.#session
    const [loaded, { difference }] = [session.corrected.get(reload), reload]
    if (loaded === undefined) throw new Error('A reload did not come from this run.')
    if (!this.#handOver.canContinueAsNew(state, loaded))
      return 'Its results exceed the 2 MiB that Temporal can hand over.'
    const why = await recordReload({
      run: session.identity,
      ask: state.asks ?? 0,
      by,
      signer,
      loaded,
      difference,
    })
    if (why !== undefined) return why
    for (;;) {
      await this.#whilePaused()
      await condition(() => allHandlersFinished() && session.settled)
      if (session.cancelRequested) throw new RunCancelled()
      if (!session.paused) await this.#handOver.continueAsNew(state, loaded)
    }
  }

  async #decide({ approval, failure, ask = 0 }: Waiting): Promise<Decision | undefined> {
    const session = this.#session
    const { remedies } = session
    const hosts = approval?.window?.hosts
    const window = hosts && watchWindow({ run: session.identity, hosts }, this.#loaded.heartbeatTimeoutMs)
    const over = (): boolean =>
      session.decided || session.cancelRequested || session.remedies !== remedies || window?.isOver === true
    if (approval?.expiresMs === undefined) await condition(over)
    else {
      const leftMs = Math.max(1, Math.round(approval.expiresMs - Date.now()))
      await condition(over, leftMs, { summary: shortened(`${failure.summary}: expires`, 200) })
    }
    window?.stop()
    if (session.lentTo) await this.#untilReturned()
    const decision = session.takeDecision()
    if (decision) return decision
    if (session.remedies !== remedies && !session.cancelRequested) return undefined
    if (session.cancelRequested || !approval) throw new RunCancelled()
    if (!window) throw session.expired(approval)
    const changed = new WindowChanged()
    session.note({ kind: 'expired', ask, message: changed.message })
    throw changed
  }

  decideEarly(isWithdrawn: () => boolean): Promise<Decision | undefined> {
    const session = this.#session
    return this.#inTurn(async () => {
      const { remedies } = session
      await condition(
        () => session.decided || session.cancelRequested || isWithdrawn() || session.remedies !== remedies,
      )
      if (session.lentTo) await this.#untilReturned()
      if (!session.decided && !session.cancelRequested) session.withdrawn()
      return session.takeDecision()
    })
  }

  mustContinueAsNew(): boolean {
    return this.#calls > 0 && !this.#stays && historyIsLong(this.#loaded.taskTimeoutMs)
  }

  boundary(state: () => RunState, before: Boundary, beside = false): Promise<void> {
    return this.#inTurn(() => this.#boundary(state, before, beside))
  }

  async #boundary(state: () => RunState, before: Boundary, beside: boolean): Promise<void> {
    const session = this.#session
    session.state = state
    if (before === 'ending') return
    for (;;) {
      await this.#whilePaused()
      if (session.cancelRequested && before === 'always') return
      if (session.cancelRequested) throw new RunCancelled()
      const reached = this.mustContinueAsNew() ? state() : undefined
      this.#stays ||= reached !== undefined && !this.#handOver.canContinueAsNew(reached)
      if (this.#stays && before === 'step' && historyIsFull() && !state().rollback)
        throw refused('too-large', noRoom)
      if (beside || reached === undefined || this.#stays) return
      await condition(() => allHandlersFinished() && session.settled)
      if (!session.paused && !session.cancelRequested) await this.#handOver.continueAsNew(reached)
    }
  }

  report(view: RunView, allSteps: () => readonly StepView[]): void {
    this.#session.show(view, allSteps)
  }

  async #whilePaused(): Promise<void> {
    const session = this.#session
    if (!session.paused || session.cancelRequested) return
    // Show the run as paused only once no other branch is running a step.
    if (session.inProgress.all > 0)
      await condition(() => session.inProgress.all === 0 || !session.paused || session.cancelRequested)
    if (!session.paused || session.cancelRequested) return
    session.stopped(true)
    await condition(() => !session.paused || session.cancelRequested)
    if (session.lentTo) await this.#untilReturned()
    session.stopped(false)
  }

  #activity(call: ActionCall, isRead: boolean): Parameters<typeof scheduleActivity>[2] {
    return {
      summary: call.summary,
      startToCloseTimeout: (call.gate?.timeoutMs ?? 0) + call.timeoutMs + auditWaitMs + graceMs,
      heartbeatTimeout: this.#loaded.heartbeatTimeoutMs,
      cancellationType: isRead
        ? ActivityCancellationType.TRY_CANCEL
        : ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
      retry: workerDied,
    }
  }
}

/** Builds the input for an action's activity. */
export function activityRequest(
  run: RunIdentity,
  call: ActionCall,
  { strictScripts }: Pick<LoadedRun, 'strictScripts'> = { strictScripts: true },
): ActionRequest {
  const { action: _action, ...request } = call
  return { run, ...request, ...(strictScripts && { strictScripts }) }
}

/** A run counts as idle during a wait of this length. */
const longWaitMs = 5 * 60_000

const noRoom =
  'The results of this run exceed the 2 MiB that Temporal accepts for a new execution, and the history of the current execution is nearly full. The remaining space is reserved for a rollback. Either roll back, or abort and start a new run for the remaining work. To store fewer results, omit "id" from steps whose output is not needed.'

/**
 * Added to the server's activity timeout. That timeout only detects dead workers. The worker enforces the action's
 * timeout.
 */
export const graceMs = 15_000

/** Temporal retries an activity only if its worker died. Failed actions are retried by the interpreter. */
const workerDied = {
  initialInterval: 200,
  backoffCoefficient: 2,
  maximumInterval: 10_000,
  maximumAttempts: 30,
  nonRetryableErrorTypes: [...actionErrorTypes, 'Error', 'TypeError'],
}
