import type { InputSpec } from './input-spec.ts'
import type { StepBase, Template } from './program.ts'

/** A question to a person. */
export interface Question {
  /** Markdown. */
  readonly message: Template
  /** Roles that may answer. Everybody may by default. */
  readonly by?: readonly string[]
  /** The step fails if nobody has answered after so many milliseconds. */
  readonly expiresMs?: Template
  /** The milliseconds between two reminders. By default the worker and the chat bot have a pace of their own. */
  readonly remindMs?: Template
}

/** Waits for approval. Outputs: who approved (`by`), their `comment`, and when (`at`, ISO 8601 in UTC). */
export interface ApproveStep extends StepBase, Question {
  readonly kind: 'approve'
  /** How many different people must approve. Default: 1. */
  readonly people?: number
  /** True if the person who started the run may not approve. */
  readonly notRequester?: true
}

/** Waits until a person confirms that they did something by hand. The outputs are those of an approval. */
export interface ManualStep extends StepBase, Question {
  readonly kind: 'manual'
  /** Text that the person must type to confirm. */
  readonly confirm?: Template
}

/** Waits until a person gives a value. The outputs are those of an approval, and the `answer`. */
export interface AskStep extends StepBase, Question {
  readonly kind: 'ask'
  /** The type and the bounds of the answer. */
  readonly answer: InputSpec
  /** The values of an enum. */
  readonly values?: Template
  /** The value of an answer that has none. */
  readonly default?: Template
}

export type QuestionStep = ApproveStep | ManualStep | AskStep

export const isQuestion = (step: { readonly kind: string }): step is QuestionStep =>
  step.kind === 'approve' || step.kind === 'manual' || step.kind === 'ask'

/** Has `waitMs` or `time`. */
export interface WaitStep extends StepBase {
  readonly kind: 'wait'
  /** Milliseconds, at most `longestWaitMs`. */
  readonly waitMs?: Template
  readonly time?: TimeTemplates
}

/** Has `until` or `window`. A window always has a `zone`. */
export interface TimeTemplates {
  readonly until?: Template
  readonly window?: Template
  readonly zone?: Template
}
