import { setTimeout as sleep } from 'node:timers/promises'
import { defaultPayloadConverter, defineSearchAttributeKey, SearchAttributeType } from '@temporalio/common'
import type { WorkflowExecutionDescription, WorkflowExecutionInfo } from '@temporalio/client'
import { type Availability, availabilityIn } from '../views/availability.ts'
import { type ClusterStatus, clusterStatusIn } from '../dsl/inventory/member-status.ts'
import type { Recovery } from '../views/recovery.ts'
import { runsQuery, consolePage } from '../views/pages/run-page.ts'
import { incidentWorkflow } from '../dsl/program/incident.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'
import { recordOf, defined } from '../dsl/util/json.ts'
import type { RunPhase } from '../workflows/contract/ports.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import { withAdmittedRequest } from './admitted.ts'
import type { TemporalConnection } from './connection.ts'
import { NoSuchRun, unlessNotFound } from './errors.ts'
import { queryRun } from './query.ts'
import { pickRun } from './run-id.ts'
import { type RunEnding, readEnding } from './run-ending.ts'
import { phaseAppearances, isFinalPhase } from '../views/run/run.ts'
import { asObserved, type DownMember, downMembersIn } from '../dsl/inventory/down-members.ts'
import { auditOutageCode } from '../dsl/util/outage.ts'

/** A run as it appears in a list. The Temporal server provides all fields without querying a worker. */
export interface RunSummary {
  readonly id: string
  readonly runbook: string
  readonly open: boolean
  readonly startedMs: number
  readonly endedMs?: number
  readonly by?: string
  /** The signer who vouches for `by`. Without one, the name is unverified. */
  readonly signer?: string
  /** The last phase that the worker reported, or the outcome of a finished run. */
  readonly phase?: RunPhase
  /** The time for which the run is or was scheduled. */
  readonly scheduledMs?: number
  /** The run was terminated in Temporal. Its phase is `failed`. */
  readonly terminated?: true
  readonly cluster?: string
  /** The lock's label, for a run without a cluster. */
  readonly lock?: string
  /** The members that an active run has taken out of service and has not seen healthy since. */
  readonly down?: readonly DownMember[]
  /** The incident that the run belongs to. */
  readonly thread?: string
  /** The run's page in the Temporal UI. Absent if the UI's address is unknown. */
  readonly link?: string
  /** The run's page in the console. */
  readonly consoleLink?: string
}

/** The full state of a run. */
export interface RunSnapshot extends RunSummary {
  /** Changes with each event in the run's history. */
  readonly version?: string
  /** The status reported by the worker. Absent while no worker is responding. */
  readonly status?: RunStatus
  /** Set if `status` is absent but a worker is active: the run's history is growing, or a step is heartbeating. */
  readonly busy?: true
  /** The progress of long-running actions, such as `1.2 GiB of 3 GiB`. */
  readonly progress: readonly ActionProgress[]
  /** The latest state of the cluster's members. */
  readonly sight?: ClusterStatus
  /** The cluster's availability so far, if the run measures it. */
  readonly availability?: Availability
  /** The metrics of a finished recovery. */
  readonly recovery?: Recovery
  /** Set once the run has finished. */
  readonly ending?: RunEnding
}

export interface ActionProgress {
  readonly action: string
  readonly attempt: number
  readonly text?: string
  /** Set while a gate's condition is true. */
  readonly holds?: true
  /** Set while the run waits for the audit log: why it is unavailable. */
  readonly auditOutage?: string
  readonly done?: number
  readonly total?: number
  readonly unit?: string
  /** The error message of the last attempt. */
  readonly lastFailure?: string
  /** Units per second. Callers compute it from several snapshots. */
  readonly perSecond?: number
  /** The remaining time at that rate. */
  readonly leftMs?: number
}

