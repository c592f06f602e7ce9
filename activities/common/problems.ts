import type { Answer } from './answer.ts'

/** The result of a check. A sentence, and an answer other than `yes`, are problems. `false`, `undefined` and "" are none. */
type Checked = string | false | undefined | Answer | readonly Checked[]

/** Returns the problems that some checks have found, one sentence each. */
export function problemsOf(...checks: readonly Checked[]): string[] {
  return checks.flatMap((checked) => {
    if (!checked) return []
    if (typeof checked === 'string') return [checked]
    if (!('is' in checked)) return problemsOf(...checked)
    return checked.is === 'yes' ? [] : [checked.why]
  })
}
