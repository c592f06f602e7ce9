import { CancelledFailure, ContinueAsNew, isCancellation, upsertMemo } from '@temporalio/workflow'
import { ActivityFailure, ApplicationFailure } from '@temporalio/common'
import type { EndType, FailureDetails } from '../contract/run-api.ts'
import { withoutStack } from '../decisions/update-argument.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { defined } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** Creates the failure that ends a run. The type is for clients, and the message is for users. */
export function failure(type: EndType, message: string, details: FailureDetails = {}): ApplicationFailure {
  const coded = type === 'InputError' ? { code: 'invalid-input' satisfies RefusalCode, ...details } : details
  return withoutStack(ApplicationFailure.create({ message, type, nonRetryable: true, details: [coded] }))
}

/**
 * Converts an unexpected error to a failure that ends the run. Otherwise Temporal would silently retry the workflow
 * task forever.
 */
export function asEndFailure(error: unknown): unknown {
  if (error instanceof ContinueAsNew || error instanceof ApplicationFailure || isCancellation(error))
    return error
  if (error instanceof Error && error.name === 'DeterminismViolationError') return error
  if (error instanceof ActivityFailure) return ofActivity(error)
  return failure(
    'InternalError',
    `Internal error: ${messageOf(error)}. The run has stopped and will make no further changes. This is a bug in Quorate. Please report it.`,
  )
}

function ofActivity({ cause, activityType }: ActivityFailure): ApplicationFailure {
  const message = cause?.message ?? 'no reason was given'
  if (cause instanceof ApplicationFailure && cause.type === 'InputError')
    return failure('InputError', message)
  return failure('InternalError', `${activityType} failed: ${message}.`)
}

/** Creates the error that ends a run as cancelled. Clients read the outcome from the memo. */
export function cancelled(outcome: string, details?: FailureDetails): CancelledFailure {
  upsertMemo({ outcome, ...defined({ details }) })
  return new CancelledFailure(outcome)
}
