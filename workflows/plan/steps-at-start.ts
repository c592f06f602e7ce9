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
  /** True if the run cannot succeed without getting past this point. */
  readonly required: boolean
}

export interface StepAtStart {
  readonly step: Step
  readonly here: StartContext
  /** For a call, the context of the called runbook. */
  readonly callee?: StartContext
  /** The context of the step's `if`, which can be required even if the step is not. */
  readonly ofCondition: StartContext
}

/** Beyond this number of steps, loop items are treated as unknown. */
const mostSteps = 200_000

/**
 * Lists every step that a run might execute, including `undo`, `rescue` and `always` steps, once for each known loop
 * item. Nothing is executed, so all step outputs are unknown.
 */
export function stepsAtStart(program: Program, given: InitialValues): Generator<StepAtStart> {
  const root = rootContext(Scope.of(given), program.quorum)
  const start = { sure: true, required: true, count: { steps: 0 }, exits: { mayHaveLeft: false } }
  return walk(program.steps, { ...root, doubts: new Doubts(), ...start })
}

interface Walking extends StartContext {
  /** True if every run of this runbook reaches this point. */
  readonly sure: boolean
  readonly count: { steps: number }
  /** Whether an earlier `end` or failed `assert` may have ended this runbook. */
  readonly exits: { mayHaveLeft: boolean }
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
    const isReached = here.required && !here.exits.mayHaveLeft && !mayBeLeft
    const inside = { ...here, sure: here.sure && isSure, required: isReached && isSure }
    yield* visit(step, inside, { ...here, required: isReached })
    if (step.kind === 'end' || isFalseAssertion(step, here)) here.exits.mayHaveLeft = true
    if (step.id !== undefined) here.doubts.set(`steps.${step.id}`, unknown)
    if (!isSure) doubtVariables([step], here, unknown)
    for (const part of ['undo', 'rescue', 'always'] as const) {
      const inner = step[part]
      if (inner)
        yield* anyNumberOfTimes(inner, { ...partContext(part, here), scope: here.scope.despiteEnd() })
    }
  }
}

const isFalseAssertion = (step: Step, here: Walking): boolean =>
  step.kind === 'assert' &&
  step.assert.some(({ that }) => {
    const one = predictExpression(that, here, (values) => holds(that, values))
    return one.kind === 'value' && !one.value
  })

function* visit(step: Step, here: Walking, ofCondition: StartContext): Generator<StepAtStart> {
  if (step.kind === 'call') {
    const callee = calleeOf(step, here)
    yield { step, here, callee, ofCondition }
    return yield* walk(step.steps, callee)
  }
  yield { step, here, ofCondition }
  if (step.kind === 'forEach') return yield* each(step, here)
  if (step.kind === 'steps') return yield* walk(step.steps, here)
  if ('steps' in step) return yield* anyNumberOfTimes(step.steps, here, here.required)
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

function* anyNumberOfTimes(steps: readonly Step[], here: Walking, required = false): Generator<StepAtStart> {
  doubtVariables(steps, here, unknown)
  yield* walk(steps, { ...here, sure: false, required })
  doubtVariables(steps, here, unknown)
}

/** Invalid inputs are treated as unknown here, because the call itself rejects them. */
function calleeOf(step: CallStep, here: Walking): Walking {
  const { known, missing } = predictEach(step.with, here)
  const specs = Object.entries(step.inputs).filter(([name]) => !missing.includes(name))
  const checked = checkCallInputs(Object.fromEntries(specs), known, here.scope)
  const doubts = new Doubts()
  for (const name of checked.ok ? missing : Object.keys(step.inputs)) doubts.set(`inputs.${name}`, unknown)
  const scope = here.scope.forCall(checked.ok ? checked.value : {})
  return { ...here, scope, doubts, sure: true, exits: { mayHaveLeft: false } }
}
