/**
 * The result of a check on a host or a cluster. A timeout, an error or a host that was not queried yields `unknown`,
 * never `no`. `why` is a human-readable sentence. `code` identifies the reason for callers that need to branch on it.
 */
export type Answer =
  | { readonly is: 'yes' }
  | { readonly is: 'no'; readonly why: string; readonly code?: string }
  | { readonly is: 'unknown'; readonly why: string; readonly code?: string }

export const yes: Answer = { is: 'yes' }

export const no = (why: string, code?: string): Answer => ({ is: 'no', why, ...(code && { code }) })

export const unknown = (why: string, code?: string): Answer => ({ is: 'unknown', why, ...(code && { code }) })

/** Returns `yes` if there are no problems, otherwise a `no` that lists them. Each problem is a sentence. */
export const unlessProblems = (problems: readonly (string | undefined)[]): Answer =>
  allOf(problems.map((why) => (why === undefined ? yes : no(why))))

/**
 * Combines answers with a logical AND: any `no` gives `no`, and `yes` requires all to be `yes`. Keeps every reason, and
 * the code of the first answer that determines the result.
 */
export function allOf(answers: readonly Answer[]): Answer {
  const unmet = answers.filter((answer) => answer.is !== 'yes')
  const deciding = unmet.find(({ is }) => is === 'no') ?? unmet[0]
  return deciding ? { ...deciding, why: [...new Set(unmet.map(({ why }) => why))].join(' ') } : yes
}
