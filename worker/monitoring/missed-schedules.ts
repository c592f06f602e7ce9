import { type Client, type ScheduleSummary, ScheduleNotFoundError } from '@temporalio/client'
import { msToTs, tsToMs } from '@temporalio/common'
import { schedulePrefix } from '../../dsl/policy/signed.ts'
import { isoTime } from '../../dsl/util/text.ts'
import { type OpenRunSeen, readOpenRuns } from '../locks/open-runs.ts'
import { announceOnce } from '../notifications/announce-once.ts'
import type { WorkerParts } from '../parts.ts'
import { keepRepeating } from '../repeat.ts'

export interface ScheduleHealth extends Readonly<Record<'name' | 'runbook' | 'cluster', string>> {
  /** The first time that was missed. `run` is the last run that the schedule started. */
  readonly missed?:
    | { readonly dueMs: number; readonly run: string | undefined; readonly isHeldUp: boolean }
    | undefined
}

const [lateMs, heldUpMs] = [30_000, 15 * 60_000]

/** Returns a function that checks whether each schedule that is not paused has kept its times. */
export function scheduleChecker(client: Client, taskQueue: string) {
  /** By schedule: it was on time, and is not due again until then. */
  const fineUntil = new Map<string, number>()
  const findMiss = async (
    { scheduleId, info }: ScheduleSummary,
    open: readonly OpenRunSeen[],
    nowMs: number,
  ): Promise<ScheduleHealth['missed']> => {
    const last = info.recentActions.at(-1)
    const [run, startedMs = nowMs] = [last?.action.workflow.workflowId, last?.scheduledAt.getTime()]
    const isHeldUp = open.some(({ id, state }) => id === run && state !== 'running')
    if (isHeldUp && nowMs - startedMs > heldUpMs) return { dueMs: startedMs, run, isHeldUp }
    if (nowMs < (fineUntil.get(scheduleId) ?? 0)) return undefined
    const dueMs = await findNextDue(client, scheduleId, nowMs)
    fineUntil.set(scheduleId, Math.min(dueMs + lateMs, nowMs + heldUpMs))
    return dueMs + lateMs < nowMs ? { dueMs, run, isHeldUp } : undefined
  }
  return async (nowMs = Date.now()): Promise<readonly ScheduleHealth[]> => {
    const found: ScheduleHealth[] = []
    let open: readonly OpenRunSeen[] | undefined
    for await (const schedule of client.schedule.list()) {
      const { runbook, cluster, taskQueue: queue = 'quorate' } = schedule.memo ?? {}
      if (!schedule.scheduleId.startsWith(schedulePrefix) || queue !== taskQueue || schedule.state.paused)
        continue
      open ??= await readOpenRuns(client, taskQueue)
      found.push({
        name: schedule.scheduleId.slice(schedulePrefix.length),
        runbook: String(runbook),
        cluster: typeof cluster === 'string' ? cluster : '',
        missed: await findMiss(schedule, open, nowMs),
      })
    }
    return found
  }
}

/** Asks Temporal for the first time after the schedule's last run. The list of schedules may be outdated. */
async function findNextDue(client: Client, scheduleId: string, nowMs: number): Promise<number> {
  try {
    const { info } = await client.schedule.getHandle(scheduleId).describe()
    const fromMs = (info.recentActions.at(-1)?.scheduledAt ?? info.createdAt).getTime() + 1000
    const period = { startTime: msToTs(fromMs), endTime: msToTs(nowMs + heldUpMs) }
    const {
      startTime: [first],
    } = await client.workflowService.listScheduleMatchingTimes({
      namespace: client.options.namespace,
      scheduleId,
      ...period,
    })
    return first ? tsToMs(first) : Infinity
  } catch (error) {
    if (error instanceof ScheduleNotFoundError) return nowMs
    throw error
  }
}

export const missedText = (
  name: string,
  { dueMs, run, isHeldUp }: NonNullable<ScheduleHealth['missed']>,
): string =>
  `The schedule ${name} missed its time at ${isoTime(dueMs)}. ${isHeldUp ? `Its run ${run} is waiting for a decision, a lock or a worker.` : 'Its previous run was still active, it was paused, or Temporal was down.'}`

/** Sends one notification for each miss. The schedule's next success resolves it. `onRead` gets undefined on errors. */
export function keepCheckingSchedules(
  { client, taskQueue, say }: WorkerParts,
  onRead: (all: readonly ScheduleHealth[] | undefined) => void,
) {
  const check = scheduleChecker(client, taskQueue)
  const pass = async (signal: AbortSignal): Promise<void> => {
    const all = await client
      .withAbortSignal(AbortSignal.any([signal, AbortSignal.timeout(120_000)]), check)
      .catch((error: unknown) => {
        onRead(undefined)
        throw error
      })
    onRead(all)
    for (const { name, runbook, cluster, missed } of all) {
      if (missed === undefined) continue
      const id = missed.run ?? name
      const run = { id, key: id, runbook, hash: '', ...(cluster !== '' && { cluster }) }
      const problem = { key: name, isOver: false }
      await announceOnce(client, taskQueue, `missed/${id}`, {
        run,
        event: 'failed',
        name: 'missed',
        step: '',
        text: missedText(name, missed),
        problem,
      })
    }
  }
  return keepRepeating(15_000, pass, (why) => say(`Cannot check the schedules: ${why}`))
}
