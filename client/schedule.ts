import { ScheduleAlreadyRunning, ScheduleNotFoundError, ScheduleOverlapPolicy } from '@temporalio/client'
import type { Json } from '../dsl/program/program.ts'
import { defined } from '../dsl/util/json.ts'
import type { RunMemo } from '../workflows/contract/run-api.ts'
import { defaultTaskQueue, proofOf, type TemporalConnection, requireWorker } from './connection.ts'
import { scheduleRequester } from '../dsl/policy/signed.ts'
import { Rejected } from './errors.ts'
import { summarizeRun } from './run.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'
import { stateWords } from '../views/run/run.ts'

/** The times at which runs start. At least one field is set. */
export interface ScheduleTimes {
  readonly everyMs?: number
  /** Cron expressions with five fields, in UTC: `0 3 * * *`. */
  readonly cron?: readonly string[]
}

export interface ScheduleRequest extends ScheduleTimes {
  /** The name of the schedule, which is also the prefix of its run IDs. */
  readonly name: string
  readonly runbook: string
  readonly inputs: Readonly<Record<string, Json>>
  readonly by: string
}

export interface ScheduleView extends ScheduleTimes {
  readonly name: string
  readonly runbook: string
  readonly paused: boolean
  readonly by?: string
  /** "" if there is no cluster. Absent for schedules created by 0.2.0 or earlier, which workers cannot admit. */
  readonly cluster?: string
  /** The key that signed the schedule. */
  readonly signer?: string
  readonly nextMs?: number
  /** The ID of the last run that the schedule started. */
  readonly lastRun?: string
  /** The state of the last run. Absent if Temporal no longer retains the run. */
  readonly lastOutcome?: string
}

/** After an outage, Temporal catches up only on runs that were due within this time. */
const catchUpMs = 60 * 60_000

/**
 * Creates a Temporal schedule for a runbook. A run is skipped if the previous one is still active, and is queued if its
 * cluster is locked. Throws `Rejected` if the name is taken or the times are invalid.
 */
export async function createSchedule(
  connection: TemporalConnection,
  request: ScheduleRequest,
): Promise<void> {
  await requireWorker(connection)
  const { name, runbook, inputs, by, everyMs, cron = [] } = request
  const { taskQueue } = connection
  const schedule = { name, by, everyMs, cron }
  const proof = proofOf(connection, { id: name, kind: 'run', runbook, inputs, by, schedule })
  const memo: RunMemo = { by: scheduleRequester(schedule), wait: true, ...proof }
  const creating = () =>
    connection.client.schedule.create({
      scheduleId: prefix + name,
      spec: {
        ...(everyMs !== undefined && { intervals: [{ every: everyMs }] }),
        ...(cron.length > 0 && { cronExpressions: [...cron] }),
      },
      action: {
        type: 'startWorkflow',
        workflowType: runbook,
        workflowId: name,
        taskQueue,
        args: [inputs],
        workflowTaskTimeout,
        memo: { ...memo },
      },
      policies: { overlap: ScheduleOverlapPolicy.SKIP, catchupWindow: catchUpMs },
      memo: {
        runbook,
        by,
        cluster: typeof inputs['cluster'] === 'string' ? inputs['cluster'] : '',
        ...defined({ signer: proof.proof?.signature?.signer, everyMs }),
        taskQueue,
        ...(cron.length > 0 && { cron: [...cron] }),
      },
    })
  try {
    await connection.ask(creating)
  } catch (error) {
    // Temporal's client throws a TypeError when the server rejects the request as invalid.
    if (error instanceof TypeError) throw new Rejected(invalidTimes(cron, error))
    if (!(error instanceof ScheduleAlreadyRunning)) throw error
    throw new Rejected(`Schedule ${name} already exists. Remove it with \`quorate unschedule ${name}\`.`)
  }
}

/** Lists the schedules of the connection's task queue, or only those of one cluster, sorted by name. */
export async function listSchedules(
  connection: TemporalConnection,
  only?: string,
): Promise<readonly ScheduleView[]> {
  return connection.ask(async () => {
    const found: ScheduleView[] = []
    for await (const { scheduleId, memo = {}, state, info } of connection.client.schedule.list()) {
      const { runbook, by, cluster, signer, everyMs, cron, taskQueue = defaultTaskQueue } = memo
      if (!scheduleId.startsWith(prefix) || taskQueue !== connection.taskQueue) continue
      if (only !== undefined && cluster !== only) continue
      const last = info.recentActions.at(-1)?.action.workflow.workflowId
      const lastRun = last === undefined ? undefined : await summarizeRun(connection, last)
      const next = info.nextActionTimes[0]?.getTime()
      found.push({
        name: scheduleId.slice(prefix.length),
        runbook: typeof runbook === 'string' ? runbook : '',
        paused: state.paused,
        ...(typeof by === 'string' && { by }),
        ...(typeof cluster === 'string' && { cluster }),
        ...(typeof signer === 'string' && { signer }),
        ...(typeof everyMs === 'number' && { everyMs }),
        ...(Array.isArray(cron) && { cron: cron.map(String) }),
        ...defined({ nextMs: next, lastRun: last }),
        ...(lastRun && { lastOutcome: stateWords(lastRun) || 'running' }),
      })
    }
    return found.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  })
}

/** Deletes a schedule. Its active runs continue. Throws `Rejected` when there is no such schedule. */
export async function deleteSchedule(connection: TemporalConnection, name: string): Promise<void> {
  try {
    await connection.ask(() => connection.client.schedule.getHandle(prefix + name).delete())
  } catch (error) {
    if (!(error instanceof ScheduleNotFoundError)) throw error
    throw new Rejected(`Schedule ${name} not found. See \`quorate schedules\`.`)
  }
}

const prefix = 'quorate/'

function invalidTimes(cron: readonly string[], { message }: TypeError): string {
  const given = cron.length === 0 ? 'these times' : cron.map((fields) => `"${fields}"`).join(' and ')
  return `Temporal rejected ${given}: ${message.replace(/\.$/, '')}. Use five fields in UTC, such as "0 3 * * *" for 03:00 every night.`
}
