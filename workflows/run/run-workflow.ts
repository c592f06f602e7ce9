import { ActivityFailure } from '@temporalio/common'
import {
  allHandlersFinished,
  CancellationScope,
  condition,
  makeContinueAsNewFunc,
  proxyActivities,
  upsertMemo,
  workflowInfo,
} from '@temporalio/workflow'
import { defined, type Json, mapIn } from '../../dsl/util/json.ts'
import type { Availability } from '../../views/availability.ts'
import { render } from '../../dsl/expression/expression.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import { leftDownText } from '../../views/run/headline.ts'
import { requireSameCluster } from './as-planned.ts'
import { type Monitor, startMonitor, withSteps } from './monitor.ts'
import type { LoadedRun, LoadRequest, RunResult, StartRefusal } from '../contract/run-api.ts'
import type { ChangesAtStart, EarlierApprovals } from '../contract/scheduled-run.ts'
import { untilDue } from './scheduled-start.ts'
import type { StartTime } from '../../dsl/program/start-time.ts'
import { announceWaits, withEndAnnounced } from './announce.ts'
import { openChatRefusals } from './chat-refusals.ts'
import { cancelled, failure } from './end-failure.ts'
import { memoOf, overrideOf, type SplitInput, takeOptions } from './run-memo.ts'
import { canBeHandedOver } from './history.ts'
import { initialValues } from '../interpreter/initial-values.ts'
import { interpret } from '../interpreter/interpreter.ts'
import type { CarriedJournal } from '../decisions/journal.ts'
import { phaseWords } from '../decisions/offers.ts'
import { keepEvidence } from './keep-evidence.ts'
import { leaseTargetsOf } from './marks.ts'
import { fewNames } from '../interpreter/loop-limits.ts'
import { nothingYet } from '../interpreter/memory.ts'
import type { OverrideRequest, FinishedRemedy, RunState, StepStatus } from '../contract/ports.ts'
import { describeEnd, type RunEnd } from '../interpreter/run-end.ts'
import { holdLock, type Release } from './run-lock.ts'
import { overridesText } from '../interpreter/override.ts'
import type { Recovery } from '../../views/recovery.ts'
import { packed, unpacked } from './packed.ts'
import { untilConfirmed } from './request.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { openSession } from './open-session.ts'
import type { RunSession } from './run-session.ts'
import { type HandOver, TemporalPorts } from './temporal-ports.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { nextLines, outputsMarkdown } from './markdown-lines.ts'
import type { DownMember } from '../../dsl/inventory/down-members.ts'

/** The data that one execution of a run passes to the next. */
export interface Carried {
  readonly loaded: LoadedRun
  readonly cluster?: string
  readonly startedMs: number
  readonly state: RunState
  /** The questions and decisions so far. */
  readonly journal?: CarriedJournal
  /** The availability so far, if it is measured. */
  readonly measured?: Availability
  readonly down?: readonly DownMember[]
  readonly remedies?: readonly FinishedRemedy[]
  /** Set if a scheduled run has not started, because it must ask again. It holds no lock. */
  readonly changed?: ChangesAtStart
  readonly earlier?: EarlierApprovals
}

type LoadActivities = { readonly 'quorate.load': (request: LoadRequest) => Promise<LoadedRun> }

const { 'quorate.load': load } = proxyActivities<LoadActivities>({
  summary: 'read the runbook and check the input',
  startToCloseTimeout: '30s',
  retry: { initialInterval: '500ms', maximumInterval: '10s', nonRetryableErrorTypes: ['InputError'] },
})

type RecoveryActivities = { readonly 'quorate.recovery': (key: string) => Promise<Recovery | null> }

const { 'quorate.recovery': readRecovery } = proxyActivities<RecoveryActivities>({
  summary: 'read recovery statistics from the audit log',
  startToCloseTimeout: '30s',
  retry: { maximumAttempts: 2 },
})

/**
 * Runs the runbook named by the workflow type. `input` is a JSON object with the runbook's inputs. `carried` comes from
 * a previous execution of the same run, and is ignored if a client sends it.
 */
export async function runWorkflow(input?: Json, carried?: Carried | Uint8Array): Promise<RunResult> {
  const before =
    workflowInfo().continuedFromExecutionRunId === undefined ? undefined : carried && unpacked(carried)
  const session = openSession(before?.startedMs, before?.journal)
  return CancellationScope.nonCancellable(() => withEndAnnounced(session, () => run(session, input, before)))
}

