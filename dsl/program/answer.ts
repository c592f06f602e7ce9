import { bytesText, durationText, parseBytes } from '../util/duration.ts'
import { isJsonList, type Json } from '../util/json.ts'
import { shortened } from '../util/text.ts'
import { expectedValue, type InputSpec, type InputType } from './input-spec.ts'

/** The types of inputs that a person can be asked for. */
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

/** The characters of an answer. Those of a list are counted as JSON. */
export const longestAnswer = 1000
const mostValues = 100
const longestValues = 4000

/** Checks the values that a person may choose from. The message continues `"values"`. */
export function checkChoices(
  given: Json,
):
  | { readonly ok: true; readonly values: readonly string[] }
  | { readonly ok: false; readonly message: string } {
  if (!isJsonList(given) || !given.every((value) => typeof value === 'string'))
    return { ok: false, message: `must be a list of strings, not ${shortened(JSON.stringify(given), 60)}` }
  const values = [...new Set(given)]
  if (values.length === 0) return { ok: false, message: 'is empty, so there is nothing to choose' }
  if (values.length > mostValues || values.join('').length > longestValues)
    return {
      ok: false,
      message: `may have at most ${mostValues} items, with ${longestValues} characters in all`,
    }
  const odd = values.find((value) => !/^\S(.*\S)?$/.test(value) || value.length > longestAnswer)
  if (odd === undefined) return { ok: true, values }
  const message = `has ${shortened(JSON.stringify(odd), 60)}, which nobody could type: a value is one line of 1 to ${longestAnswer} characters, without blanks at its ends`
  return { ok: false, message }
}

/** `The answer is an integer, at least 1, at most 5. The default is 2.` */
export function answerRule(spec: InputSpec): string {
  const { type, values, pattern, min, max } = spec
  const unit = type === 'string' ? ' characters' : type === 'list' ? ' items' : ''
  const parts = [
    values === undefined
      ? expectedValue(spec)
      : `one of ${values.map((one) => JSON.stringify(one)).join(', ')}`,
    ...(type === 'list' ? ['with commas between them'] : []),
    ...(min === undefined ? [] : [`at least ${answerText(spec, min)}${unit}`]),
    ...(max === undefined ? [] : [`at most ${answerText(spec, max)}${unit}`]),
    ...(pattern === undefined ? [] : [`matching ${pattern}`]),
  ]
  const { default: otherwise } = spec
  const shown =
    otherwise === undefined || typeof otherwise === 'string'
      ? JSON.stringify(otherwise)
      : answerText(spec, otherwise)
  return `The answer is ${parts.join(', ')}.${otherwise === undefined ? '' : ` The default is ${shown}.`}`
}

/** A checked value as people write it. Nothing is rounded, because the text is recorded. */
export function answerText({ type }: Pick<InputSpec, 'type'>, value: Json): string {
  if (typeof value !== 'number') return typeof value === 'string' ? value : JSON.stringify(value)
  if (type === 'duration') return durationText(value)
  if (type !== 'bytes') return String(value)
  return parseBytes(bytesText(value)) === value ? bytesText(value) : `${value} B`
}
