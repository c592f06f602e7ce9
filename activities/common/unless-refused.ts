import { type Answer, no, yes } from './answer.ts'
import { RefusedError } from './failure.ts'

/**
 * Builds a precondition check from the read-only part of an action, so that the check and the action refuse for the
 * same reasons. Unlike `answerOf`, the check rethrows guard refusals and read failures.
 */
export function unlessRefused<Words extends readonly unknown[]>(
  plan: (...words: Words) => Promise<unknown>,
): (...words: Words) => Promise<Answer> {
  return async (...words) => {
    try {
      await plan(...words)
      return yes
    } catch (error) {
      if (error instanceof RefusedError && error.precondition !== undefined) return no(error.message)
      throw error
    }
  }
}
