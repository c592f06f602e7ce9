import { asText, render } from '../../dsl/expression/expression.ts'
import type { Json, NotifyStep } from '../../dsl/program/program.ts'
import type { Notice, StepResult, NoticeResult } from '../contract/ports.ts'
import { renderText } from './summary.ts'
import { messageOf, shortened } from '../../dsl/util/text.ts'
import { isJsonList, type Values } from '../../dsl/util/json.ts'

/**
 * The notice of a step. `…` stands for values that cannot be evaluated, so that people learn the rest. If the list of
 * channels is invalid, no notice can be sent, and the result says so.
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
  if (!isJsonList(value)) throw new Error(`"to" needs a list of channels, not ${asText(value)}`)
  return value.map(asText)
}

/** The step counts as done only if every channel took the notice. */
export function toldResult({ told, failed }: NoticeResult): Pick<StepResult, 'status' | 'note'> {
  if (told.length + failed.length === 0)
    return { status: 'done', note: 'shown here only: no channel is configured' }
  const parts = [
    ...(told.length === 0 ? [] : [`told ${told.join(', ')}`]),
    ...failed.map(({ channel, reason }) => `${channel} was not told: ${reason}`),
  ]
  return { status: failed.length === 0 ? 'done' : 'failed', note: parts.join('; ') }
}
