import { everyStep } from '../../dsl/program/every-step.ts'
import type { ForEachStep, Json, Step } from '../../dsl/program/program.ts'
import { contextOf, itemsOf, type StepContext } from './step-context.ts'

const mostItems = 10_000
/** The steps of a loop, times its items and those of the loops around it. */
const mostSteps = 100_000

/** Says why a loop is refused, if it is too long. */
export function whyTooLong(
  step: ForEachStep,
  items: readonly Json[],
  { times = 1 }: StepContext,
): string | undefined {
  if (step.until) return undefined
  const count = step.batch ? items.flat().length : items.length
  const advice = 'Divide the list among several runs.'
  if (count > mostItems)
    return `A loop may have at most ${mostItems} items, but this one has ${count}. ${advice}`
  const steps = times * count * everyStep(step.steps).length
  if (steps <= mostSteps) return undefined
  return `A loop may have at most ${mostSteps} steps in all, but with the loops around it this one has ${steps}. ${advice}`
}

/** The first loop that the inputs alone make too long, so that the run can be refused before its first step. */
export function tooLongAtStart(
  steps: readonly Step[],
  parent: StepContext,
): { readonly step: Step; readonly path: string; readonly why: string } | undefined {
  for (const step of steps.filter((one) => one.if === undefined)) {
    const context = contextOf(step, parent)
    const why = step.kind === 'forEach' ? whyTooLong(step, itemsAtStart(step, context), context) : undefined
    if (why !== undefined) return { step, path: context.path, why }
    const inner =
      step.kind === 'steps' || step.kind === 'parallel' ? tooLongAtStart(step.steps, context) : undefined
    if (inner) return inner
  }
  return undefined
}

/** An expression that fails is reported by its step. */
function itemsAtStart(step: ForEachStep, { scope }: StepContext): readonly Json[] {
  if (step.forEach.roots.some((root) => root === 'steps' || root === 'vars')) return []
  try {
    return itemsOf(step, scope.values())
  } catch {
    return []
  }
}

const mostNames = 100

/** The names as they are, or the first nine and a count of the others. Payloads and messages have limits. */
export const fewNames = (names: readonly string[]): readonly string[] =>
  names.length <= mostNames ? names : [...names.slice(0, 9), `and ${names.length - 9} more`]
