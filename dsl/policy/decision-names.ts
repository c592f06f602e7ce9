/** The answers to questions of a run, in the order in which they are offered. */
export const answerNames = [
  'approve',
  'reject',
  'confirm',
  'answer',
  'retry',
  'skip',
  'rollback',
  'abort',
] as const

/** All decisions about a run. */
export const decisionNames = [...answerNames, 'pause', 'resume'] as const

export type DecisionName = (typeof decisionNames)[number]

/** `approve`, or `answer “prune”` for a decision with a value. */
export const decisionText = (decision: string, value: string | undefined): string =>
  value === undefined ? decision : `${decision} “${value}”`

export const participles = { approve: 'approved', confirm: 'confirmed', answer: 'answered' } as const

/** The decision that lets a run go on after a question. */
export const consentTo = (question: {
  readonly manual?: true
  readonly request?: true
  readonly answer?: object
}): keyof typeof participles =>
  question.answer ? 'answer' : (question.manual ?? question.request) ? 'confirm' : 'approve'
