import type { GuardName } from '../../dsl/policy/guards.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'

// Each class stands for one decision of the caller. `execute.ts` maps them to Temporal's failures.

/** The request is invalid. A retry cannot help. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

/** The source of a refusal: a guard of the engine, a precondition of the action, or another check. */
type Refuser =
  | { readonly guard: GuardName }
  | { readonly precondition: string }
  | { readonly code: RefusalCode; readonly needs?: Harm }

/** A check or a guard refused the action before it changed anything. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError'
  /** The name of the guard or the precondition, or else a `RefusalCode`. */
  readonly code: string
  /** The guard of the engine that refused, if it was one. */
  readonly guard: GuardName | undefined
  /** The name of the action's precondition that does not hold, if it was one. */
  readonly precondition: string | undefined
  /** The harm that lacks an approval, if that is the reason. */
  readonly needs: Harm | undefined

  constructor(message: string, by: Refuser & ErrorOptions) {
    super(message, by)
    this.code = 'guard' in by ? by.guard : 'precondition' in by ? by.precondition : by.code
    this.guard = 'guard' in by ? by.guard : undefined
    this.precondition = 'precondition' in by ? by.precondition : undefined
    this.needs = 'code' in by ? by.needs : undefined
  }
}

/** Returns the fields by which programs recognize a refusal; none for other errors. */
export function refusalFields(error: unknown): { readonly code?: string; readonly guard?: GuardName } {
  if (error instanceof InputError) return { code: 'invalid-input' satisfies RefusalCode }
  return error instanceof RefusedError ? { code: error.code, ...(error.guard && { guard: error.guard }) } : {}
}

/** The action failed and did not take effect. */
export class ActionError extends Error {
  override readonly name = 'ActionError'
}

/** The action may have taken effect. Check before a retry. */
export class UnknownOutcomeError extends Error {
  override readonly name = 'UnknownOutcomeError'
}

/** Returns true for the errors of a host that does not answer, refuses, or fails a command. */
export function isHostFailure(error: unknown): error is Error {
  return [ActionError, RefusedError, UnknownOutcomeError].some((kind) => error instanceof kind)
}

/** Returns the result of a check, or the error message if it fails. Throws unexpected errors. */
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
