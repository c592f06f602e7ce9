import { setImmediate } from 'node:timers/promises'
import type { Program } from '../../dsl/program/program.ts'
import type { InitialValues } from '../../workflows/interpreter/scope.ts'
import { type StepAtStart, stepsAtStart } from '../../workflows/plan/steps-at-start.ts'

/** A run before its first step. */
export interface RunAtStart {
  readonly program: Program
  readonly given: InitialValues
}

/** Lists the steps that a run might perform, periodically yielding to the event loop. */
export async function* eachStepAtStart({ program, given }: RunAtStart): AsyncGenerator<StepAtStart> {
  let count = 0
  for (const one of stepsAtStart(program, given)) {
    if (++count % 500 === 0) await setImmediate()
    yield one
  }
}
