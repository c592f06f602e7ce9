import { Context } from '@temporalio/activity'
import type { Client } from '@temporalio/client'
import { ApplicationFailure } from '@temporalio/common'
import type { Action } from '../../activities/engine/action/action.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { takeClusterSnapshot } from '../../activities/engine/execute/cluster-status.ts'
import { type Attempt, executeAction } from '../../activities/engine/execute/execute.ts'
import { InputError, refusalFields } from '../../activities/common/failure.ts'
import { monitorCluster } from '../../activities/etcd/probe/monitor.ts'
import type { Availability } from '../../views/availability.ts'
import { previewAction } from '../../activities/engine/execute/preview.ts'
import { withRedaction, withoutSecrets } from '../../activities/common/redact/leaving.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { Recovery } from '../../views/recovery.ts'
import { findOpening, type FoundOpening, type OpeningRequest } from '../../dsl/expression/waited-time.ts'
import type { RemedyFacts, IncidentLoadRequest } from '../../workflows/contract/incident.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type {
  HostLocks,
  HostLocksRequest,
  LockHolder,
  MarksFound,
  MarksRequest,
} from '../../workflows/contract/lock.ts'
import type {
  DecisionCheck,
  DecisionVerdict,
  EvidenceRequest,
  FleetLoaded,
  FleetLoadRequest,
  HolderRequest,
  LoadedRun,
  LoadRequest,
} from '../../workflows/contract/run-api.ts'
import type {
  ActionRequest,
  ElsewhereRequest,
  MonitorRequest,
  NoticeResult,
  UnmetPrecondition,
} from '../../workflows/contract/ports.ts'
import type { PreflightRequest } from '../../workflows/contract/preflight.ts'
import { checkDecision } from '../admission/decisions.ts'
import type { Gate } from '../admission/gate.ts'
import { beginFleet, type BeginOptions, beginRun } from '../start/begin-run.ts'
import type {
  ClusterRequest,
  ClusterSnapshot,
  Durations,
  DurationsRequest,
  Preview,
  PreviewRequest,
} from '../../workflows/contract/plan.ts'
import { readPastDurations } from '../start/durations.ts'
import { runExternalActivity } from './elsewhere.ts'
import { attemptNumber } from './hand-back.ts'
import { isShutdown, withExplainedReason } from './interruption.ts'
import { beginIncident, readRemedyFacts } from '../alerts/incidents.ts'
import { type AroundStep, withHooks } from './step-hooks.ts'
import { findLockHolder, whyUnlocked } from '../locks/holder.ts'
import { readHostLocks, readLockedHosts } from '../locks/host-locks.ts'
import type { LockLeases } from '../locks/marks.ts'
import { notifyChannels } from '../notifications/notify.ts'
import { planningFor } from '../start/try-plan.ts'
import { preflight } from '../start/preflight.ts'
import { recordEvidence } from '../record/put-on-record.ts'

export interface ActivityOptions extends BeginOptions {
  readonly catalogue: ReadonlyMap<string, Action>
  /** Takes over the continuous backup of a cluster. */
  readonly storeChanges: (cluster: string) => Promise<void>
  readonly marks: Pick<LockLeases, 'serve' | 'whyNotAlone'>
  /** Reads the statistics of a recovery from the audit log. */
  readonly recovery: (key: string) => Promise<Recovery | undefined>
  /** Logs each undelivered notification that was not sent by a step. */
  readonly say: (line: string) => void
  readonly gate: Gate
  readonly hooks?: readonly AroundStep[]
}

type ActionActivity = (request: ActionRequest) => Promise<Json>

