import { cached } from '../util/cached.ts'
import { defined, isRecord } from '../util/json.ts'
import type { Step } from './program.ts'

/** Flattens steps recursively, including those in `undo`, `rescue`, `always` and called runbooks. */
export function everyStep(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => {
    const { undo = [], rescue = [], always = [] } = step
    return [step, ...everyStep([...undo, ...rescue, ...always, ...('steps' in step ? step.steps : [])])]
  })
}

/** Replaces each step that is nested directly in a step. */
export function mapInner(step: Step, change: (step: Step) => Step): Step {
  const { undo, rescue, always } = step
  return {
    ...step,
    ...('steps' in step && { steps: step.steps.map(change) }),
    ...defined({ undo: undo?.map(change), rescue: rescue?.map(change), always: always?.map(change) }),
  }
}

export type ProgramFields = Readonly<Record<string, unknown>>

/** Returns the objects in a part of a program, excluding user-written literals. */
export function objectsIn(part: unknown): readonly ProgramFields[] {
  if (Array.isArray(part)) return part.flatMap(objectsIn)
  return isRecord(part) ? objectsInRecord(part) : []
}

const objectsInRecord = cached((part: ProgramFields): readonly ProgramFields[] =>
  part['kind'] === 'literal' ? [] : [part, ...Object.values(part).flatMap(objectsIn)],
)

/** Returns the steps and all steps within them, except those of the runbooks that they call. */
export const withoutCallees = (steps: readonly Step[] = []): readonly Step[] =>
  steps.flatMap((step) => {
    const body = 'steps' in step && step.kind !== 'call' ? step.steps : []
    return [step, ...[body, step.undo, step.rescue, step.always].flatMap((some) => withoutCallees(some))]
  })
