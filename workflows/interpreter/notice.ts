import { asText, render } from '../../dsl/expression/expression.ts'
import type { Json, NotifyStep } from '../../dsl/program/program.ts'
import type { Notice, StepResult, NoticeResult } from '../contract/ports.ts'
import { renderText } from './summary.ts'
import { messageOf, shortened } from '../../dsl/util/text.ts'
import { isJsonList, type Values } from '../../dsl/util/json.ts'

/**
 * Builds a step's notification. Values that cannot be evaluated are replaced with `…` so that the notification is still
 * sent. If the channel list is invalid, returns a failed result instead.
 */
export function noticeOf(
  step: NotifyStep,
  path: string,
  summary: string,
  values: Values,
): Notice | NoticeResult {
  const notice = { step: path, summary, text: shortened(renderText(step.message, values), 4000) }
  if (step.to === undefined) return notice
  try {
    return { ...notice, to: channelsOf(render(step.to, values)) }
  } catch (error) {
    return { told: [], failed: [{ channel: 'anybody', reason: messageOf(error) }] }
  }
}

function channelsOf(value: Json): readonly string[] {
  if (!isJsonList(value)) throw new Error(`"to" must be a list of channels, not ${asText(value)}`)
  return value.map(asText)
}

/** Returns the result of a `notify` step. It counts as done only if every channel accepted the notification. */
export function notificationStepResult({ told, failed }: NoticeResult): Pick<StepResult, 'status' | 'note'> {
  if (told.length + failed.length === 0)
    return { status: 'done', note: 'shown here only: no channel is configured' }
  const parts = [
    ...(told.length === 0 ? [] : [`notified ${told.join(', ')}`]),
    ...failed.map(({ channel, reason }) => `could not notify ${channel}: ${reason}`),
  ]
  return { status: failed.length === 0 ? 'done' : 'failed', note: parts.join('; ') }
}
