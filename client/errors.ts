import type { FirstDecision } from '../workflows/contract/run-api.ts'

/** Errors that callers need to tell apart. Each message says what happened, where, and what to do next. */

/** Temporal or a worker did not respond. Nothing was started, or the outcome is unknown. */
export class Unreachable extends Error {
  override readonly name = 'Unreachable'
}

/** The request is invalid, for example because there is no such run. Nothing was changed. */
export class Rejected extends Error {
  override readonly name = 'Rejected'
}

/** The decision came second, and differs from the first or may be meant for another question. Nothing was changed. */
export class AlreadyDecided extends Rejected {
  readonly first: FirstDecision

  constructor(message: string, first: FirstDecision) {
    super(message)
    this.first = first
  }
}

/** The named run does not exist or is not active. */
export class NoSuchRun extends Rejected {}

/** Checks whether an error means that the run does not exist in Temporal or is no longer active. */
export const isNotFound = (error: unknown): boolean =>
  error instanceof Error && error.name === 'WorkflowNotFoundError'

/** Resolves to undefined if the run does not exist in Temporal or is no longer active. */
export const unlessNotFound = <Answer>(request: Promise<Answer>): Promise<Answer | undefined> =>
  request.catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)))
