import type { Step } from '../../dsl/program/program.ts'
import { AlwaysStepFailed, StepFailure } from './failure.ts'
import type { StepContext } from './step-context.ts'
import type { Decision, Failure, StepResult } from '../contract/ports.ts'
import { type Direction, isEffect, passOver, type Run } from './run.ts'
import type { UndoStack } from './undo-stack.ts'

/**
 * Runs `always` steps. They never prompt, run to completion even if the run is cancelled, and are never rolled back.
 */
export class Always implements Direction {
  readonly undo = false
  readonly phase = 'running'
  readonly ignoresCancel = true
  readonly #run: Run
  readonly #stack: UndoStack
  readonly #ending: boolean

  constructor(run: Run, stack: UndoStack, ending: boolean) {
    this.#run = run
    this.#stack = stack
    this.#ending = ending
  }

  beforeStep(): Promise<void> {
    const { ports, memory } = this.#run
    return ports.boundary(memory.state, this.#ending ? 'ending' : 'always')
  }

  openFailure(path: string): Failure | undefined {
    return this.#run.memory.leftFor(path)?.[1]
  }

  ended(step: Step, { path }: StepContext, status: StepResult['status']): void {
    const mayHaveChanged = status === 'done' || this.#run.memory.tried(path) !== undefined
    if (mayHaveChanged && isEffect(this.#run.program, step)) this.#stack.performedAlways(path)
  }

  handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'retry' | 'continue'> {
    if (step.onFailure === 'continue')
      return Promise.resolve(passOver(this.#run, this, { step, context }, 'failed', failure.message))
    this.#run.outline.mark(context.path, { status: 'failed', note: failure.message })
    this.ended(step, context, 'failed')
    this.#run.memory.keepFailure(context.path, failure)
    return Promise.reject(new AlwaysStepFailed(failure.message))
  }

  /** Never called, because the compiler rejects `always` steps that ask a question. */
  ask(): Promise<Decision> {
    return Promise.reject(new StepFailure('failed', 'a step in "always" cannot ask a question'))
  }
}
