import type { Answer } from './answer.ts'

/**
 * The result of a check. A message or any answer other than `yes` is a problem; `false`, `undefined` and "" are not.
 */
type Checked = string | false | undefined | Answer | readonly Checked[]

/** Collects the problems that the checks found, as one sentence per problem. */
export function problemsOf(...checks: readonly Checked[]): string[] {
  return checks.flatMap((checked) => {
    if (!checked) return []
    if (typeof checked === 'string') return [checked]
    if (!('is' in checked)) return problemsOf(...checked)
    return checked.is === 'yes' ? [] : [checked.why]
  })
}