async function run(
  session: RunSession,
  input: Json | undefined,
  before: Carried | undefined,
): Promise<RunResult> {
  const given = takeOptions(input)
  const override = overrideOf()
  const first = before ?? (await firstCarried(session, given))
  session.load(first.loaded, first.cluster)
  session.members.restore(first.down)
  session.remedies = first.remedies ?? []
  session.earlier = first.earlier
  session.givenInputs = Object.keys(mapIn(given.inputs))
  void keepEvidence(session)
  const { announces, plan, recovers, lock, refusal } = first.loaded
  if (lock !== undefined) upsertMemo({ lock: lockLabel(lock) })
  if (plan !== undefined) upsertMemo({ plan })
  if (announces !== undefined) {
    void announceWaits(session, announces)
    openChatRefusals(session)
  }
  if (refusal !== undefined) throw ending(session, refusedAtStart(refusal))
  const admitted = first.loaded.isRequest ? await confirmed(session, first) : first
  const { scheduled } = admitted.loaded
  if (scheduled && (before === undefined || before.changed))
    return startLater(session, admitted, scheduled, input)
  const release = await locksOf(session, admitted, before !== undefined)
  const carried = { ...admitted, loaded: session.loaded ?? admitted.loaded }
  if (before === undefined) await asPlanned(session, release)
  const monitor = startMonitor(session, carried.loaded, carried.measured)
  const end = await interpreted(session, carried, override, handOverOf(session, carried, input, monitor))
  const measured = monitor && (await monitor.end())
  if (measured) session.measured({ availability: withSteps(measured, session.allSteps()) })
  await release(phaseWords(end.kind))
  if (recovers) await noteRecovery(session)
  await condition(() => allHandlersFinished() && session.settled)
  return result(session, carried, end)
}

/**
 * Continues as new once a scheduled run has been checked at its time, because a worker compares the steps of one
 * execution with one program. The run counts as started from then on.
 */
async function startLater(
  session: RunSession,
  { changed, ...carried }: Carried,
  scheduled: StartTime,
  input: Json | undefined,
): Promise<never> {
  if (memoOf().under !== undefined)
    throw failure('InputError', 'A remedy cannot start later. Remove "at" or "under". Nothing was changed.')
  if (!changed) await requireSameCluster(session.identity)
  const waiting = { session, loaded: carried.loaded, scheduled, asks: carried.state.asks ?? 0, changed }
  const { loaded, asks, ...due } = await untilDue(waiting, () => locksOf(session, carried, false))
  const next: Carried = {
    ...carried,
    loaded,
    state: { ...carried.state, asks },
    journal: session.journal.carried(),
    ...('changed' in due ? due : { startedMs: Date.now(), earlier: { given: due.approvals, used: [] } }),
  }
  return continued(next.startedMs, input, packed(next))
}

function continued(startedMs: number, ...args: Parameters<typeof runWorkflow>): Promise<never> {
  const memo = { ...workflowInfo().memo, startedMs }
  return makeContinueAsNewFunc<typeof runWorkflow>({ workflowTaskTimeout, memo })(...args)
}

async function confirmed(session: RunSession, request: Carried): Promise<Carried> {
  const loaded = await untilConfirmed(session, request.loaded)
  session.load(loaded, request.cluster)
  return { ...request, loaded, state: { ...request.state, asks: 1 } }
}

const refusedAtStart = ({ step, summary, why, code }: StartRefusal): Exclude<RunEnd, { kind: 'done' }> => ({
  kind: 'failed',
  failure: { kind: 'refused', code: code ?? 'invalid-input', step, summary, message: why },
  tally: { done: [], unsure: [], undone: [] },
})

/**
 * Reads the recovery statistics from the audit log, so that the run and its report show the same figures. The run still
 * finishes if they are unavailable.
 */
async function noteRecovery(session: RunSession): Promise<void> {
  try {
    const recovery = await readRecovery(session.identity.key)
    if (recovery) session.measured({ recovery })
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
  }
}

async function firstCarried(session: RunSession, given: SplitInput): Promise<Carried> {
  const { by, reason, via, override, plan, proof, hash, at } = memoOf()
  const { id, key, runbook } = session.identity
  const loaded = await load({
    runbook,
    ...given,
    ...(override !== undefined && { overrides: [override].flat() }),
    ...(plan?.lock !== undefined && { plan }),
    run: { id, key },
    ...defined({ by, reason, via, proof, at }),
  })
  if (loaded.program.format !== 1) {
    throw failure(
      'InternalError',
      `This worker cannot run programs of format ${String(loaded.program.format)}.`,
    )
  }
  if (hash !== undefined && hash !== ((memoOf().fleet && loaded.runbookHash) || loaded.hash))
    throw failure(
      'InputError',
      `Runbook "${runbook}" has changed since this run was requested: its hash is ${loaded.hash.slice(0, 12)}, expected ${hash.slice(0, 12)}. Nothing was changed.`,
    )
  const planned = plan?.inventoryDigest
  if (planned !== undefined && planned !== loaded.inventoryDigest)
    throw failure(
      'InputError',
      'The inventory has changed since the plan was created, so the run would select different hosts or read different values. Nothing was changed. Create a new plan (`quorate plan`) and review the differences.',
    )
  const cluster = clusterOf(loaded)
  return { loaded, ...defined({ cluster }), startedMs: session.startedMs, state: nothingYet }
}

