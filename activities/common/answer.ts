/**
 * The answer to a question about a host or a cluster. A timeout, an error and a host that was not asked are `unknown`,
 * never `no`. `why` is a sentence.
 */
export type Answer =
  | { readonly is: 'yes' }
  | { readonly is: 'no'; readonly why: string }
  | { readonly is: 'unknown'; readonly why: string }

export const yes: Answer = { is: 'yes' }

export const no = (why: string): Answer => ({ is: 'no', why })

export const unknown = (why: string): Answer => ({ is: 'unknown', why })

/** Returns `yes` if there is no problem, else `no` with all of them. Each problem is a sentence. */
export const unlessProblems = (problems: readonly (string | undefined)[]): Answer =>
  allOf(problems.map((why) => (why === undefined ? yes : no(why))))

/** Combines answers with "and": one `no` is enough for `no`, and `yes` needs all. Keeps every reason. */
export function allOf(answers: readonly Answer[]): Answer {
  const reasons = answers.flatMap((answer) => (answer.is === 'yes' ? [] : [answer.why]))
  if (reasons.length === 0) return yes
  const why = [...new Set(reasons)].join(' ')
  return answers.some(({ is }) => is === 'no') ? no(why) : unknown(why)
}
