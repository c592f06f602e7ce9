import { setImmediate } from 'node:timers/promises'
import type { Program, Step } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { Failure, Ports, RunState } from '../../workflows/contract/ports.ts'
import { AlwaysStepFailed, RescueNeeded } from '../../workflows/interpreter/failure.ts'
import { Memory } from '../../workflows/interpreter/memory.ts'
import { Outline } from '../../workflows/interpreter/outline.ts'
import type { Direction, Fork, Run } from '../../workflows/interpreter/run.ts'
import { type InitialValues, Scope } from '../../workflows/interpreter/scope.ts'
import { partContext, rootContext, type StepContext } from '../../workflows/interpreter/step-context.ts'
import { Walker } from '../../workflows/interpreter/walker.ts'

/** A step that a run has reached. It is `next` if the run would execute it now. */
export interface VisitedStep {
  readonly state: 'entered' | 'finished' | 'notNeeded' | 'next'
  readonly step: Step
  readonly context: StepContext
  readonly values: Values
  readonly isUndo: boolean
}

/** The steps by path, in the order of the program. */
export type Trace = ReadonlyMap<string, VisitedStep>

interface Retracing {
  readonly program: Program
  readonly initial: InitialValues
  readonly state: RunState
  readonly locked: string | undefined
}

/** Walks a program with a run's results, as the run does when it resumes, and stops wherever it would act. */
export async function retrace({ program, initial, state, locked }: Retracing): Promise<Trace> {
  const root = rootContext(Scope.of(initial), program.quorum)
  const [memory, outline] = [new Memory(state), new Outline(program, root)]
  const run: Run = { program, ports: idlePorts(), memory, outline, locked, override: undefined, report() {} }
  const tracing: Tracing = { stored: new Memory(state), visits: new Map() }
  await untilNext(new Walker(run, new Tracer(tracing, 'steps')).walk(program.steps, root))
  const undoing = new Walker(run, new Tracer(tracing, 'undo'))
  for (const { step, context } of state.rollback ? [...tracing.visits.values()] : [])
    if (step.undo) await untilNext(undoing.walk(step.undo, partContext('undo', context)))
  return tracing.visits
}

class ReachedNext extends Error {
  override readonly name = 'ReachedNext'
}

const untilNext = (walking: Promise<void>): Promise<void> =>
  walking.catch((error: unknown) => {
    if (!(error instanceof ReachedNext)) throw error
  })

const unreachable = (): never => {
  throw new Error('A step was started while a run was being retraced.')
}

function idlePorts(): Ports {
  let steps = 0
  return {
    ...{
      call: unreachable,
      tell: unreachable,
      sleep: unreachable,
      decide: unreachable,
      boundary: unreachable,
    },
    // Without this, finished iterations would be restored without a visit.
    unlimited: true,
    breathe: () => (++steps % 200 === 0 ? setImmediate() : undefined),
    now: () => 0,
    report() {},
  }
}

interface Tracing {
  /** The run's results. The walker adds to its own copy. */
  readonly stored: Memory
  readonly visits: Map<string, VisitedStep>
}

class Tracer implements Direction {
  readonly phase = 'running'
  readonly ignoresCancel = false
  readonly ask = unreachable
  readonly #tracing: Tracing
  readonly #part: 'steps' | 'undo' | 'always'

  constructor(tracing: Tracing, part: 'steps' | 'undo' | 'always') {
    this.#tracing = tracing
    this.#part = part
  }

  get undo(): boolean {
    return this.#part === 'undo'
  }

  always(): Direction {
    return this.undo ? this : new Tracer(this.#tracing, 'always')
  }

  openFailure(path: string): Failure | undefined {
    return this.#tracing.stored.leftFor(path)?.[1]
  }

  async beforeStep(step: Step, context: StepContext): Promise<void> {
    this.#stop(step, context)
  }

  entered(step: Step, context: StepContext): void {
    this.#visit('entered', step, context)
  }

  ended(step: Step, context: StepContext, status: string): void {
    const known = this.#tracing.stored.result(context.path, this.undo)
    if (known) this.#visit(known.status === 'notNeeded' ? 'notNeeded' : 'finished', step, context)
    else if (status !== 'failed') this.#stop(step, context)
  }

  async handleFailure(step: Step, context: StepContext, { message }: Failure): Promise<never> {
    const [rescuer] = this.#tracing.stored.leftFor(context.path) ?? this.#stop(step, context)
    this.#visit('finished', step, context)
    throw this.#part === 'always' ? new AlwaysStepFailed(message) : new RescueNeeded(rescuer)
  }

  /** Follows every branch as far as it has come. */
  fork(_path: string, count: number): Fork {
    return {
      recall: unreachable,
      run: async (_most, runBranch) => {
        const ends: unknown[] = []
        for (let index = 0; index < count; index++)
          await runBranch(this, index, false)?.catch((error: unknown) => ends.push(error))
        if (ends.length > 0) throw ends.find((error) => !(error instanceof ReachedNext)) ?? ends[0]
      },
    }
  }

  #stop(step: Step, context: StepContext): never {
    if (!this.#tracing.visits.has(context.path)) this.#visit('next', step, context)
    throw new ReachedNext()
  }

  #visit(state: VisitedStep['state'], step: Step, context: StepContext): void {
    const { scope, path } = context
    const visit = { state, step, context: { ...context, scope: scope.copy() }, values: scope.values() }
    this.#tracing.visits.set(path, { ...visit, isUndo: this.undo })
  }
}
