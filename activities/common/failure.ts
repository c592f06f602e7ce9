import type { GuardName } from '../../dsl/policy/guards.ts'
import type { Harm } from '../../dsl/program/harm.ts'

// Each class stands for one decision of the caller. `execute.ts` maps them to Temporal's failures.

/** The request is invalid. A retry cannot help. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

/** A check or a guard refused the action before it changed anything. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError'
  /** The guard of the engine that refused, if it was one. */
  readonly guard: GuardName | undefined
  /** The name of the action's precondition that does not hold, if it was one. */
  readonly precondition: string | undefined
  /** The harm that lacks an approval, if that is the reason. */
  readonly needs: Harm | undefined

  constructor(
    message: string,
    options: ErrorOptions & {
      readonly guard?: GuardName
      readonly precondition?: string
      readonly needs?: Harm
    } = {},
  ) {
    super(message, options)
    this.guard = options.guard
    this.precondition = options.precondition
    this.needs = options.needs
  }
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
