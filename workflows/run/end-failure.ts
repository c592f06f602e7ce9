import { ActivityFailure, ApplicationFailure } from '@temporalio/common'
import { ContinueAsNew, isCancellation } from '@temporalio/workflow'
import type { EndType, FailureDetails } from '../contract/run-api.ts'
import { withoutStack } from '../decisions/update-argument.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** The failure that a run ends with. Clients read its type, people its message. */
export function failure(type: EndType, message: string, details: FailureDetails = {}): ApplicationFailure {
  const coded = type === 'InputError' ? { code: 'invalid-input' satisfies RefusalCode, ...details } : details
  return withoutStack(ApplicationFailure.create({ message, type, nonRetryable: true, details: [coded] }))
}

/**
 * Turns an unexpected error into a failure that ends the run. Temporal would retry the workflow task for ever
 * otherwise, and nobody would notice.
 */
export function asEndFailure(error: unknown): unknown {
  if (error instanceof ContinueAsNew || error instanceof ApplicationFailure || isCancellation(error))
    return error
  if (error instanceof Error && error.name === 'DeterminismViolationError') return error
  if (error instanceof ActivityFailure) return ofActivity(error)
  return failure(
    'InternalError',
    `Quorate has a bug: ${messageOf(error)}. The run ends here, and everything stays as it is. Please report this.`,
  )
}

function ofActivity({ cause, activityType }: ActivityFailure): ApplicationFailure {
  const message = cause?.message ?? 'no reason was given'
  if (cause instanceof ApplicationFailure && cause.type === 'InputError')
    return failure('InputError', message)
  return failure('InternalError', `${activityType} failed: ${message}.`)
}
