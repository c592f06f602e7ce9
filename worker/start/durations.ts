import type { Client, WorkflowHandle } from '@temporalio/client'
import { defaultPayloadConverter } from '@temporalio/common'
import { recordOf } from '../../dsl/util/json.ts'
import type { Durations } from '../../workflows/contract/plan.ts'

/**
 * Returns the median duration of each step over a runbook's most recent completed runs. A step's duration is the sum of
 * all its attempts, including time in the task queue. If Temporal cannot list the runs, the result is empty, so that
 * planning does not fail.
 */
export async function readPastDurations(client: Client, runbook: string): Promise<Durations> {
  try {
    return medians(await pastRuns(client, runbook))
  } catch {
    return { runs: 0, byStep: {} }
  }
}

type History = Awaited<ReturnType<WorkflowHandle['fetchHistory']>>
type Event = NonNullable<History['events']>[number]

interface PastRun {
  /** Missing if the run continued as new, because the history then covers only the last part of the run. */
  readonly totalMs?: number
  readonly steps: readonly (readonly [step: string, ms: number])[]
}

const mostRuns = 5

async function pastRuns(client: Client, runbook: string): Promise<readonly PastRun[]> {
  const query = `WorkflowType = "${runbook}" AND ExecutionStatus = "Completed"`
  const runs: PastRun[] = []
  for await (const { workflowId, runId, startTime, closeTime } of client.workflow.list({
    query,
    pageSize: mostRuns,
  })) {
    const history = await client.workflow.getHandle(workflowId, runId).fetchHistory()
    const begun = history.events?.[0]?.workflowExecutionStartedEventAttributes
    const whole = !begun?.continuedExecutionRunId && closeTime !== undefined
    runs.push({
      ...(whole ? { totalMs: closeTime.getTime() - startTime.getTime() } : {}),
      steps: stepsOf(history.events ?? []),
    })
    if (runs.length === mostRuns) break
  }
  return runs
}

/** Returns the duration of each step. Each iteration counts separately. */
function stepsOf(events: readonly Event[]): PastRun['steps'] {
  const scheduledSteps = new Map<string, { readonly step: string; readonly ms: number }>()
  const took = new Map<string, number>()
  for (const event of events) {
    const scheduled = event.activityTaskScheduledEventAttributes
    if (scheduled) {
      const step = stepIn(scheduled.input?.payloads?.[0])
      if (step !== undefined) scheduledSteps.set(String(event.eventId), { step, ms: timeOf(event) })
    }
    const ended =
      event.activityTaskCompletedEventAttributes ??
      event.activityTaskFailedEventAttributes ??
      event.activityTaskTimedOutEventAttributes
    const start = ended && scheduledSteps.get(String(ended.scheduledEventId))
    if (start) took.set(start.step, (took.get(start.step) ?? 0) + timeOf(event) - start.ms)
  }
  return [...took]
}

type Payload = Parameters<typeof defaultPayloadConverter.fromPayload>[0]

/** Returns the step in the input of an activity. Undefined for undo steps and other activities. */
function stepIn(payload: Payload | undefined): string | undefined {
  const { step, undo } = recordOf(payload && defaultPayloadConverter.fromPayload(payload))
  return typeof step === 'string' && undo !== true ? step : undefined
}

function timeOf({ eventTime }: Event): number {
  return Number(eventTime?.seconds ?? 0) * 1000 + Math.round((eventTime?.nanos ?? 0) / 1e6)
}

function medians(runs: readonly PastRun[]): Durations {
  const byStep = new Map<string, number[]>()
  const add = (step: string, ms: number): void => void byStep.set(step, [...(byStep.get(step) ?? []), ms])
  for (const { totalMs, steps } of runs) {
    if (totalMs !== undefined) add('', totalMs)
    for (const [step, ms] of steps) add(step.replace(/\[[^\]]*\]/g, ''), ms)
  }
  return {
    runs: runs.length,
    byStep: Object.fromEntries([...byStep].map(([step, all]) => [step, median(all)])),
  }
}

function median(all: readonly number[]): number {
  const sorted = all.toSorted((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? 0
}