export interface OwnActivities {
  readonly 'quorate.load': (request: LoadRequest) => Promise<LoadedRun>
  readonly 'quorate.decision': (check: DecisionCheck) => Promise<DecisionVerdict>
  readonly 'quorate.ticket': (request: ElsewhereRequest) => Promise<void>
  readonly 'quorate.notify': (request: NotifyRequest) => Promise<NoticeResult>
  readonly 'quorate.opening': (request: OpeningRequest) => Promise<FoundOpening>
  readonly 'quorate.recovery': (key: string) => Promise<Recovery | null>
  readonly 'quorate.fleet': (request: FleetLoadRequest) => Promise<FleetLoaded>
  readonly 'quorate.incident': (request: IncidentLoadRequest) => Promise<LoadedRun>
  readonly 'quorate.cure': (runbook: string) => Promise<RemedyFacts>
  readonly 'quorate.holder': (request: HolderRequest) => Promise<LockHolder | null>
  readonly 'quorate.hostLocks': (request: HostLocksRequest) => Promise<HostLocks>
  readonly 'quorate.marks': (request: MarksRequest) => Promise<MarksFound>
  readonly 'quorate.changes': (cluster: string) => Promise<void>
  readonly 'quorate.evidence': (request: EvidenceRequest) => Promise<void>
  readonly 'quorate.probe': (request: MonitorRequest) => Promise<Availability | null>
  readonly 'quorate.watch': (request: MonitorRequest) => Promise<Availability | null>
  readonly 'quorate.preview': (request: PreviewRequest) => Promise<Preview>
  readonly 'quorate.preflight': (request: PreflightRequest) => Promise<readonly UnmetPrecondition[]>
  readonly 'quorate.cluster': (request: ClusterRequest) => Promise<ClusterSnapshot>
  readonly 'quorate.durations': (request: DurationsRequest) => Promise<Durations>
}

/** Returns all of a worker's activities: one for each action in the catalogue, plus the engine's own. */
export function createActivities(
  options: ActivityOptions,
): OwnActivities & Readonly<Record<string, unknown>> {
  const actions = [...options.catalogue].map(
    ([name, action]) => [name, activityFor(action, options)] as const,
  )
  const { gate } = options
  const own = ownActivities(options)
  /** Runs one of the engine's activities once the gate has admitted it. */
  const gated =
    <Input, Output>(activity: (input: Input) => Promise<Output>, check: (input: Input) => Promise<void>) =>
    (input: Input) =>
      withRedaction(() => check(input)).then(() => activity(input))
  const monitor = ({ cluster, probe, run }: MonitorRequest) =>
    gate.clusters([cluster], probe ? run.key : undefined)
  return {
    ...Object.fromEntries(actions),
    // The activities left ungated neither contact a host nor read the audit log.
    ...own,
    'quorate.recovery': gated(own['quorate.recovery'], (key) => gate.ownRecord(key)),
    'quorate.evidence': gated(own['quorate.evidence'], ({ key }) => gate.ownRecord(key)),
    'quorate.marks': gated(own['quorate.marks'], (request) =>
      gate.clusters(
        request.clusters,
        request.op === 'look' || request.op === 'await' ? undefined : request.memo.key,
      ),
    ),
    'quorate.changes': gated(own['quorate.changes'], (cluster) => gate.continuousBackup(cluster)),
    'quorate.probe': gated(own['quorate.probe'], monitor),
    'quorate.watch': gated(own['quorate.watch'], monitor),
    'quorate.preview': gated(own['quorate.preview'], (request) => gate.preview(request)),
    'quorate.preflight': gated(own['quorate.preflight'], (request) => gate.preflight(request)),
    'quorate.cluster': gated(own['quorate.cluster'], ({ cluster, carries }) =>
      gate.clusters([cluster], carries && (carries.key ?? '')),
    ),
  }
}

