import { everyStep } from '../../dsl/program/every-step.ts'
import type { ForEachStep, Json, Step } from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { contextOf, loopItems, type StepContext } from './step-context.ts'

const mostItems = 10_000
/** The maximum total steps in a loop: steps per item × items × the item counts of all enclosing loops. */
const mostSteps = 100_000

/** Returns the reason to refuse a loop if it is too long. */
export function whyTooLong(
  step: ForEachStep,
  items: readonly Json[],
  { times = 1 }: StepContext,
): string | undefined {
  if (step.until) return undefined
  const count = step.batch ? items.flat().length : items.length
  const advice = 'Split the list across several runs.'
  if (count > mostItems)
    return `A loop can have at most ${mostItems} items, but this one has ${count}. ${advice}`
  const steps = times * count * everyStep(step.steps).length
  if (steps <= mostSteps) return undefined
  return `A loop can have at most ${mostSteps} steps in total, but this one has ${steps} including its enclosing loops. ${advice}`
}

/** Finds the first loop that is known from the inputs to have too many iterations, so that the start can be refused. */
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

/** Returns a loop's items if they are known at the start. Ignores evaluation errors; the step reports them later. */
function itemsAtStart(step: ForEachStep, { scope }: StepContext): readonly Json[] {
  if (step.forEach.roots.some((root) => root === 'steps' || root === 'vars')) return []
  return orElse(() => loopItems(step, scope.values()), [])
}

const mostNames = 100

/**
 * Returns all names. If there are too many for a payload or message, returns the first nine and a count of the rest.
 */
export const fewNames = (names: readonly string[]): readonly string[] =>
  names.length <= mostNames ? names : [...names.slice(0, 9), `and ${names.length - 9} more`]
