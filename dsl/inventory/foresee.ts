import { evaluate, readsBy, readsByTemplate, render } from '../expression/expression.ts'
import { objectsIn, type ProgramFields } from '../program/every-step.ts'
import { checkInputs } from '../program/inputs.ts'
import type { CallStep, Expression, ForEachStep, Program, Step, Template } from '../program/program.ts'
import { orElse } from '../util/attempt.ts'
import { isJsonList, isJsonMap, type Json, own, type Values } from '../util/json.ts'
import type { InventoryFacts } from './inventory-facts.ts'

/**
 * Walks a program before it runs to find the expressions that might read the inventory. Unlike `stepsAtStart`, the walk
 * must not skip a step whose condition is false, because the run still evaluates that step's name. The result is part
 * of a plan's digest.
 */

/** What is known about a point in the program before the run starts. */
export interface Foreseen {
  /** The known variables, one scope for each time the run might reach this point. `inputs` can be incomplete. */
  readonly scopes: readonly Values[]
  /** True if only an earlier failure can keep the run from reaching this point. */
  readonly sure: boolean
}

export interface InventoryReaders {
  readonly expression: (expression: Expression, foreseen: Foreseen) => void
  /** An input of type `hosts` in a call. `given` is undefined if it is not known yet. */
  readonly hosts: (step: CallStep, input: string, given: Json | undefined, sure: boolean) => void
}

interface Walk {
  readonly facts: InventoryFacts
  readonly readers: InventoryReaders
  /** True after a step that may end the runbook early. */
  mayHaveEnded: boolean
}

interface Here extends Foreseen {
  /** True inside a loop whose variable is named `inventory`. */
  readonly hidden: boolean
}

/** Above this many scopes, a loop variable is treated as unknown. */
const maxScopes = 20_000

export function foreseeReads(
  program: Program,
  inputs: Values,
  facts: InventoryFacts,
  readers: InventoryReaders,
): void {
  const walk: Walk = { facts, readers, mayHaveEnded: false }
  const here = { scopes: [{ inputs, inventory: facts }], sure: true, hidden: false }
  const { steps, inputs: _specs, ...others } = program
  visitSteps(walk, steps, here)
  visitFields(walk, others, { ...here, sure: false })
}

function visitSteps(walk: Walk, steps: readonly Step[] | undefined, here: Here): void {
  for (const step of steps ?? []) {
    if (isConcerned(step)) visitStep(walk, step, { ...here, sure: here.sure && !walk.mayHaveEnded })
    walk.mayHaveEnded ||= objectsIn(step).some(({ kind }) => kind === 'end')
  }
}

function visitStep(walk: Walk, step: Step, outer: Here): void {
  const { if: condition, undo, rescue, always, name, noReturn, ...others } = step
  const isNeeded = rescue === undefined && step.onFailure !== 'continue' && !step.skippable
  const here = { ...outer, sure: outer.sure && isNeeded && condition === undefined }
  const maybe = { ...outer, sure: false }
  visitFields(walk, condition, { ...outer, sure: outer.sure && isNeeded })
  visitFields(walk, [name, noReturn], maybe)
  if (step.kind === 'call') visitCall(walk, step, here)
  else {
    visitFields(walk, evaluatedFirst(step), here)
    visitFields(walk, { ...others, steps: undefined }, maybe)
    // `onFailure` and `skippable` do not apply to nested steps.
    const inner = { ...outer, sure: outer.sure && rescue === undefined && condition === undefined }
    if ('steps' in step)
      visitSteps(walk, step.steps, step.kind === 'forEach' ? insideLoop(step, inner) : inner)
  }
  for (const steps of [undo, rescue, always]) visitSteps(walk, steps, maybe)
}

/** Returns the fields that a step always evaluates when it runs. */
function evaluatedFirst(step: Step): unknown {
  if (step.kind === 'forEach') return step.forEach
  if (step.kind === 'set') return step.set
  return 'with' in step ? step.with : undefined
}

