import { Context } from '@temporalio/activity'
import { ApplicationFailure } from '@temporalio/common'
import type { Progress } from '../../activities/engine/action/action.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { takeClusterSnapshot } from '../../activities/engine/execute/cluster-status.ts'
import { type Attempt, awaitAdmission, executeAction } from '../../activities/engine/execute/execute.ts'
import { InputError, refusalFields } from '../../activities/common/failure.ts'
import { observeMembers } from '../../activities/engine/execute/observe-members.ts'
import { observeStanding } from '../../activities/engine/execute/standing.ts'
import type {
  AssessRequest,
  StandingRequest,
  WindowRequest,
} from '../../workflows/contract/change-process.ts'
import { awaitWindow, findClosure } from './change-process.ts'
import { monitorCluster } from './monitor.ts'
import type { Availability } from '../../views/availability.ts'
import { previewAction } from '../../activities/engine/execute/preview.ts'
import { withRedaction, withoutSecrets } from '../../activities/common/redact/leaving.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { Recovery } from '../../views/recovery.ts'
import { findOpening, type OpeningRequest } from '../../dsl/expression/waited-time.ts'
import type { IncidentLoadRequest } from '../../workflows/contract/incident.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import { awaitReturn, borrow, checkBorrower } from '../locks/loans.ts'
import type {
  BorrowRequest,
  HostLocksRequest,
  LoanRequest,
  MarksRequest,
} from '../../workflows/contract/lock.ts'
import type {
  DecisionCheck,
  EvidenceRequest,
  FleetLoadRequest,
  HolderRequest,
  LoadRequest,
  ReloadAdoption,
  ReloadRequest,
  RunStatus,
} from '../../workflows/contract/run-api.ts'
import type {
  ActionRequest,
  CommandsRequest,
  ElsewhereRequest,
  MembersRequest,
  MonitorRequest,
  NoticeResult,
} from '../../workflows/contract/ports.ts'
import type { PreflightRequest } from '../../workflows/contract/preflight.ts'
import { checkDecision } from '../admission/decisions.ts'
import { recheckRun } from '../admission/recheck.ts'
import type { RecheckRequest } from '../../workflows/contract/scheduled-run.ts'
import { currentExecution } from '../admission/execution.ts'
import { beginFleet, beginRun } from '../start/begin-run.ts'
import type { ClusterRequest, DurationsRequest, PreviewRequest } from '../../workflows/contract/plan.ts'
import { readPastDurations } from '../start/durations.ts'
import { observingContext, runExternalActivity } from './elsewhere.ts'
import { actionOrRefusal } from './outdated.ts'
import { attemptNumber } from './hand-back.ts'
import { isShutdown, withExplainedReason } from './interruption.ts'
import { beginIncident, readRemedyFacts } from '../alerts/incidents.ts'
import { type AroundStep, withHooks } from './step-hooks.ts'
import { findLockHolder, findWaitingRun, whyUnlocked } from '../locks/holder.ts'
import { readHostLocks, readLockedHosts } from '../locks/host-locks.ts'
import type { LockLeases } from '../locks/marks.ts'
import { notifyChannels } from '../notifications/notify.ts'
import { actionNamed, checkCommands, planningFor } from '../start/try-plan.ts'
import { preflight } from '../start/preflight.ts'
import { adoptReload } from '../reload/adopt.ts'
import { findEdits, prepareReload } from '../reload/prepare.ts'
import { unpacked } from '../../workflows/run/packed.ts'
import { recordEvidence } from '../record/put-on-record.ts'
import type { WorkerParts } from '../parts.ts'
import { outlastOutage } from '../../activities/engine/execute/outage.ts'
import { cached } from '../../dsl/util/cached.ts'
import { mapValues, recordOf } from '../../dsl/util/json.ts'
import { outageIn } from '../../dsl/util/outage.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { withResponseTimeout } from '../monitoring/answer-within.ts'
import { auditWaitOfActivity, retriedDuringOutage } from './audit-wait.ts'
import { type ScheduleCheck, whyNeverRuns } from '../start/check-schedule.ts'

export interface ActivityOptions extends WorkerParts {
  /** Takes over the continuous backup of a cluster. */
  readonly storeChanges: (cluster: string) => Promise<void>
  readonly marks: Pick<LockLeases, 'serve' | 'whyNotAlone'>
  /** Reads the statistics of a recovery from the audit log. */
  readonly recovery: (key: string) => Promise<Recovery | undefined>
  readonly hooks?: readonly AroundStep[]
}

