import { randomUUID } from 'node:crypto'
import { defaultPayloadConverter } from '@temporalio/common'
import type { TemporalConnection } from '../../client/connection.ts'
import { until } from './until.ts'

/** The name and the input of an activity. */
export type ActivityCall = readonly [name: string, input: unknown]

/**
 * Does what any client with write access to the lab's namespace can do: takes a workflow task from a queue and responds
 * by scheduling activities for Quorate's workers. Returns a function that waits for their outcomes: the type of each
 * failure, or `completed`.
 */
export async function scheduleAsWorker(
  { client, namespace }: TemporalConnection,
  queue: string,
  workflowId: string,
  calls: readonly ActivityCall[],
): Promise<() => Promise<readonly string[]>> {
  const service = client.workflowService
  const batch = randomUUID()
  // Clients would start no runs while a poller without a version is listed.
  const identity = 'stranger quorate/0.5.0'
  const poll = () =>
    client.withDeadline(Date.now() + 70_000, () =>
      service.pollWorkflowTaskQueue({ namespace, taskQueue: { name: queue }, identity }),
    )
  let task = await poll()
  while (task.workflowExecution?.workflowId !== workflowId) task = await poll()
  await service.respondWorkflowTaskCompleted({
    namespace,
    taskToken: task.taskToken,
    commands: calls.map(([name, input], at) => ({
      commandType: 1,
      scheduleActivityTaskCommandAttributes: {
        activityId: `${batch}-${at}`,
        activityType: { name },
        taskQueue: { name: 'quorate' },
        input: { payloads: [defaultPayloadConverter.toPayload(input)] },
        startToCloseTimeout: { seconds: 120 as never },
        retryPolicy: { maximumAttempts: 1 },
      },
    })),
  })
  return async () => {
    let ends: (string | undefined)[] = []
    await until('the activities to end', async () => {
      const events = (await client.workflow.getHandle(workflowId).fetchHistory()).events ?? []
      ends = calls.map((_, at) => {
        const scheduled = events.find(
          (event) => event.activityTaskScheduledEventAttributes?.activityId === `${batch}-${at}`,
        )
        const isOwn = (end?: { scheduledEventId?: unknown } | null) =>
          String(end?.scheduledEventId) === String(scheduled?.eventId)
        const failure = events.map((event) => event.activityTaskFailedEventAttributes).find(isOwn)?.failure
        const isCompleted = events.some((event) => isOwn(event.activityTaskCompletedEventAttributes))
        return isCompleted ? 'completed' : (failure?.applicationFailureInfo?.type ?? undefined)
      })
      return ends.every((end) => end !== undefined)
    })
    return ends.map(String)
  }
}
