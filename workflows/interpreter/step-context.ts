import { evaluate, render } from '../../dsl/expression/expression.ts'
import type { ForEachStep, Json, OnFailure, Quorum, Step, Template } from '../../dsl/program/program.ts'
import { StepFailure } from './failure.ts'
import type { Failure } from '../contract/ports.ts'
import type { Scope } from './scope.ts'
import { isJsonList, type Values } from '../../dsl/util/json.ts'

/** The position of a step in this run, and the values available to its expressions. */
export interface StepContext {
  /** As in `ActionCall.step`. */
  readonly path: string
  /** The key of this step in the program. The keys of nested steps start with this key. */
  readonly key: string
  /** The enclosing step. Set only inside a phase or a part. Nested paths may be relative to that step. */
  readonly outer?: Origin | undefined
  readonly scope: Scope
  /** The `quorum` of the innermost enclosing runbook. */
  readonly quorum: Quorum
  /** Paths of the enclosing calls, outermost first. */
  readonly calls: readonly string[]
  /** The product of the item counts of all enclosing loops. */
  readonly times?: number
  /** Path of the innermost enclosing step that has a `rescue`. */
  readonly rescuer?: string
  /** Set in a `rescue`: the failure being handled, and the `onFailure` of the rescued step. */
  readonly rescuing?: { readonly onFailure: OnFailure; readonly failure: Failure }
}

/** A step and its position in this run. */
export interface StepAt {
  readonly step: Step
  readonly context: StepContext
}

export const rootContext = (scope: Scope, quorum: Quorum): StepContext => ({
  path: '',
  key: '',
  scope,
  quorum,
  calls: [],
})

type Origin = Pick<StepContext, 'path' | 'key' | 'outer'>

/** Returns the nearest enclosing step whose key is a prefix of `key`. */
const originOf = (key: string, around: Origin): Origin =>
  around.outer === undefined || key.startsWith(`${around.key}/`) ? around : originOf(key, around.outer)

export function contextOf<Context extends StepContext>(step: Step, parent: Context): Context {
  const { path, key } = originOf(step.key, parent)
  const isInPlace = 'phase' in step || 'part' in step
  return {
    ...parent,
    path: join(path, below(key, step.key)),
    key: step.key,
    outer: isInPlace ? { path: parent.path, key: parent.key, outer: parent.outer } : undefined,
    // A part is not a separate runbook, so it is never restarted as a whole.
    ...(parent.outer && { calls: parent.calls.filter((call) => call !== parent.path) }),
  }
}

/**
 * Returns the context for a step's undo, rescue or always steps. They get their own paths so that their results and
 * remote jobs are never confused with those of the step.
 */
export function partContext<Context extends StepContext>(
  part: 'undo' | 'rescue' | 'always',
  context: Context,
): Context {
  return { ...context, path: `${context.path}/${part}`, key: `${context.key}/${part}` }
}

export function loopItems({ forEach, batch }: ForEachStep, values: Values): readonly Json[] {
  const items = evaluate(forEach, values)
  if (!isJsonList(items))
    throw new StepFailure('failed', `forEach needs a list, but "${forEach.source}" is not one`)
  if (batch === undefined) return items
  const size = countOf(batch, 'batch', values)
  return Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
    items.slice(index * size, (index + 1) * size),
  )
}

/** Returns how many iterations of a loop can run concurrently, or undefined if they run sequentially. */
export function concurrencyOf({ maxParallel, atMost }: ForEachStep, values: Values): number | undefined {
  if (maxParallel === undefined || atMost === undefined) return maxParallel
  return Math.min(maxParallel, countOf(atMost, 'maxParallel', values))
}

function countOf(template: Template, key: string, values: Values): number {
  const count = render(template, values)
  if (typeof count === 'number' && Number.isInteger(count) && count >= 1) return count
  throw new StepFailure('failed', `"${key}" must be a positive integer, not ${JSON.stringify(count)}`)
}

export type Iteration<Context = StepContext> = Context & { readonly label: string }

/** Creates a context for each iteration. Labels are unique, and are derived from item names where available. */
export function iterations<Context extends StepContext>(
  items: readonly Json[],
  { as, batch }: ForEachStep,
  context: Context,
  scopeOf: () => Scope = () => context.scope,
): readonly Iteration<Context>[] {
  const taken = new Map<string, number>()
  const times = (context.times ?? 1) * items.length
  return items.map((item, index) => {
    const label = unique(labelOf(item, index), taken)
    const path = `${context.path}[${label}]`
    return {
      ...context,
      path,
      scope: scopeOf().with(as, item),
      label: batch ? `batch ${label}` : label,
      times,
    }
  })
}

/** True if `path` is the step at `outer` or one of its nested steps. */
export const isWithin = (path: string, outer: string): boolean =>
  path === outer || path.startsWith(`${outer}/`) || path.startsWith(`${outer}[`)

/** Returns the key of the step at `path`: `move/stop` for `move[etcd-1]/stop`. */
export const keyOfPath = (path: string): string => path.replaceAll(/\[[^\]]*\]/g, '')

const join = (path: string, name: string): string => (path === '' ? name : `${path}/${name}`)

const below = (key: string, child: string): string =>
  key !== '' && child.startsWith(`${key}/`) ? child.slice(key.length + 1) : child

const longestLabel = 60

function labelOf(item: Json, index: number): string {
  const text = nameOf(item)
    .replace(/[^A-Za-z0-9._-]+/g, '-')
    .slice(0, longestLabel)
  return text === '' ? String(index + 1) : text
}

function nameOf(item: Json): string {
  if (item === null || typeof item !== 'object') return String(item)
  if (isJsonList(item)) return ''
  const { name, host, id, key } = item
  return [name, host, id, key].find((value) => typeof value === 'string') ?? ''
}

/** Makes a label unique. `taken` maps each label used so far to its last numeric suffix. */
function unique(label: string, taken: Map<string, number>): string {
  let number = taken.get(label) ?? 1
  let candidate = label
  while (taken.has(candidate)) candidate = `${label}.${++number}`
  taken.set(candidate, 1).set(label, number)
  return candidate
}
