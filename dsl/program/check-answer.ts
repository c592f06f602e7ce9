import type { Json } from '../util/json.ts'
import { shortened } from '../util/text.ts'
import { answerRule } from './answer.ts'
import type { InputSpec } from './input-spec.ts'
import { type CheckedValue, checkValue } from './inputs.ts'

/** Validates a user's answer. An empty answer selects the default. The message consists of full sentences. */
export function checkAnswer(spec: InputSpec, sent: Json | undefined): CheckedValue {
  const refused = (why: string): CheckedValue => ({ ok: false, message: `${why} The question remains open.` })
  if (sent === undefined || sent === '')
    return spec.default === undefined
      ? refused(`No value was given. ${answerRule(spec)}`)
      : { ok: true, value: spec.default }
  // An answer of 30 must not be read as milliseconds, and for an enum, 42 means the value "42".
  const isText =
    spec.type === 'duration' ? typeof sent === 'number' : spec.type === 'enum' && Number.isSafeInteger(sent)
  const checked = checkValue(spec, isText ? JSON.stringify(sent) : sent)
  if (checked.ok) return checked
  return refused(`${shortened(JSON.stringify(sent), 60)} is not a valid answer. ${answerRule(spec)}`)
}