/** Lists runs, newest first. */
export async function listRuns(
  connection: TemporalConnection,
  options: { readonly open?: boolean; readonly limit?: number; readonly runbook?: string | undefined } = {},
): Promise<readonly RunSummary[]> {
  const { open, limit = 50, runbook } = options
  const type = runbook === undefined ? '' : ` AND WorkflowType = ${JSON.stringify(runbook)}`
  const state = open === undefined ? '' : ` AND ExecutionStatus ${open ? '=' : '!='} "Running"`
  const query = `${runsQuery(connection.taskQueue)}${state}${type}`
  return connection.ask(async () => {
    const runs = new Map<string, RunSummary>()
    for await (const info of connection.client.workflow.list({ query, pageSize: limit })) {
      // Temporal lists every execution of a run that used continue-as-new, newest first.
      if (!runs.has(info.workflowId) && info.status.name !== 'CONTINUED_AS_NEW')
        runs.set(info.workflowId, summaryOf(info))
      if (runs.size >= limit) break
    }
    return [...runs.values()].toSorted((left, right) => right.startedMs - left.startedMs)
  })
}

/** Lists the newest runs, and then the older ones that are still active, as a scheduled run is for days. */
export async function listRecentAndOpen(
  connection: TemporalConnection,
  limit = 200,
): Promise<readonly RunSummary[]> {
  const recent = await listRuns(connection, { limit })
  const open = recent.length < limit ? [] : await listRuns(connection, { open: true, limit })
  return [...recent, ...open.filter(({ id }) => !recent.some((one) => one.id === id))]
}

/**
 * Like `findRun`, but if `text` is omitted and no run is active, falls back to a run that just finished (for example,
 * after a quick rollback).
 */
export async function findRunToWatch(connection: TemporalConnection, text?: string): Promise<string> {
  if (text !== undefined) return findRun(connection, text)
  const runs = (await listRuns(connection, { limit: 200 })).filter(({ phase }) => phase !== 'scheduled')
  const justEnded = runs.filter(({ endedMs = 0 }) => Date.now() - endedMs < 60_000)
  const [last] = justEnded.toSorted((one, other) => (other.endedMs ?? 0) - (one.endedMs ?? 0))
  return last === undefined || runs.some(({ open }) => open) ? pickRun(undefined, runs) : last.id
}

/** Finds a run like `pickRun`. Also finds an exact ID that Temporal does not list yet. */
export async function findRun(connection: TemporalConnection, text?: string): Promise<string> {
  if (text !== undefined && (await summarizeRun(connection, text)) !== undefined) return text
  const runs = await listRecentAndOpen(connection)
  // Ignore an incident that is only waiting for the run it started.
  const isBehindItsRun = ({ id, runbook, thread }: RunSummary): boolean =>
    runbook === incidentWorkflow && runs.some((one) => one.open && one.id !== id && one.thread === thread)
  if (text !== undefined) return pickRun(text, runs)
  return pickRun(
    text,
    runs.filter((run) => !isBehindItsRun(run) && run.phase !== 'scheduled'),
  )
}

/**
 * Returns the full state of a run. Queries the server, and also the worker if the run has changed since `before`.
 * Throws `Rejected` for an unknown ID and `Unreachable` if the server does not respond.
 */
export async function describeRun(
  connection: TemporalConnection,
  id: string,
  before?: RunSnapshot,
): Promise<RunSnapshot> {
  const handle = connection.client.workflow.getHandle(id)
  const description = await descriptionOf(connection, id)
  if (description === undefined) throw new NoSuchRun(`Run "${id}" not found. See \`quorate runs\`.`)
  const { down, ...summary } = summaryOf(description)
  const version = versionOf(description)
  const known = before?.version === version ? before.status : undefined
  const [answer, ending] = await Promise.all([
    known ??
      (summary.open
        ? askOpenRun(connection, description)
        : queryRun<RunStatus>(connection, id, 'status', endedTimeoutMs)),
    summary.open ? undefined : connection.ask(() => readEnding(handle)),
  ])
  const claimed = answer === 'busy' ? undefined : answer
  const isChecked = known !== undefined && known.view.waiting?.requested?.source !== 'unreadable'
  const key = description.raw.workflowExecutionInfo?.firstRunId || description.runId
  const status =
    claimed && !isChecked && summary.open ? await withAdmittedRequest(connection, key, claimed) : claimed
  const recovery = status?.recovery ?? (ending?.phase === 'done' ? ending.result.recovery : undefined)
  // A run that was terminated has left only its memo.
  const noted = ending?.phase === 'done' ? ending.result.down : ending?.details?.down
  const left = ending ? downMembersIn(noted ?? down) : []
  const link = connection.ui?.run(id)
  const consoleLink = connection.consoleUrl && consolePage(connection.consoleUrl, 'live', id)
  return {
    ...summary,
    version,
    ...(answer === 'busy' && { busy: true }),
    ...(status && { status: asItEnded(status, summary), phase: status.view.phase }),
    // A run that no worker has loaded yet has no requester. It may have loaded since it was described.
    ...(status?.by && defined({ by: status.by, signer: status.signer })),
    ...defined({ recovery, link, consoleLink, cluster: status?.run.cluster }),
    ...(ending !== undefined && { ending, phase: ending.phase }),
    ...clusterOf(description, status, summary.open ? (status?.down ?? down ?? []) : []),
    ...(left.length > 0 && { down: left }),
    progress: progressOf(description),
  }
}

