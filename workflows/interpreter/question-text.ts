import { elapsed } from '../../dsl/util/duration.ts'
import { shortened } from '../../dsl/util/text.ts'
import type { Waiting } from '../contract/ports.ts'

export function waitedFor({ approval }: Waiting): string {
  if (approval === undefined) return 'a decision'
  if (approval.request) return 'a confirmation'
  return approval.answer ? 'an answer' : approval.manual ? 'manual work' : 'an approval'
}

/** A question in a notice. It follows the name of the run. A reminder has `waitedMs`. */
export function questionText(waiting: Waiting, waitedMs?: number): string {
  const { approval, failure } = waiting
  const verb = waitedMs === undefined ? 'waits' : `has waited ${elapsed(waitedMs)}`
  const whole = approval?.message.replaceAll('**', '').trim() ?? failure.message
  // A recovery names its loss before its evidence, and other questions say at their end what an approval means.
  const message =
    whole.length > 2500 ? `${shortened(whole, 1900)}\n${whole.slice(-599).replace(/^\S*/, '…')}` : whole
  return `${verb} for ${waitedFor(waiting)}: ${failure.summary}\n${message}`
}