/** Returns all of a worker's activities. Each call works with the custom actions as they are when it starts. */
export function createActivities(options: ActivityOptions): object {
  const activitiesWith = cached((catalogue: WorkerParts['catalogue']) =>
    activitiesOf({ ...options, catalogue }),
  )
  const current = () => activitiesWith(options.readCatalogue())
  return mapValues(current(), (_, name) => (input: never) => current()[name]?.(input))
}

const activitiesOf = (options: ActivityOptions): Readonly<Record<string, (input: never) => unknown>> => ({
  ...openActivities(options),
  ...gatedActivities(options),
  // Temporal calls this for any other name. Each action is an activity of the same name.
  default: (request: ActionRequest) => performStep(Context.current().info.activityType, request, options),
})

/** Returns the engine's activities that need no admission by the gate. None of them contacts a host. */
function openActivities(options: ActivityOptions) {
  const { authority, client, gate } = options
  const tellEverybody = async (request: NotifyRequest) =>
    notify({ ...request, to: await options.channels().then(Object.keys, () => []) }, options)
  return {
    'quorate.decision': (check: DecisionCheck) =>
      withRedaction(async () => {
        const verdict = await checkDecision(authority, check, tellEverybody)
        const { run, actions, runbookHash: hash = run.hash } = check
        return actions && verdict.why === undefined
          ? { ...verdict, edits: await findEdits({ ...run, hash }, actions, options) }
          : verdict
      }),
    'quorate.ticket': (request: ElsewhereRequest) => withRedaction(() => gate.useTicket(request)),
    // The program is not redacted, because that would invalidate its hash. Programs with secrets are rejected instead.
    'quorate.load': (request: LoadRequest) => asInputFailure(() => beginRun(request, options)),
    'quorate.fleet': (request: FleetLoadRequest) => asInputFailure(() => beginFleet(request, options)),
    'quorate.incident': (request: IncidentLoadRequest) =>
      asInputFailure(() => beginIncident(request, options)),
    'quorate.cure': (runbook: string) => asInputFailure(() => readRemedyFacts(runbook, options)),
    'quorate.notify': (request: NotifyRequest) => withRedaction(() => notify(request, options)),
    'quorate.schedule': (check: ScheduleCheck) => withRedaction(() => whyNeverRuns(check, options)),
    'quorate.opening': async (request: OpeningRequest) => findOpening(request),
    'quorate.holder': (request: HolderRequest) =>
      withRedaction(() => findLockHolder(client, request, heartbeats())),
    'quorate.hostLocks': (request: HostLocksRequest) => withRedaction(() => readHostLocks(client, request)),
    'quorate.durations': ({ runbook }: DurationsRequest) =>
      withRedaction(() => readPastDurations(client, runbook)),
  }
}

