import { everyStep } from '../program/every-step.ts'
import type { Program, Step } from '../program/program.ts'
import { isQuestion } from '../program/program.ts'

/**
 * Marks a program in which a `rescue` or a `continue` could pass over a person's no. Other programs stay without the
 * mark, so that their hash stays the same and their saved plans stay valid.
 */
export function rejectionsOf(steps: readonly Step[]): Pick<Program, 'rejectionsStand'> {
  const all = everyStep(steps)
  const passesOver = (step: Step): boolean =>
    step.rescue !== undefined || (isQuestion(step) && step.onFailure === 'continue')
  return all.some(isQuestion) && all.some(passesOver) ? { rejectionsStand: true } : {}
}
