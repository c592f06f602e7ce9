import { type Answer, no, yes } from './answer.ts'
import { RefusedError } from './failure.ts'

/**
 * Makes the check of a precondition from the reading part of its action, so that both refuse for the same reasons. Unlike
 * in `answerOf`, a guard's refusal and a failure to read stay errors.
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