function clusterOf({ program, inputs }: LoadedRun): string | undefined {
  if (!program.cluster) return undefined
  const name = render(program.cluster, { inputs, vars: {}, steps: {} })
  if (typeof name === 'string' && name !== '') return name
  throw failure(
    'InputError',
    `The runbook's "cluster" must be a cluster name, not ${JSON.stringify(name)}. Nothing was changed.`,
  )
}

async function locksOf(session: RunSession, carried: Carried, isContinued: boolean): Promise<Release> {
  const { cluster, loaded } = carried
  const lock = cluster === undefined || loaded.program.effect === 'read' ? loaded.lock : { cluster }
  if (lock === undefined || loaded.isFence) return async () => undefined
  return holdLock({ session, lock, continued: isContinued, marking: leaseTargetsOf(loaded, cluster) })
}

async function asPlanned(session: RunSession, release: Release): Promise<void> {
  try {
    await requireSameCluster(session.identity)
  } catch (error) {
    await release('refused')
    throw error
  }
}

async function interpreted(
  session: RunSession,
  { loaded, startedMs, state }: Carried,
  override: OverrideRequest | undefined,
  handOver: HandOver,
): Promise<RunEnd> {
  const initial = initialValues(loaded, session.identity, new Date(startedMs).toISOString())
  return interpret(loaded.program, initial, new TemporalPorts(session, loaded, handOver), state, override)
}

function handOverOf(
  session: RunSession,
  carried: Carried,
  input: Json | undefined,
  monitor: Monitor | undefined,
): HandOver {
  const handedOver = (state: RunState, loaded = carried.loaded, measured?: Availability) =>
    packed({
      ...carried,
      loaded,
      state,
      ...(measured && { measured }),
      ...((carried.down ?? session.members.declared.length > 0) && { down: session.members.declared }),
      ...(session.remedies.length > 0 && { remedies: session.remedies }),
      // Those who approved before the start have not seen a corrected runbook.
      ...(session.earlier && {
        earlier: loaded === carried.loaded ? session.earlier : { given: [], used: [] },
      }),
      journal: session.journal.carried(),
    })
  return {
    canContinueAsNew: (state, loaded) => canBeHandedOver(input, handedOver(state, loaded)),
    // Returns if an update or cancellation arrives while the probe stops, because the new execution would not see it.
    async continueAsNew(state, loaded) {
      if (!monitor) return continued(carried.startedMs, input, handedOver(state, loaded))
      const measured = await monitor.end()
      const asked = session.paused || session.cancelRequested || !allHandlersFinished() || !session.settled
      if (asked) return monitor.again(measured)
      await continued(carried.startedMs, input, handedOver(state, loaded, measured))
    },
  }
}

function result(session: RunSession, { loaded, cluster }: Carried, end: RunEnd): RunResult {
  if (end.kind !== 'done') throw ending(session, end)
  session.showOutputs([
    ...outputsMarkdown(end.outputs, session.figures.recovery),
    ...(loaded.ui && cluster ? nextLines(end.outputs, cluster, loaded.ui, Date.now().toString(36)) : []),
  ])
  const { overrides, warnings } = session.status().view
  const down = session.members.leftDown
  const steps = session.allSteps()
  const count = (status: StepStatus): number => steps.filter((step) => step.status === status).length
  return {
    ...session.result(loaded.program.name, end.outputs, {
      done: count('done'),
      skipped: count('skipped'),
      notNeeded: count('notNeeded'),
      failed: count('failed'),
    }),
    ...session.figures,
    ...defined({ overrides, warnings, skipped: end.skipped }),
    ...(down.length > 0 && { down }),
  }
}

function ending(session: RunSession, end: Exclude<RunEnd, { kind: 'done' }>): Error {
  const { overrides = [], warnings = [] } = session.status().view
  const canceller =
    end.kind === 'cancelled' && session.canceller ? ` Cancelled by ${identityText(session.canceller)}.` : ''
  const cause = `${[describeEnd(end), ...warnings].join(' ')}${overridesText(overrides)}${canceller}`
  const down = session.members.leftDown
  const left = down.length > 0 ? { down, cause } : undefined
  const outcome = left ? `${leftDownText(down)} ${cause}` : cause
  session.ended(end.kind, cause)
  if (end.kind === 'cancelled') return cancelled(outcome, left)
  const { availability } = session.figures
  return failure(endTypes[end.kind], outcome, {
    ...left,
    step: end.failure.step,
    ...(end.failure.code && { code: end.failure.code }),
    done: fewNames(end.tally.done),
    unsure: fewNames(end.tally.unsure),
    undone: fewNames(end.tally.undone),
    ...(availability ? { availability } : {}),
    ...(overrides.length === 0 ? {} : { overrides }),
  })
}

const endTypes = { failed: 'RunFailed', aborted: 'RunAborted', rolledBack: 'RunRolledBack' } as const
