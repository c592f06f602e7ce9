import { type Answer, no, unknown, yes } from './answer.ts'
import { InputError, isHostFailure, RefusedError } from './failure.ts'

/** Runs the reading part of an action for a precondition. A refusal is `no`, and a failure to read is `unknown`. */
export async function answerOf(plan: () => Promise<unknown>): Promise<Answer> {
  try {
    await plan()
    return yes
  } catch (error) {
    if (error instanceof RefusedError || error instanceof InputError) return no(error.message)
    if (isHostFailure(error)) return unknown(error.message)
    throw error
  }
}
