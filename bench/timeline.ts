import type { Client } from '@temporalio/client'
import { defaultPayloadConverter, optionalTsToMs } from '@temporalio/common'

/** The seconds of the minute, by which a step and a gap between writes can be matched. */
export const clockText = (ms: number): string => new Date(ms).toISOString().slice(14, 22)

/** Returns a line for each activity of the newest run: when it began, and how long it took. */
export async function lastTimeline(client: Client): Promise<string> {
  for await (const { workflowId } of client.workflow.list({ query: 'QuorateRunbook IS NOT NULL' })) {
    return timelineOf(client, workflowId)
  }
  return ''
}

export async function timelineOf(client: Client, workflowId: string): Promise<string> {
  const events = (await client.workflow.getHandle(workflowId).fetchHistory()).events ?? []
  const lines = events.flatMap(({ activityTaskCompletedEventAttributes: done, eventTime }) => {
    const begin = done && events[Number(done.scheduledEventId) - 1]
    if (!begin) return []
    const [fromMs = 0, untilMs = 0] = [begin.eventTime, eventTime].map(optionalTsToMs)
    const { summary } = begin.userMetadata ?? {}
    const name = summary
      ? defaultPayloadConverter.fromPayload<string>(summary)
      : begin.activityTaskScheduledEventAttributes?.activityType?.name
    return `${clockText(fromMs)} ${String(untilMs - fromMs).padStart(6)} ms  ${name}`
  })
  return lines.toSorted().join('\n')
}
