/** The possible answers to a run's questions, in display order. */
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

/** All decisions that can be made on a run. */
export const decisionNames = [...answerNames, 'pause', 'resume'] as const

export type DecisionName = (typeof decisionNames)[number]

/** Formats a decision: `approve`, or `answer “prune”` if it has a value. */
export const decisionText = (decision: string, value: string | undefined): string =>
  value === undefined ? decision : `${decision} “${value}”`

export const participles = { approve: 'approved', confirm: 'confirmed', answer: 'answered' } as const

/** Returns the decision that lets a run continue past a question. */
export const consentTo = (question: {
  readonly manual?: true
  readonly request?: true
  readonly answer?: object
}): keyof typeof participles =>
  question.answer ? 'answer' : (question.manual ?? question.request) ? 'confirm' : 'approve'
