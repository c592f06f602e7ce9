import { z } from 'zod'
import { errorOf } from '../dsl/util/attempt.ts'
import { isRecord } from '../dsl/util/json.ts'
import { present } from '../dsl/util/text.ts'

/** A test can expect parts of a text or of a list of texts, such as a file's content or a command's arguments. */

const part = z.string().min(1)
const compiled = (pattern: string): RegExp => new RegExp(pattern, 'mu')
const pattern = part.superRefine((written, context) => {
  const error = errorOf(() => compiled(written))
  if (error !== undefined) context.addIssue({ code: 'custom', message: `Invalid pattern: ${error}.` })
})
const oneOrMore = (one: z.ZodString) => z.union([one, z.array(one).min(1)]).optional()

export const partialTextSchema = z.strictObject({
  contains: oneOrMore(part).describe('Text that must occur.'),
  lacks: oneOrMore(part).describe('Text that must not occur.'),
  matches: oneOrMore(pattern).describe(
    'A regular expression that must match. `^` and `$` match at each line.',
  ),
})

export const isPartialText = (expected: unknown): boolean =>
  isRecord(expected) && Object.keys(expected).some((key) => Object.hasOwn(partialTextSchema.shape, key))

/** Returns the text of a value, with one line for each item of a list. Undefined for other values. */
export function textIn(actual: unknown): string | undefined {
  const items: readonly unknown[] = Array.isArray(actual) ? actual : [actual]
  return items.every((item) => typeof item === 'string') ? items.join('\n') : undefined
}

/** Returns the ways in which a text differs from what is expected of it. */
export function partialTextMisses(expected: unknown, text: string): readonly string[] {
  const { data } = partialTextSchema.safeParse(expected)
  if (data === undefined) return ['is text, which needs "contains", "lacks" or "matches"']
  const { contains = [], lacks = [], matches = [] } = data
  return present([
    ...[contains].flat().map((one) => !text.includes(one) && `does not contain ${JSON.stringify(one)}`),
    ...[lacks].flat().map((one) => text.includes(one) && `contains ${JSON.stringify(one)}`),
    ...[matches].flat().map((one) => !compiled(one).test(text) && `does not match /${one}/`),
  ])
}
