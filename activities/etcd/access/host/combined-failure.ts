import { ActionError, UnknownOutcomeError } from '../../../common/failure.ts'

/** Combines errors from several hosts and appends `more`. The outcome is unknown if it is unknown on any host. */
export function combinedFailure(failures: readonly Error[], more = ''): Error {
  const text = `${[...new Set(failures.map(({ message }) => message))].join(' ')}${more}`
  const isUnknown = failures.some((failure) => failure instanceof UnknownOutcomeError)
  return new (isUnknown ? UnknownOutcomeError : ActionError)(text, { cause: failures[0] })
}
