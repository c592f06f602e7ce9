import { holds } from '../../dsl/expression/expression.ts'
import type { CallStep, ForEachStep, Program, Step } from '../../dsl/program/program.ts'
import { checkCallInputs } from '../interpreter/callee.ts'
import { type InitialValues, Scope } from '../interpreter/scope.ts'
import {
  contextOf,
  loopItems,
  iterations,
  partContext,
  rootContext,
  type StepContext,
} from '../interpreter/step-context.ts'
import { Doubts, doubtVariables, predictEach, predictExpression, predictTemplate } from './plan-knowledge.ts'

/** A position in a run, with only the values that are known before the run starts. */
export interface StartContext extends StepContext {
  readonly doubts: Doubts
}

export interface StepAtStart {
  readonly step: Step
  readonly here: StartContext
  /** For a call, the context of the called runbook. */
  readonly callee?: StartContext
}

/** Beyond this number of steps, loop items are treated as unknown. */
const mostSteps = 200_000

/**
 * Lists every step that a run might execute, including `undo`, `rescue` and `always` steps, once for each known loop
 * item. Nothing is executed, so all step outputs are unknown.
 */
export function stepsAtStart(program: Program, given: InitialValues): Generator<StepAtStart> {
  const root = rootContext(Scope.of(given), program.quorum)
  return walk(program.steps, { ...root, doubts: new Doubts(), sure: true, count: { steps: 0 } })
}

interface Walking extends StartContext {
  /** True if every run of this runbook reaches this point. */
  readonly sure: boolean
  readonly count: { steps: number }
}

const unknown = { kind: 'unknown', because: 'the run has not started' } as const

function* walk(steps: readonly Step[], parent: Walking): Generator<StepAtStart> {
  for (const step of steps) {
    if (parent.scope.ended !== undefined) return
    const here = contextOf(step, parent)
    const { if: condition } = step
    const needed = condition && predictExpression(condition, here, (values) => holds(condition, values))
    if (needed?.kind === 'value' && !needed.value) continue
    const mayBeLeft = step.rescue !== undefined || step.skippable || step.onFailure === 'continue'
    const isSure = !mayBeLeft && (needed === undefined || needed.kind === 'value')
    here.count.steps++
    yield* visit(step, { ...here, sure: here.sure && isSure })
    if (step.id !== undefined) here.doubts.set(`steps.${step.id}`, unknown)
    if (!isSure) doubtVariables([step], here, unknown)
    for (const part of ['undo', 'rescue', 'always'] as const) {
      const inner = step[part]
      if (inner)
        yield* anyNumberOfTimes(inner, { ...partContext(part, here), scope: here.scope.despiteEnd() })
    }
  }
}

function* visit(step: Step, here: Walking): Generator<StepAtStart> {
  if (step.kind === 'call') {
    const callee = calleeOf(step, here)
    yield { step, here, callee }
    return yield* walk(step.steps, callee)
  }
  yield { step, here }
  if (step.kind === 'forEach') return yield* each(step, here)
  if (step.kind === 'steps') return yield* walk(step.steps, here)
  if ('steps' in step) return yield* anyNumberOfTimes(step.steps, here)
  if (step.kind === 'end' && here.sure) here.scope.end('')
  if (step.kind !== 'set') return
  for (const [name, template] of Object.entries(step.set)) {
    const one = predictTemplate(template, here)
    if (one.kind === 'value') here.scope.setVariables({ [name]: one.value })
    here.doubts.set(`vars.${name}`, one.kind === 'value' ? undefined : unknown)
  }
}

function* each(step: ForEachStep, here: Walking): Generator<StepAtStart> {
  const items = step.until
    ? unknown
    : predictExpression(step.forEach, here, (values) => loopItems(step, values))
  const outer = here.doubts.get(step.as)
  let isListed = items.kind === 'value'
  here.doubts.set(step.as, undefined)
  for (const body of iterations(items.kind === 'value' ? items.value : [], step, here)) {
    isListed = here.count.steps++ < mostSteps
    if (!isListed) break
    yield* walk(step.steps, body)
  }
  here.doubts.set(step.as, unknown)
  if (!isListed) yield* anyNumberOfTimes(step.steps, here)
  here.doubts.set(step.as, outer)
}

function* anyNumberOfTimes(steps: readonly Step[], here: Walking): Generator<StepAtStart> {
  doubtVariables(steps, here, unknown)
  yield* walk(steps, { ...here, sure: false })
  doubtVariables(steps, here, unknown)
}

/** Invalid inputs are treated as unknown here, because the call itself rejects them. */
function calleeOf(step: CallStep, here: Walking): Walking {
  const { known, missing } = predictEach(step.with, here)
  const specs = Object.entries(step.inputs).filter(([name]) => !missing.includes(name))
  const checked = checkCallInputs(Object.fromEntries(specs), known, here.scope)
  const doubts = new Doubts()
  for (const name of checked.ok ? missing : Object.keys(step.inputs)) doubts.set(`inputs.${name}`, unknown)
  return { ...here, scope: here.scope.forCall(checked.ok ? checked.value : {}), doubts, sure: true }
}
