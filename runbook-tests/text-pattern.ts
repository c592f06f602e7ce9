import { errorOf } from '../dsl/util/attempt.ts'
/** True if the text matches a test's expectation, which is a substring or a pattern between slashes. */
export function matchesText(expected: string, text: string): boolean {
  const pattern = patternOf(expected)
  return pattern === undefined ? text.includes(expected) : compiled(pattern).test(text)
}

/** Returns the error in a pattern, or undefined if it is valid. */
export function textPatternProblem(expected: string): string | undefined {
  const pattern = patternOf(expected)
  const error = pattern && errorOf(() => compiled(pattern))
  return error && `Invalid pattern: ${error}.`
}

const patternOf = (expected: string): string | undefined => /^\/(.+)\/$/s.exec(expected)?.[1]

const compiled = (pattern: string): RegExp => new RegExp(pattern, 'su')
