import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'

/** Makes one error of those of several hosts. Its outcome is unknown if that of any of them is. `more` is appended. */
export function combinedFailure(failures: readonly Error[], more = ''): Error {
  const text = `${[...new Set(failures.map(({ message }) => message))].join(' ')}${more}`
  const isUnknown = failures.some((failure) => failure instanceof UnknownOutcomeError)
  return new (isUnknown ? UnknownOutcomeError : ActionError)(text, { cause: failures[0] })
}
