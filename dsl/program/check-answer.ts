import type { Json } from '../util/json.ts'
import { shortened } from '../util/text.ts'
import { answerRule } from './answer.ts'
import type { InputSpec } from './input-spec.ts'
import { type CheckedValue, checkValue } from './inputs.ts'

/** Checks what a person has sent. No value means the default. The message is whole sentences. */
export function checkAnswer(spec: InputSpec, sent: Json | undefined): CheckedValue {
  const refused = (why: string): CheckedValue => ({ ok: false, message: `${why} The question stays open.` })
  if (sent === undefined || sent === '')
    return spec.default === undefined
      ? refused(`The answer has no value. ${answerRule(spec)}`)
      : { ok: true, value: spec.default }
  // A person who answers 30 does not mean milliseconds, and 42 is the value "42" of an enum.
  const isText =
    spec.type === 'duration' ? typeof sent === 'number' : spec.type === 'enum' && Number.isSafeInteger(sent)
  const checked = checkValue(spec, isText ? JSON.stringify(sent) : sent)
  if (checked.ok) return checked
  return refused(`${shortened(JSON.stringify(sent), 60)} is not allowed. ${answerRule(spec)}`)
}
