import { everyStep } from './every-step.ts'
import type { Program } from './program.ts'

/** Returns the inputs that an `inAdvance` reads. The compiler appends that condition to the step's own. */
export const approvingInputs = ({ steps }: Program): readonly string[] =>
  everyStep(steps).flatMap((step) => {
    if (step.kind !== 'approve' || !step.inAdvance) return []
    return step.if?.source.slice(step.inAdvance.if?.source.length).match(/(?<=\binputs\.)\w+/g) ?? []
  })
