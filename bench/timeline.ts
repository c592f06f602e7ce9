import type { Client } from '@temporalio/client'
import { defaultPayloadConverter, optionalTsToMs } from '@temporalio/common'

/** Formats a time as minutes and seconds, for matching steps with write gaps. */
export const clockText = (ms: number): string => new Date(ms).toISOString().slice(14, 22)

/** Returns one line per activity of the newest run, with its start time and duration. */
export async function fetchLastTimeline(client: Client): Promise<string> {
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
