import type { Client, WorkflowHandle } from '@temporalio/client'
import { defaultPayloadConverter } from '@temporalio/common'
import { timeOf } from '../../audit/collect/fetch-run.ts'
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

/** A step and one of its durations. The step is "" for the whole run. */
type Measured = readonly [step: string, ms: number]

const mostRuns = 5

async function pastRuns(client: Client, runbook: string): Promise<readonly (readonly Measured[])[]> {
  const query = `WorkflowType = "${runbook}" AND ExecutionStatus = "Completed"`
  const runs: Measured[][] = []
  for await (const { workflowId, runId, startTime, closeTime } of client.workflow.list({
    query,
    pageSize: mostRuns,
  })) {
    const events = (await client.workflow.getHandle(workflowId, runId).fetchHistory()).events ?? []
    // If the run continued as new, the history covers only its last part.
    const isPart = events[0]?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId
    const total: Measured[] = isPart || !closeTime ? [] : [['', closeTime.getTime() - startTime.getTime()]]
    runs.push([...total, ...stepsOf(events)])
    if (runs.length === mostRuns) break
  }
  return runs
}

/** Returns the duration of each step. Each iteration counts separately. */
function stepsOf(events: readonly Event[]): readonly Measured[] {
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

function medians(runs: readonly (readonly Measured[])[]): Durations {
  const byStep = new Map<string, number[]>()
  for (const [path, ms] of runs.flat()) {
    const step = path.replace(/\[[^\]]*\]/g, '')
    byStep.set(step, [...(byStep.get(step) ?? []), ms])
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