const versionOf = ({ runId, historyLength }: WorkflowExecutionDescription): string =>
  `${runId}/${historyLength}`

/**
 * Queries an active run. A query waits for the worker's current task and may fail during continue-as-new. While a
 * worker has a task or is making progress, the query is retried with a longer timeout, up to the workflow task timeout.
 */
async function askOpenRun(
  connection: TemporalConnection,
  before: WorkflowExecutionDescription,
  untilMs = Date.now() + workflowTaskTimeout,
  timeoutMs = openTimeoutMs,
): Promise<RunStatus | 'busy' | undefined> {
  const { workflowId } = before
  const askedMs = Date.now()
  const status = await queryRun<RunStatus>(connection, workflowId, 'status', timeoutMs)
  if (status !== undefined) return status
  // If the query failed immediately, give the worker time to pick up the next task.
  await sleep(Math.max(0, askedMs + 1000 - Date.now()))
  const now = await connection.ask(() => connection.client.workflow.getHandle(workflowId).describe())
  const progresses = versionOf(now) !== versionOf(before) || lastHeartbeatOf(now) > lastHeartbeatOf(before)
  if (Date.now() > untilMs) return progresses ? 'busy' : undefined
  const isAtWork = progresses || Boolean(now.raw.pendingWorkflowTask?.startedTime)
  return isAtWork ? askOpenRun(connection, now, untilMs, Math.min(2 * timeoutMs, endedTimeoutMs)) : undefined
}

const lastHeartbeatOf = ({ raw }: WorkflowExecutionDescription): number =>
  Math.max(
    0,
    ...(raw.pendingActivities ?? []).map(({ lastHeartbeatTime }) => Number(lastHeartbeatTime?.seconds ?? 0)),
  )

/** Corrects the status of a terminated run, which still reports that it is running a step or waiting. */
function asItEnded(status: RunStatus, { terminated, endedMs = 0 }: RunSummary): RunStatus {
  if (!terminated) return status
  const { waiting: _waiting, ...view } = status.view
  const steps = view.steps.map((step) =>
    ['running', 'asking', 'waiting'].includes(step.status)
      ? { ...step, status: 'failed' as const, endedMs, note: 'terminated' }
      : step,
  )
  return { ...status, view: { ...view, phase: 'failed', steps } }
}

/**
 * Returns the latest member states and availability, taken from the worker's status or from the heartbeats of the
 * availability probe, the gates and the member watch.
 */
function clusterOf(
  { raw }: WorkflowExecutionDescription,
  status: RunStatus | undefined,
  down: readonly DownMember[],
): Pick<RunSnapshot, 'sight' | 'down' | 'availability'> {
  const heartbeats = (raw.pendingActivities ?? []).map(heartbeatOf)
  const sights = [status?.sight, ...heartbeats.map(clusterStatusIn)].filter((sight) => sight !== undefined)
  const sight = sights.toSorted((left, right) => right.atMs - left.atMs)[0]
  const availability =
    status?.availability ?? heartbeats.map(availabilityIn).find((known) => known !== undefined)
  const now = asObserved(down, sight, Date.now())
  return { ...defined({ sight: now.sight, availability }), ...(now.down.length > 0 && { down: now.down }) }
}

const openTimeoutMs = 3_000
/** The query timeout for a finished run. A worker may have to replay the whole history first. */
const endedTimeoutMs = 10_000

/** Summarizes a run without querying a worker. Returns undefined for an unknown ID. */
export async function summarizeRun(
  connection: TemporalConnection,
  id: string,
): Promise<RunSummary | undefined> {
  const description = await descriptionOf(connection, id)
  return description && summaryOf(description)
}

