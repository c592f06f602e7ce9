import {
  ScheduleAlreadyRunning,
  ScheduleNotFoundError,
  ScheduleOverlapPolicy,
  WorkflowFailedError,
} from '@temporalio/client'
import type { Json } from '../dsl/program/program.ts'
import { defined } from '../dsl/util/json.ts'
import type { RunMemo, FleetRequest } from '../workflows/contract/run-api.ts'
import { defaultTaskQueue, proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { scheduleRequester, schedulePrefix, type SignedStart } from '../dsl/policy/signed.ts'
import { Rejected, Unreachable } from './errors.ts'
import { summarizeRun } from './run.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'
import { stateWords } from '../views/run/run.ts'
import type { ParsedCalendar } from '../dsl/policy/calendar.ts'
import { parseCron } from './parse-cron.ts'
import { randomUUID } from 'node:crypto'
import type { RunPhase } from '../workflows/contract/ports.ts'

/** The times at which runs start. At least one field is set. */
export interface ScheduleTimes {
  readonly everyMs?: number
  /** Cron expressions in Temporal's syntax, in UTC by default: `0 3 * * *`. */
  readonly cron?: readonly string[]
}

export interface ScheduleRequest extends ScheduleTimes {
  /** The name of the schedule, which is also the prefix of its run IDs. */
  readonly name: string
  readonly runbook: string
  readonly inputs: Readonly<Record<string, Json>>
  readonly by: string
  /** Set to start a fleet instead of one run. */
  readonly fleet?: Omit<FleetRequest, 'runbook' | 'inputs'>
}

export interface ScheduleView extends ScheduleTimes {
  readonly name: string
  readonly runbook: string
  readonly paused: boolean
  readonly by?: string
  /** "" if there is no cluster. Absent for schedules created by 0.2.0 or earlier, which workers cannot admit. */
  readonly cluster?: string
  /** The selection of a fleet. */
  readonly clusters?: readonly string[]
  /** The time zone of `cron`. Absent for schedules from 0.3.0, whose calendar is not signed. */
  readonly zone?: string
  /** The key that signed the schedule. */
  readonly signer?: string
  /** Set if the owner of a worker signed it. */
  readonly byOwner?: true
  readonly nextMs?: number
  /** The ID of the last run that the schedule started. */
  readonly lastRun?: string
  /** The state of the last run. Absent if Temporal no longer retains the run. */
  readonly lastOutcome?: string
  readonly lastPhase?: RunPhase
}

/** After an outage, Temporal catches up only on runs that were due within this time. */
const catchUpMs = 60 * 60_000

function signedStart(connection: TemporalConnection, request: ScheduleRequest, calendar?: ParsedCalendar) {
  const { name, runbook, inputs, by, everyMs, cron = [], fleet } = request
  const schedule = { name, by, everyMs, cron, calendar }
  const start: SignedStart = fleet
    ? { id: name, kind: 'fleet', runbook: '', inputs: { ...fleet, runbook, inputs }, by, schedule }
    : { id: name, kind: 'run', runbook, inputs, by, schedule }
  const memo: RunMemo = { by: scheduleRequester(schedule), wait: true, ...proofOf(connection, start) }
  return { start, memo }
}

/** Asks a worker whether it would admit the schedule's runs. Throws `Rejected` if not. */
export async function requireAdmissible(
  connection: TemporalConnection,
  request: ScheduleRequest,
): Promise<void> {
  await requireWorker(connection)
  const { client, taskQueue } = connection
  const { start, memo } = signedStart(connection, request)
  const input = { start, signature: memo.proof?.signature, owner: memo.proof?.owner }
  const why: unknown = await connection
    .ask(
      () =>
        client.workflow.execute('quorateActivity', {
          taskQueue,
          workflowId: `quorate-check/${randomUUID()}`,
          workflowTaskTimeout,
          args: [{ activity: 'quorate.schedule', queue: taskQueue, input, timeoutMs: 90_000 }],
        }),
      120_000,
    )
    .catch((error: unknown) => {
      if (!(error instanceof WorkflowFailedError)) throw error
      throw new Unreachable(
        'No worker could check the schedule, so it was not created. Check the workers and their versions with `quorate doctor`.',
      )
    })
  if (typeof why === 'string')
    throw new Rejected(`The schedule was not created, because it could never run. ${why}`)
}

/**
 * Creates a Temporal schedule for a runbook. A run is skipped if the previous one is still active, and is queued if its
 * cluster is locked. Throws `Rejected` if the name is taken or the times are invalid.
 */
export async function createSchedule(
  connection: TemporalConnection,
  request: ScheduleRequest,
): Promise<void> {
  await requireWorker(connection)
  const { name, runbook, inputs, by, everyMs, cron = [], fleet } = request
  const { taskQueue } = connection
  const calendar = cron.length > 0 ? await parseCron(connection, cron) : undefined
  const { start, memo } = signedStart(connection, request, calendar)
  const creating = () =>
    connection.client.schedule.create({
      scheduleId: schedulePrefix + name,
      spec: {
        ...(everyMs !== undefined && { intervals: [{ every: everyMs }] }),
        ...(calendar && { cronExpressions: [...cron] }),
      },
      action: {
        type: 'startWorkflow',
        workflowType: fleet ? 'quorateFleet' : runbook,
        workflowId: name,
        taskQueue,
        args: [start.inputs],
        workflowTaskTimeout,
        memo: { ...memo },
      },
      policies: { overlap: ScheduleOverlapPolicy.SKIP, catchupWindow: catchUpMs },
      memo: {
        runbook,
        by,
        cluster: typeof inputs['cluster'] === 'string' ? inputs['cluster'] : '',
        ...defined({
          signer: memo.proof?.signature?.signer,
          byOwner: memo.proof?.owner && true,
          everyMs,
          clusters: fleet && [fleet.clusters].flat(),
        }),
        taskQueue,
        ...(calendar && { cron: [...cron], zone: calendar.zone }),
      },
    })
  try {
    await connection.ask(creating)
  } catch (error) {
    if (error instanceof TypeError) throw new Rejected(`Temporal rejected the schedule: ${error.message}`)
    if (!(error instanceof ScheduleAlreadyRunning)) throw error
    throw new Rejected(`Schedule ${name} already exists. Remove it with \`quorate unschedule ${name}\`.`)
  }
}

/** Lists the schedules of the connection's task queue, or only fleets and those of one cluster, sorted by name. */
export async function listSchedules(
  connection: TemporalConnection,
  only?: string,
): Promise<readonly ScheduleView[]> {
  return connection.ask(
    async () => {
      const found: ScheduleView[] = []
      for await (const { scheduleId, memo = {}, state, info } of connection.client.schedule.list()) {
        const {
          runbook,
          by,
          cluster,
          clusters,
          zone,
          signer,
          everyMs,
          cron,
          taskQueue = defaultTaskQueue,
        } = memo
        if (!scheduleId.startsWith(schedulePrefix) || taskQueue !== connection.taskQueue) continue
        if (only !== undefined && cluster !== only && clusters === undefined) continue
        const last = info.recentActions.at(-1)?.action.workflow.workflowId
        const next = info.nextActionTimes[0]?.getTime()
        found.push({
          name: scheduleId.slice(schedulePrefix.length),
          runbook: typeof runbook === 'string' ? runbook : '',
          paused: state.paused,
          ...(typeof by === 'string' && { by }),
          ...(typeof cluster === 'string' && { cluster }),
          ...(Array.isArray(clusters) && { clusters: clusters.map(String) }),
          ...(typeof zone === 'string' && { zone }),
          ...(typeof signer === 'string' && { signer }),
          ...(memo['byOwner'] === true && { byOwner: true }),
          ...(typeof everyMs === 'number' && { everyMs }),
          ...(Array.isArray(cron) && { cron: cron.map(String) }),
          ...defined({ nextMs: next, lastRun: last }),
        })
      }
      const views: ScheduleView[] = []
      for (let at = 0; at < found.length; at += describedAtOnce) {
        const some = found.slice(at, at + describedAtOnce)
        views.push(...(await Promise.all(some.map((view) => withLastOutcome(connection, view)))))
      }
      return views.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    },
    only === undefined ? 60_000 : undefined,
  )
}

const describedAtOnce = 32

async function withLastOutcome(connection: TemporalConnection, view: ScheduleView): Promise<ScheduleView> {
  const run = view.lastRun === undefined ? undefined : await summarizeRun(connection, view.lastRun)
  return run
    ? { ...view, ...defined({ lastPhase: run.phase }), lastOutcome: stateWords(run) || 'running' }
    : view
}

/** Deletes a schedule. Its active runs continue. Throws `Rejected` when there is no such schedule. */
export async function deleteSchedule(connection: TemporalConnection, name: string): Promise<void> {
  try {
    await connection.ask(() => connection.client.schedule.getHandle(schedulePrefix + name).delete())
  } catch (error) {
    if (!(error instanceof ScheduleNotFoundError)) throw error
    throw new Rejected(`Schedule ${name} not found. See \`quorate schedules\`.`)
  }
}
