import type { KeyedHook } from '../../dsl/program/hooks.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { mapValues, type Values } from '../../dsl/util/json.ts'
import { render } from '../../dsl/expression/expression.ts'
import { selectableIn } from '../../dsl/inventory/inventory-facts.ts'
import type { Decision, Failure, Ports, RunState, StepView } from '../contract/ports.ts'
import { readsSkippedStep } from './callee.ts'
import { orStepFailure, RescueNeeded, StepFailure } from './failure.ts'
import { Memory, nothingYet } from './memory.ts'
import { Outline } from './outline.ts'
import { type Direction, passOver, type Run } from './run.ts'
import { type InitialValues, Scope } from './scope.ts'
import { rootContext, type StepContext } from './step-context.ts'
import { Walker } from './walker.ts'

export interface HookCall {
  readonly hook: KeyedHook
  readonly path: string
  /** The hook receives those that it declares. */
  readonly offered: Values
  /** From an earlier attempt, whose finished steps do not run again. */
  readonly state?: RunState | undefined
  /** The hook fails if it takes beyond this time. */
  readonly untilMs?: number | undefined
  readonly show: (views: readonly StepView[]) => void
}

export type HookEnd =
  | { readonly outputs: Values }
  | { readonly why: string; readonly skippable: boolean; readonly state?: RunState }

/** Runs one hook. It has a state of its own, so it is never rolled back, and it triggers no hooks. */
export async function runHook(outer: Run, initial: InitialValues, call: HookCall): Promise<HookEnd> {
  const { hook, path, offered, untilMs } = call
  const { program, inventory } = hook
  if (program === undefined) return { why: hook.problem, skippable: false }
  const given = Object.entries(offered).filter(([name]) => Object.hasOwn(program.inputs, name))
  const inputs = checkInputs(
    program.inputs,
    Object.fromEntries(given),
    undefined,
    inventory && selectableIn(inventory),
  )
  if (!inputs.ok) return { why: inputProblemsText(inputs.problems).trim(), skippable: false }
  const scope = Scope.of({ ...initial, inputs: inputs.value, inventory: inventory ?? {} })
  const root = { ...rootContext(scope, 'kept'), path }
  const [memory, outline] = [new Memory(call.state ?? nothingYet), new Outline(program, root)]
  const ports = portsOf(outer.ports, untilMs)
  const report = () => call.show(outline.views())
  const run: Run = { program, ports, memory, outline, locked: outer.locked, override: undefined, report }
  const direction = new Unattended(run, path)
  try {
    await new Walker(run, direction).walk(program.steps, root)
    return { outputs: orStepFailure(() => outputsOf(program, scope)) }
  } catch (error) {
    if (error instanceof StepFailure) return { why: error.message, skippable: false, state: memory.state() }
    if (!(error instanceof RescueNeeded) || direction.failed === undefined) throw error
    outline.end(ports.now())
    report()
    for (const begun of [...memory.begun]) memory.forget(`${begun}/always`)
    const { step, failure } = direction.failed
    return {
      why: `"${failure.summary}": ${failure.message}`,
      skippable: step.skippable,
      state: memory.state(),
    }
  }
}

const outputsOf = ({ outputs }: Program, scope: Scope): Values =>
  Object.fromEntries(
    Object.entries(
      mapValues(outputs, (one) => (readsSkippedStep(one, scope) ? null : render(one, scope.values()))),
    ).filter(([, value]) => value !== null),
  )

/** A hook is one piece of its run: it neither pauses nor continues as new. */
function portsOf(ports: Ports, untilMs = Infinity): Ports {
  const within = (ms: number): number => {
    if (ports.now() < untilMs) return Math.min(ms, untilMs - ports.now())
    throw new StepFailure('refused', 'the cluster is down, so the run does not wait any longer for its hooks')
  }
  return {
    policy: ports.policy,
    breathe: ports.breathe,
    reach: (path, values) => ports.reach?.(path, values),
    call: async ({ timeoutMs, gate, ...call }) =>
      ports.call({
        ...call,
        timeoutMs: within(timeoutMs),
        ...(gate && { gate: { ...gate, timeoutMs: within(gate.timeoutMs) } }),
      }),
    tell: (notice) => ports.tell(notice),
    sleep: async (ms, summary) => ports.sleep(within(ms), summary, true),
    ...(ports.findOpening && { findOpening: ports.findOpening.bind(ports) }),
    now: () => ports.now(),
    decide: async () => undefined,
    boundary: async () => undefined,
    report: () => undefined,
  }
}

/** Runs the steps of a hook. They ask nothing, and finish even if the run is cancelled. */
class Unattended implements Direction {
  readonly undo = false
  readonly phase = 'running'
  readonly ignoresCancel = true
  /** The first failure that nothing has rescued. */
  failed: { readonly step: Step; readonly failure: Failure } | undefined
  readonly #run: Run
  readonly #root: string

  constructor(run: Run, root: string) {
    this.#run = run
    this.#root = root
  }

  async beforeStep(): Promise<void> {}

  ended(): void {}

  async handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'continue'> {
    const { memory, outline } = this.#run
    if (step.onFailure === 'continue')
      return passOver(this.#run, this, { step, context }, 'failed', failure.message)
    outline.mark(context.path, { status: 'failed', note: failure.message })
    if (context.rescuer === undefined) this.failed ??= { step, failure }
    else memory.keepFailure(context.rescuer, failure)
    throw new RescueNeeded(context.rescuer ?? this.#root)
  }

  /** Never called, because a runbook that asks a question is not accepted as a hook. */
  ask(): Promise<Decision> {
    return Promise.reject(new StepFailure('failed', 'a hook cannot ask a question'))
  }
}
