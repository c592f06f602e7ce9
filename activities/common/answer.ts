/**
 * The answer to a question about a host or a cluster. A timeout, an error and a host that was not asked are `unknown`,
 * never `no`. `why` is a sentence for people. `code` names the reason, where a program has to tell it from others.
 */
export type Answer =
  | { readonly is: 'yes' }
  | { readonly is: 'no'; readonly why: string; readonly code?: string }
  | { readonly is: 'unknown'; readonly why: string; readonly code?: string }

export const yes: Answer = { is: 'yes' }

export const no = (why: string, code?: string): Answer => ({ is: 'no', why, ...(code && { code }) })

export const unknown = (why: string, code?: string): Answer => ({ is: 'unknown', why, ...(code && { code }) })

/** Returns `yes` if there is no problem, else `no` with all of them. Each problem is a sentence. */
export const unlessProblems = (problems: readonly (string | undefined)[]): Answer =>
  allOf(problems.map((why) => (why === undefined ? yes : no(why))))

/**
 * Combines answers with "and": one `no` is enough for `no`, and `yes` needs all. Keeps every reason, and the code of the
 * first answer that decides.
 */
export function allOf(answers: readonly Answer[]): Answer {
  const unmet = answers.filter((answer) => answer.is !== 'yes')
  const deciding = unmet.find(({ is }) => is === 'no') ?? unmet[0]
  return deciding ? { ...deciding, why: [...new Set(unmet.map(({ why }) => why))].join(' ') } : yes
}
