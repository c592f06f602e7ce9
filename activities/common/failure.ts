import type { ClusterStatus } from '../../dsl/inventory/member-status.ts'
import type { GuardName } from '../../dsl/policy/guards.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'

// Each error class needs different handling by the caller. `execute.ts` maps the classes to Temporal failures.

/** Thrown when a request is invalid. Retrying will not help. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

/** The source of a refusal: an engine guard, a precondition of the action, or another check. */
type Refuser =
  | { readonly guard: GuardName; readonly sight?: ClusterStatus | undefined }
  | { readonly precondition: string }
  | { readonly code: RefusalCode; readonly needs?: Harm }

/** Thrown when a check or a guard refuses an action before the action has changed anything. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError'
  /** The name of the guard or the precondition, or else a `RefusalCode`. */
  readonly code: string
  /** The engine guard that refused the action, if any. */
  readonly guard: GuardName | undefined
  /** The name of the precondition that failed, if any. */
  readonly precondition: string | undefined
  /** If the action was refused for lack of approval: the impact, such as an outage, that must be approved. */
  readonly needs: Harm | undefined
  /** The members as the guard saw them. The run shows them beside the refusal. */
  readonly sight: ClusterStatus | undefined

  constructor(message: string, by: Refuser & ErrorOptions) {
    super(message, by)
    this.code = 'guard' in by ? by.guard : 'precondition' in by ? by.precondition : by.code
    this.guard = 'guard' in by ? by.guard : undefined
    this.precondition = 'precondition' in by ? by.precondition : undefined
    this.needs = 'code' in by ? by.needs : undefined
    this.sight = 'guard' in by ? by.sight : undefined
  }
}

/** Returns the machine-readable fields of a refusal, or no fields for other errors. */
export function refusalFields(error: unknown): { readonly code?: string; readonly guard?: GuardName } {
  if (error instanceof InputError) return { code: 'invalid-input' satisfies RefusalCode }
  return error instanceof RefusedError ? { code: error.code, ...(error.guard && { guard: error.guard }) } : {}
}

/** Thrown when an action failed and did not take effect. */
export class ActionError extends Error {
  override readonly name = 'ActionError'
}

/** Thrown when an action may have taken effect. Check the actual state before retrying. */
export class UnknownOutcomeError extends Error {
  override readonly name = 'UnknownOutcomeError'
  /** Set if this attempt was refused after an earlier one may have begun. */
  readonly code: RefusalCode | undefined

  constructor(message: string, options?: ErrorOptions & { readonly code?: RefusalCode }) {
    super(message, options)
    this.code = options?.code
  }
}

/** Returns true if the error means that a host did not respond, refused the request or failed a command. */
export function isHostFailure(error: unknown): error is Error {
  return [ActionError, RefusedError, UnknownOutcomeError].some((kind) => error instanceof kind)
}

/** Returns the result of a check, or the error message if it fails. Rethrows unexpected errors. */
export async function attempt<Value>(
  ask: () => Promise<Value>,
): Promise<{ readonly value: Value } | { readonly why: string }> {
  try {
    return { value: await ask() }
  } catch (error) {
    if (isHostFailure(error) || error instanceof InputError) return { why: error.message }
    throw error
  }
}
