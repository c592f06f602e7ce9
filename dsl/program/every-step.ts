import type { Step } from './program.ts'

/** Flattens steps recursively, including those in `undo`, `rescue`, `always` and called runbooks. */
export function everyStep(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => {
    const { undo = [], rescue = [], always = [] } = step
    return [step, ...everyStep([...undo, ...rescue, ...always, ...('steps' in step ? step.steps : [])])]
  })
}
