import { recordOf } from '../util/json.ts'
import { listed } from '../util/near.ts'
import { type ActionSpec, requiredKeys } from './action-spec.ts'
import { everyStep } from './every-step.ts'
import type { Program, Step } from './program.ts'
import type { RefusalCode } from './refusal-code.ts'

/** A run keeps the program that it started with, so after an upgrade a step may no longer fit its action. */

/** The code of a step that this version cannot run. Neither `rescue` nor `onFailure` bypasses it. */
export const outdatedStep: RefusalCode = 'outdated-step'

export const removedActionsAdvice = 'See "Stop using removed actions" in CHANGELOG.md.'

/** Returns the mismatch between a step and its action, such as "the action a.b, which…", or undefined if none. */
export function whatIsMissing(
  name: string,
  given: readonly string[],
  action: Pick<ActionSpec, 'input'> | undefined,
): string | undefined {
  if (action === undefined) return `the action ${name}, which no longer exists`
  const unknown = given.filter((key) => !Object.hasOwn(recordOf(action.input['properties']), key))
  if (unknown.length > 0) return `the action ${name} with ${listed(unknown)}, which it no longer accepts`
  const omitted = requiredKeys(action.input).filter((key) => !given.includes(key))
  if (omitted.length > 0) return `the action ${name} without ${listed(omitted)}, which it now requires`
  return undefined
}

export interface MissingAction {
  /** The result of `whatIsMissing`. */
  readonly what: string
  readonly neededTo: 'go on' | 'roll back'
}

/**
 * Lists what an open run may still need and the catalogue lacks. `statusOf` returns the status of a step outside loops,
 * by its key. A step without a status counts as still to come.
 */
export function missingActions(
  { steps }: Pick<Program, 'steps'>,
  statusOf: (key: string) => string | undefined,
  catalogue: ReadonlyMap<string, Pick<ActionSpec, 'input'>>,
): readonly MissingAction[] {
  const found = new Map<string, MissingAction>()
  const check = (step: Step, neededTo: MissingAction['neededTo']): void => {
    if (step.kind !== 'uses' && step.kind !== 'gate') return
    const name = step.kind === 'uses' ? step.uses : step.gate
    const what = whatIsMissing(name, Object.keys(step.with), catalogue.get(name))
    if (what !== undefined) found.set(`${what} ${neededTo}`, { what, neededTo })
  }
  const visit = (step: Step, isInEnded: boolean): void => {
    const status = statusOf(step.key) ?? ''
    if (status === 'notNeeded') return
    const hasEnded = isInEnded || ['done', 'rescued', 'skipped', 'undone'].includes(status)
    if (!hasEnded) check(step, 'go on')
    if (status !== 'undone') for (const undo of everyStep(step.undo ?? [])) check(undo, 'roll back')
    for (const inner of [...('steps' in step ? step.steps : []), ...(step.rescue ?? [])])
      visit(inner, hasEnded)
    // A step can be shown as done while its `always` steps are still to come.
    for (const inner of step.always ?? []) visit(inner, isInEnded)
  }
  for (const step of steps) visit(step, false)
  return [...found.values()]
}
