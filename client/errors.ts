/** The errors that a caller handles differently. Each message says what happened, where, and what to do next. */

/** Temporal or a worker does not answer. Nothing was started, or the outcome is unknown. */
export class Unreachable extends Error {
  override readonly name = 'Unreachable'
}

/** The request is invalid, for example because there is no such run. Nothing was changed. */
export class Rejected extends Error {
  override readonly name = 'Rejected'
}

/** The named run does not exist, or is not open. */
export class NoSuchRun extends Rejected {}

/** Tells whether Temporal has no such run, or none that is open. */
export const isNotFound = (error: unknown): boolean =>
  error instanceof Error && error.name === 'WorkflowNotFoundError'
