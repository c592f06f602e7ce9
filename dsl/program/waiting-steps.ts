import type { StepBase, Template } from './program.ts'

/** A question to a person. */
export interface Question {
  /** Markdown. */
  readonly message: Template
  /** Roles that may answer. Everybody may by default. */
  readonly by?: readonly string[]
  /** The step fails if nobody has answered after so many milliseconds. */
  readonly expiresMs?: Template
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

export interface WaitStep extends StepBase {
  readonly kind: 'wait'
  /** Milliseconds, at most `longestWaitMs`. */
  readonly waitMs: Template
}