function ownActivities(options: ActivityOptions): OwnActivities {
  const tellEverybody = async (request: NotifyRequest) =>
    notify({ ...request, to: await options.channels().then(Object.keys, () => []) }, options)
  return {
    'quorate.decision': (check) =>
      withRedaction(() => checkDecision(options.authority, check, tellEverybody)),
    'quorate.ticket': (request) => withRedaction(() => options.gate.useTicket(request)),
    // The program is not redacted, because that would invalidate its hash. Programs with secrets are rejected instead.
    'quorate.load': (request) => asInputFailure(() => beginRun(request, options)),
    'quorate.fleet': (request) => asInputFailure(() => beginFleet(request, options)),
    'quorate.incident': (request) => asInputFailure(() => beginIncident(request, options)),
    'quorate.cure': (runbook) => asInputFailure(() => readRemedyFacts(runbook, options)),
    'quorate.notify': (request) => withRedaction(() => notify(request, options)),
    'quorate.opening': async (request) => findOpening(request),
    'quorate.recovery': (key) => withRedaction(async () => (await options.recovery(key)) ?? null),
    'quorate.holder': (request) => withRedaction(() => findLockHolder(options.client, request, heartbeats())),
    'quorate.hostLocks': (request) => withRedaction(() => readHostLocks(options.client, request)),
    'quorate.marks': (request) =>
      withRedaction(() => withHeartbeat((signal) => options.marks.serve(request, signal))),
    'quorate.changes': (cluster) => options.storeChanges(cluster),
    'quorate.evidence': (request) => withRedaction(() => recordEvidence(request, options.environment)),
    'quorate.probe': (request) => withRedaction(() => beside(request, options.environment)),
    'quorate.watch': (request) => withRedaction(() => beside(request, options.environment)),
    'quorate.preview': (request) => withRedaction(() => asInputFailure(() => preview(request, options))),
    'quorate.preflight': (request) =>
      withRedaction(() => withHeartbeat((signal) => preflight(request, options, signal))),
    'quorate.cluster': (request) =>
      withRedaction(() =>
        asInputFailure(() =>
          takeClusterSnapshot(options.environment, request, Context.current().cancellationSignal),
        ),
      ),
    'quorate.durations': ({ runbook }) => withRedaction(() => readPastDurations(options.client, runbook)),
  }
}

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

function activityFor(action: Action, options: ActivityOptions): ActionActivity {
  const { environment, client, marks, gate, hooks = [] } = options
  const perform = async (request: ActionRequest, admitted: Pick<Attempt, 'approvals'>): Promise<Json> => {
    const context = Context.current()
    const attempt: Attempt = {
      ...attemptOf(request, client, context, gate),
      ...admitted,
      tryPlan: planningFor(request.run, options, context.cancellationSignal),
      whyNotAlone: (change) => marks.whyNotAlone(change, context.cancellationSignal),
    }
    try {
      return await withRedaction(() => executeAction(action, request, environment, attempt))
    } catch (error) {
      throw afterShutdown(error)
    }
  }
  return async (request) => {
    // Admission queries Temporal and the audit log, which can be slow.
    const admitted = await withRedaction(() => withHeartbeat(() => gate.action(action, request)))
    return withHooks(hooks, { action, request }, () => perform(request, admitted))
  }
}

function attemptOf({ timeoutMs }: ActionRequest, client: Client, context: Context, gate: Gate): Attempt {
  const { workflowExecution, activityId, taskQueue } = context.info
  const run = workflowExecution?.workflowId ?? ''
  return {
    id: `${workflowExecution?.runId ?? ''}.${activityId}`,
    number: attemptNumber(context.info),
    ...(timeoutMs !== undefined && { timeoutMs }),
    signal: withExplainedReason(context.cancellationSignal),
    heartbeat: (progress) => context.heartbeat(secrets.json({ progress }).progress),
    whyUnlocked: (lock, signal) => whyUnlocked(client, { lock, run }, signal),
    lockedHosts: (signal) => readLockedHosts(client, run, signal),
    callExternalActivity: (call, signal) => runExternalActivity({ client, taskQueue, gate }, call, signal),
  }
}

/** Makes a cancelled attempt retryable if it was cancelled only because its worker shut down. */
function afterShutdown(error: unknown): unknown {
  if (!isShutdown(error)) return error
  return ApplicationFailure.retryable(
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
  try {
    return await monitorCluster(request, environment, attempt)
  } catch (error) {
    throw afterShutdown(error)
  }
}

async function preview(
  request: PreviewRequest,
  { catalogue, environment }: ActivityOptions,
): Promise<Preview> {
  const action = catalogue.get(request.action)
  if (action === undefined) throw new InputError(`This worker has no action ${request.action}.`)
  return previewAction(action, request, environment, Context.current().cancellationSignal)
}

async function withHeartbeat<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
  const { signal, heartbeat } = heartbeats()
  const timer = setInterval(heartbeat, 1000)
  try {
    return await work(signal)
  } catch (error) {
    throw afterShutdown(error)
  } finally {
    clearInterval(timer)
  }
}

function heartbeats() {
  const context = Context.current()
  // Preserve the details from earlier attempts; see `attemptNumber`.
  return {
    signal: context.cancellationSignal,
    heartbeat: () => context.heartbeat(context.info.heartbeatDetails),
  }
}

async function asInputFailure<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work()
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