function visitFields({ readers }: Walk, fields: unknown, here: Here): void {
  if (here.hidden) return
  const all = objectsIn(fields)
  // The inside of a template file's block may never be evaluated.
  const blocks = all.filter(({ kind }) => kind === 'for' || kind === 'if')
  const inBlocks = new Set(blocks.flatMap((block) => objectsIn([block['parts'], block['else']])))
  for (const expression of all.filter(readsInventory))
    readers.expression(expression, inBlocks.has(expression) ? { ...here, sure: false } : here)
}

function insideLoop(step: ForEachStep, here: Here): Here {
  const { forEach, as } = step
  const lists = here.scopes.map((scope) => known(readsBy(forEach), scope, () => evaluate(forEach, scope)))
  // Only the inner loop of a batch reads the batch variable, so all batches can be treated as one.
  const items = lists.map((list) => (isJsonList(list) ? ('batch' in step ? [list] : list) : undefined))
  const isKnown = items.reduce((sum, list) => sum + (list?.length ?? Infinity), 0) <= maxScopes
  const scopes = here.scopes.flatMap(({ [as]: _outer, ...scope }, index) =>
    isKnown ? (items[index] ?? []).map((item) => ({ ...scope, [as]: item })) : [scope],
  )
  return {
    scopes,
    sure: here.sure && isKnown && !('until' in step),
    hidden: here.hidden || as === 'inventory',
  }
}

function visitCall(walk: Walk, step: CallStep, here: Here): void {
  const { steps, inputs: _specs, with: given, if: _if, name: _name, noReturn: _noReturn, ...others } = step
  visitFields(walk, given, here)
  const distinct = new Map(
    here.scopes.map((scope) => {
      const values = Object.keys(step.inputs).map(
        (input) => [input, givenValue(own(given, input), scope)] as const,
      )
      return [JSON.stringify(values.filter(([, value]) => value !== undefined)), values]
    }),
  )
  const scopes = [...distinct.values()].map((values) => {
    const inputs = values.flatMap(([input, value]) => {
      if (step.inputs[input]?.type === 'hosts') walk.readers.hosts(step, input, value, here.sure)
      const checked = value === undefined ? undefined : checkCallInput(step, input, value, walk.facts)
      return checked?.ok === true ? Object.entries(checked.value) : []
    })
    return { inputs: Object.fromEntries(inputs), inventory: walk.facts }
  })
  const inside = { scopes, sure: here.sure, hidden: false }
  visitSteps(walk, steps, inside)
  const ofCallee = { ...others, undo: undefined, rescue: undefined, always: undefined }
  visitFields(walk, ofCallee, { ...inside, sure: false })
}

/** Validates one input of a call the same way the run will. */
export function checkCallInput({ inputs }: CallStep, input: string, value: Json, facts: InventoryFacts) {
  const spec = own(inputs, input)
  return checkInputs(spec === undefined ? {} : { [input]: spec }, { [input]: value }, undefined, facts)
}

const givenValue = (template: Template | undefined, scope: Values): Json | undefined =>
  template === undefined ? null : known(readsByTemplate(template), scope, () => render(template, scope))

/** Evaluates an expression. Returns undefined if it reads something unknown or fails. */
function known(reads: readonly string[], scope: Values, valueOf: () => Json): Json | undefined {
  const isKnown = reads.every((read) => {
    const [root = '', name] = read.split('.')
    const value = own(scope, root)
    return name === undefined ? value !== undefined : isJsonMap(value) && Object.hasOwn(value, name)
  })
  return isKnown ? orElse(valueOf) : undefined
}

const readsInventory = (fields: ProgramFields): fields is ProgramFields & Expression =>
  Array.isArray(fields['roots']) && fields['roots'].includes('inventory')

/** True if a part of a program might read the inventory or select hosts in a call. */
export const isConcerned = (part: Program | Step): boolean =>
  objectsIn(part).some(
    (fields) =>
      readsInventory(fields) ||
      (fields['kind'] === 'call' && objectsIn(fields['inputs']).some(({ type }) => type === 'hosts')),
  )