/** Returns the engine's activities that contact a host or use a run's events in the audit log. */
function gatedActivities(options: ActivityOptions) {
  const { catalogue, environment, gate, marks } = options
  const monitor = gated(
    ({ cluster, probe, run }: MonitorRequest) => gate.clusters([cluster], probe ? run.key : undefined),
    (request) => beside(request, environment),
  )
  return {
    'quorate.recovery': gated(
      (key: string) => gate.ownRecord(key),
      async (key) => (await options.recovery(key)) ?? null,
    ),
    'quorate.evidence': gated(
      ({ key }: EvidenceRequest) => gate.ownRecord(key),
      (request) => recordEvidence(request, environment),
    ),
    // As in `quorate.load`, the program is not redacted.
    'quorate.reload': (sent: ReloadRequest | Uint8Array) =>
      asInputFailure(async () => {
        const request = unpacked(sent)
        await gate.ownProgram(request.run, request.loaded)
        return prepareReload(request, options)
      }),
    'quorate.recheck': (request: RecheckRequest) =>
      asInputFailure(() =>
        gate.ownProgram(request.run, request.loaded).then(() => recheckRun(request, options)),
      ),
    'quorate.adopt': (request: ReloadAdoption) =>
      asInputFailure(() => gate.unconfined([], request.run.key).then(() => adoptReload(request, options))),
    'quorate.borrow': gated(
      ({ run }: BorrowRequest) => gate.unconfined([], run.key),
      (request) => asInputFailure(() => borrow(request, options)),
    ),
    'quorate.lend': gated(
      ({ run }: LoanRequest) => gate.ownRecord(run.key),
      (request) => asInputFailure(() => checkBorrower(request, options)),
    ),
    'quorate.lent': gated(
      ({ run, clusters = [] }: LoanRequest) => gate.clusters(clusters, run.key),
      (request) => withHeartbeat((signal) => awaitReturn(request, options, signal)),
    ),
    'quorate.marks': gated(
      (request: MarksRequest) =>
        gate.clusters(
          request.clusters,
          request.op === 'look' || request.op === 'await' ? undefined : request.memo.key,
        ),
      (request) => withHeartbeat((signal) => marks.serve(request, signal)),
    ),
    'quorate.changes': gated((cluster: string) => gate.continuousBackup(cluster), options.storeChanges),
    'quorate.probe': monitor,
    'quorate.watch': monitor,
    'quorate.preview': gated(
      (request: PreviewRequest) => gate.preview(request, catalogue.get(request.action)),
      (request) =>
        asInputFailure(() =>
          previewAction(actionNamed(catalogue, request.action), request, environment, cancellation()),
        ),
    ),
    'quorate.preflight': (request: PreflightRequest) => withRedaction(() => checkAhead(request, options)),
    'quorate.members': (request: MembersRequest) => withRedaction(() => observe(request, options)),
    'quorate.assess': ({ action, request }: AssessRequest) => performStep(action, request, options, true),
    'quorate.standing': (request: StandingRequest) => withRedaction(() => checkStanding(request, options)),
    'quorate.window': gated(
      ({ run }: WindowRequest) => gate.ownRecord(run.key),
      (request) => withHeartbeat((signal) => awaitWindow(request, options, signal)),
    ),
    'quorate.commands': gated(
      ({ run }: CommandsRequest) => gate.unconfined([run.cluster ?? ''], run.key),
      (request) => withHeartbeat((signal) => checkCommands(request, options, signal)),
    ),
    'quorate.cluster': gated(
      ({ cluster, carries }: ClusterRequest) => gate.clusters([cluster], carries && (carries.key ?? '')),
      (request) => asInputFailure(() => takeClusterSnapshot(environment, request, cancellation())),
    ),
  }
}

/** Creates an activity that does its work only after `check` has admitted it. Redacts its result and errors. */
function gated<Input, Output>(
  check: (input: Input) => Promise<void>,
  work: (input: Input) => Promise<Output>,
) {
  return (input: Input) => withRedaction(() => check(input).then(() => work(input)))
}

const checkAhead = (request: PreflightRequest, options: ActivityOptions) =>
  repeatedAfterOutage(auditWaitOfActivity(), (signal) =>
    options.gate.ownProgram(request.run, request).then(() => preflight(request, options, signal)),
  )

/** Observes members for an admitted run. A custom change can reach any host, so they can belong to any cluster. */
const observe = (request: MembersRequest, options: ActivityOptions) =>
  repeatedAfterOutage(request.optional ? 0 : auditWaitOfActivity(), async (signal) => {
    await options.gate.unconfined([], request.run.key)
    return observeMembers(options.environment, await observingContext(request.run, options, signal), request)
  })

/** The audit log is not awaited, because the run goes on without this observation. */
const checkStanding = (request: StandingRequest, options: ActivityOptions) =>
  repeatedAfterOutage(0, async (signal) => {
    const { cluster, key } = request.run
    await options.gate.clusters(cluster === undefined ? [] : [cluster], key)
    const { run, windowsFor: hosts } = request
    const seen = await observeStanding(await observingContext(run, options, signal), request)
    return { ...seen, whyClosed: hosts && (await findClosure({ run, hosts }, options))?.why }
  })

/** Runs checks, and repeats all of them after an outage of the audit log. */
function repeatedAfterOutage<Result>(waitMs: number, check: (signal: AbortSignal) => Promise<Result>) {
  return withHeartbeat((signal, onProgress) =>
    outlastOutage(() => check(signal), { waitMs, signal, onProgress }).catch((error: unknown) => {
      signal.throwIfAborted()
      throw outageIn(error) ? ApplicationFailure.nonRetryable(messageOf(error), 'ActionError') : error
    }),
  )
}

const cancellation = (): AbortSignal => Context.current().cancellationSignal

/** Sends a notification. Logs each undelivered one that was not sent by a step. */
async function notify(
  request: NotifyRequest,
  { channels, ui, recordUrl, say }: ActivityOptions,
): Promise<NoticeResult> {
  const result = await notifyChannels(request, channels, { ui: ui.base === '' ? undefined : ui, recordUrl })
  if (request.name !== undefined)
    for (const { channel, reason } of result.failed)
      say(
        `${channel} was not notified about ${JSON.stringify(request.run.id)} (${request.event ?? request.name}): ${reason}`,
      )
  return result
}

