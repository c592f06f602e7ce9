import type { WorkflowHandle } from '@temporalio/client'
import type { Figures } from './measure.ts'
import { megabytes } from './usage.ts'

export const RUNS = 300
/** Each run waits after its step, so that all runs are active on the worker at once. */
export const WAIT_MS = 20_000

/** The runbook `look-and-wait`, which checks whether etcd is running on a host. JSON is valid YAML. */
export const scaleRunbook = JSON.stringify({
  runbook: 1,
  name: 'look-and-wait',
  title: 'Check if etcd is running, then wait',
  inputs: {
    cluster: { type: 'cluster', description: 'The cluster' },
    host: { type: 'host', description: 'The host to check' },
  },
  steps: [
    { uses: 'service.status', with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.host }}' } },
    { wait: `${WAIT_MS}ms` },
  ],
})

interface Crowd {
  /** The worker's process ID. */
  readonly pid: number
  /** The activity of the first step. */
  readonly activity: string
  readonly start: (number: number) => Promise<WorkflowHandle>
}

/** Starts all runs at the same moment. Throws if one of them fails. */
export async function allAtOnce({ pid, activity, start }: Crowd): Promise<Figures> {
  let peak = 0
  const timer = setInterval(() => (peak = Math.max(peak, megabytes(pid))), 200)
  try {
    const askedMs = Date.now()
    const runs = await Promise.all(Array.from({ length: RUNS }, (_, number) => start(number)))
    // Await the runs one at a time, because waiting for all of them at once would add load.
    for (const run of runs) await run.result()
    const waits: number[] = []
    for (const run of runs) waits.push((await beganMs(run, activity)) - askedMs)
    const p95 = waits.toSorted((a, b) => a - b)[Math.ceil(0.95 * RUNS) - 1] ?? NaN
    return { 'first step of 95 %': p95, 'memory of the worker': peak }
  } finally {
    clearInterval(timer)
  }
}

/** Reads from a run's history when it started an activity. */
async function beganMs(run: WorkflowHandle, activity: string): Promise<number> {
  const events = (await run.fetchHistory()).events ?? []
  const scheduled = events.find(
    (event) => event.activityTaskScheduledEventAttributes?.activityType?.name === activity,
  )
  const time = events.find(
    ({ activityTaskStartedEventAttributes: started }) =>
      started && String(started.scheduledEventId) === String(scheduled?.eventId),
  )?.eventTime
  if (!time) throw new Error(`Run ${run.workflowId} never started ${activity}.`)
  return Number(time.seconds) * 1000 + (time.nanos ?? 0) / 1e6
}
