import { type Answer, no, unknown, yes } from './answer.ts'
import { InputError, isHostFailure, RefusedError } from './failure.ts'

/** Runs the read-only part of an action as a precondition. A refusal maps to `no`, a failed read to `unknown`. */
export async function checkAsPrecondition(plan: () => Promise<unknown>): Promise<Answer> {
  try {
    await plan()
    return yes
  } catch (error) {
    if (error instanceof RefusedError || error instanceof InputError) return no(error.message)
    if (isHostFailure(error)) return unknown(error.message)
    throw error
  }
}
