import { bytesText, durationText, parseBytes } from '../util/duration.ts'
import { isJsonList, type Json } from '../util/json.ts'
import { countOf, shortened } from '../util/text.ts'
import { expectedValue, type InputSpec, type InputType } from './input-spec.ts'
import { type CheckedValue, checkValue } from './inputs.ts'

/** The input types that a user can be asked for. */
export const answerTypes = [
  'string',
  'integer',
  'boolean',
  'duration',
  'bytes',
  'enum',
  'list',
  'snapshot',
] as const satisfies readonly InputType[]

/** The maximum length of an answer in characters. A list is measured as JSON. */
export const longestAnswer = 1000
const mostValues = 100
const longestValues = 4000

/** Validates the choices offered to a user. The message completes a sentence that starts with `"values"`. */
export function checkChoices(given: Json): CheckedValue<readonly string[]> {
  if (!isJsonList(given) || !given.every((value) => typeof value === 'string'))
    return { ok: false, message: `must be a list of strings, not ${shortened(JSON.stringify(given), 60)}` }
  const values = [...new Set(given)]
  if (values.length === 0) return { ok: false, message: 'is empty, so there is nothing to choose from' }
  if (values.length > mostValues || values.join('').length > longestValues)
    return {
      ok: false,
      message: `can have at most ${mostValues} items and ${longestValues} characters in total`,
    }
  const odd = values.find((value) => !/^\S(.*\S)?$/.test(value) || value.length > longestAnswer)
  if (odd === undefined) return { ok: true, value: values }
  const message = `contains ${shortened(JSON.stringify(odd), 60)}, which cannot be typed as an answer: each value must be a single line of 1 to ${longestAnswer} characters with no leading or trailing whitespace`
  return { ok: false, message }
}

/** Describes the valid answers: `The answer must be an integer, at least 1, at most 5. The default is 2.` */
export function answerRule(spec: InputSpec): string {
  const { type, values, pattern, min, max } = spec
  const unit = type === 'string' ? 'character' : type === 'list' ? 'item' : undefined
  const amount = (bound: number) => (unit ? countOf(bound, unit) : answerText(spec, bound))
  const parts = [
    values === undefined
      ? expectedValue(spec)
      : `one of ${values.map((one) => JSON.stringify(one)).join(', ')}`,
    ...(type === 'list' ? ['separated by commas'] : []),
    ...(min === undefined ? [] : [`at least ${amount(min)}`]),
    ...(max === undefined ? [] : [`at most ${amount(max)}`]),
    ...(pattern === undefined ? [] : [`matching ${pattern}`]),
  ]
  const { default: otherwise } = spec
  const shown =
    otherwise === undefined || typeof otherwise === 'string'
      ? JSON.stringify(otherwise)
      : answerText(spec, otherwise)
  return `The answer must be ${parts.join(', ')}.${otherwise === undefined ? '' : ` The default is ${shown}.`}`
}

/** Formats a validated value as a user would type it. Nothing is rounded, because the text is recorded. */
export function answerText({ type }: Pick<InputSpec, 'type'>, value: Json): string {
  if (typeof value !== 'number') return typeof value === 'string' ? value : JSON.stringify(value)
  if (type === 'duration') return durationText(value)
  if (type !== 'bytes') return String(value)
  return parseBytes(bytesText(value)) === value ? bytesText(value) : `${value} B`
}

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