const descriptionOf = (connection: TemporalConnection, id: string) =>
  unlessNotFound(connection.ask(() => connection.client.workflow.getHandle(id).describe()))

const firstStartOf = (noted: unknown, latestMs: number): number =>
  typeof noted === 'number' && noted > 0 && noted < latestMs ? noted : latestMs

function summaryOf(info: WorkflowExecutionInfo | WorkflowExecutionDescription): RunSummary {
  const { workflowId, type, status, startTime, closeTime, memo, typedSearchAttributes } = info
  const reported = phaseNamed(typedSearchAttributes.get(attributes.state))
  const open = status.name === 'RUNNING' || status.name === 'PAUSED'
  // A run that finished before its first step had no chance to report its final phase.
  const phase = open || isFinalPhase(reported) ? reported : phases[status.name]
  const cluster = typedSearchAttributes.get(attributes.cluster)
  const [signer, lock, thread] = ['signer', 'lock', 'thread'].map((name) => textIn(memo?.[name]))
  const by = typedSearchAttributes.get(attributes.by) ?? textIn(memo?.['by'])
  const scheduledMs = timeIn(memo?.['scheduledMs'])
  const down = downMembersIn(memo?.['down'])
  return {
    id: workflowId,
    runbook: type,
    open,
    // Temporal's own time is that of the latest execution.
    startedMs: firstStartOf(memo?.['startedMs'], startTime.getTime()),
    ...defined({ endedMs: closeTime?.getTime(), by, signer, cluster, lock, thread, phase, scheduledMs }),
    ...(down.length > 0 && { down }),
    ...(status.name === 'TERMINATED' && { terminated: true }),
  }
}

const timeIn = (value: unknown): number | undefined =>
  typeof value === 'number' && value > 0 && value < Date.UTC(3000) ? value : undefined

const textIn = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined)

/** The search attributes that runs set, if the server has them. */
const attributes = {
  cluster: defineSearchAttributeKey('QuorateCluster', SearchAttributeType.KEYWORD),
  state: defineSearchAttributeKey('QuorateState', SearchAttributeType.KEYWORD),
  by: defineSearchAttributeKey('QuorateBy', SearchAttributeType.KEYWORD),
}

const phases: Readonly<Record<string, RunPhase>> = {
  COMPLETED: 'done',
  FAILED: 'failed',
  CANCELLED: 'cancelled',
  TERMINATED: 'failed',
  TIMED_OUT: 'failed',
}

const phaseNamed = (name = ''): RunPhase | undefined =>
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- its keys are the phases
  Object.hasOwn(phaseAppearances, name) ? (name as RunPhase) : undefined

function progressOf({ raw }: WorkflowExecutionDescription): readonly ActionProgress[] {
  const ofSteps = (raw.pendingActivities ?? []).filter(
    ({ activityType }) => !besideSteps.has(activityType?.name ?? ''),
  )
  return ofSteps.map((pending) => ({
    action: pending.activityType?.name ?? '',
    attempt: pending.attempt ?? 1,
    ...pickProgress(heartbeatOf(pending)),
    ...(pending.lastFailure?.applicationFailureInfo?.type === auditOutageCode && {
      auditOutage: pending.lastFailure.message ?? '',
    }),
    ...(pending.lastFailure?.message ? { lastFailure: pending.lastFailure.message } : {}),
  }))
}

/** Activities that run alongside the steps. */
const besideSteps: ReadonlySet<string> = new Set(['quorate.probe', 'quorate.watch', 'quorate.evidence'])

type PendingActivity = NonNullable<WorkflowExecutionDescription['raw']['pendingActivities']>[number]

function heartbeatOf({ heartbeatDetails }: PendingActivity): unknown {
  const payload = heartbeatDetails?.payloads?.[0]
  return payload ? defaultPayloadConverter.fromPayload(payload) : undefined
}

function pickProgress(details: unknown): Partial<ActionProgress> {
  const { text, holds, auditOutage, done, total, unit } = recordOf(details)
  return {
    ...(typeof text === 'string' ? { text } : {}),
    ...(holds === true ? { holds } : {}),
    ...(typeof auditOutage === 'string' ? { auditOutage } : {}),
    ...(typeof done === 'number' ? { done } : {}),
    ...(typeof total === 'number' ? { total } : {}),
    ...(typeof unit === 'string' ? { unit } : {}),
  }
}