async function performStep(
  name: string,
  request: ActionRequest,
  options: ActivityOptions,
  isAssessment?: true,
): Promise<Json> {
  const { catalogue, environment, gate, hooks = [] } = options
  const attempt = { ...attemptOf(request, options), ...(isAssessment && { isAssessment, number: 1 }) }
  const action = await actionOrRefusal(name, catalogue, request, environment, attempt.number)
  // Admission queries Temporal and the audit log, which can be slow.
  const admitted = await withRedaction(() =>
    withHeartbeat((_signal, show) =>
      awaitAdmission(action, attempt, show, () => gate.action(action, request)),
    ),
  )
  return withHooks(isAssessment ? [] : hooks, { action, request }, () =>
    withRedaction(() => executeAction(action, request, environment, { ...attempt, ...admitted })).catch(
      rethrow,
    ),
  )
}

function attemptOf(request: ActionRequest, options: ActivityOptions): Attempt {
  const { client, marks } = options
  const context = Context.current()
  const { workflowId: run, runId } = currentExecution()
  return {
    id: `${runId}.${context.info.activityId}`,
    number: attemptNumber(context.info),
    ...(request.timeoutMs !== undefined && { timeoutMs: request.timeoutMs }),
    ...(!request.strictScripts && { lenientScripts: true }),
    ...(request.isPlanned && { isPlanned: true }),
    signal: withExplainedReason(context.cancellationSignal),
    heartbeat: (progress) => context.heartbeat(secrets.json({ progress }).progress),
    recordWaitMs: auditWaitOfActivity(),
    ...(!request.ignoresCancel && {
      isCancelRequested: () =>
        withResponseTimeout(5000, () =>
          client.workflow.getHandle(run, runId).query<RunStatus>('status'),
        ).then(
          ({ cancelRequested }) => cancelRequested,
          () => false,
        ),
    }),
    whyUnlocked: (lock, signal) => whyUnlocked(client, { lock, run }, signal),
    lockedHosts: (signal) => readLockedHosts(client, run, signal),
    whyNotAlone: (change) => marks.whyNotAlone(change, context.cancellationSignal),
    whyClosed: async (hosts) => (await findClosure({ run: request.run, hosts }, options))?.why,
    tryPlan: planningFor(request.run, options, context.cancellationSignal),
    findWaitingRun: (cluster) => findWaitingRun(client, cluster),
    callExternalActivity: (call, signal) => runExternalActivity(options, call, signal),
  }
}

/** Rethrows an error. Makes a cancelled attempt retryable if it was cancelled only because its worker shut down. */
function rethrow(error: unknown): never {
  if (!isShutdown(error)) throw error
  throw ApplicationFailure.retryable(
    'The worker was shut down. Another worker will take over.',
    'WorkerShutdown',
  )
}

async function beside(request: MonitorRequest, environment: Environment): Promise<Availability | null> {
  const context = Context.current()
  const { cancellationSignal: signal, info } = context
  const attempt = {
    signal,
    said: info.heartbeatDetails,
    continues: () => isShutdown(signal.reason),
    heartbeat: (details: Json) => context.heartbeat(secrets.json({ details }).details),
  }
  return monitorCluster(request, environment, attempt).catch(rethrow)
}

async function withHeartbeat<Result>(
  work: (signal: AbortSignal, show: (progress: Progress) => void) => Promise<Result>,
): Promise<Result> {
  const { signal, heartbeat } = heartbeats()
  let shown: Progress | undefined
  const timer = setInterval(() => heartbeat(shown), 1000)
  try {
    return await work(signal, (progress) => (shown = progress)).catch(rethrow)
  } finally {
    clearInterval(timer)
  }
}

function heartbeats() {
  const context = Context.current()
  // Preserve the details from earlier attempts; see `attemptNumber`.
  return {
    signal: context.cancellationSignal,
    heartbeat: (progress?: Progress) =>
      context.heartbeat(
        progress
          ? secrets.json({ ...recordOf(context.info.heartbeatDetails), ...progress })
          : context.info.heartbeatDetails,
      ),
  }
}

async function asInputFailure<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await retriedDuringOutage(work)
  } catch (error) {
    if (!(error instanceof InputError)) throw withoutSecrets(error)
    throw ApplicationFailure.create({
      message: secrets.text(error.message),
      type: 'InputError',
      nonRetryable: true,
      details: [{ kind: 'refused', ...refusalFields(error) }],
    })
  }
}
