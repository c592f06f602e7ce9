import { readsBy, readsByTemplate, render } from '../../dsl/expression/expression.ts'
import type { Expression, Step, Template } from '../../dsl/program/program.ts'
import type { Condition, PlanMark } from '../contract/plan.ts'
import type { Scope } from '../interpreter/scope.ts'
import { cached } from '../../dsl/util/cached.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { isJsonMap, type Json, type Values } from '../../dsl/util/json.ts'

/** Why a name may have a different value during the run. */
export interface Doubt {
  /**
   * `unknown`: the name has no value yet. `partly`: part of the value is unknown. `now`: this is the current value, but
   * an earlier step of the run may change it.
   */
  readonly kind: 'unknown' | 'partly' | 'now'
  /** A clause, such as `"stop etcd" runs first`. */
  readonly because: string
}

/** A value evaluated before the run. `wrong` means that the run would fail at the same point. */
export type Prediction<Value> =
  | { readonly kind: 'value'; readonly value: Value; readonly doubt: Doubt | undefined }
  | { readonly kind: 'unknown'; readonly because: string }
  | { readonly kind: 'wrong'; readonly message: string }

/**
 * Tracks which values in a runbook are uncertain, keyed by the name that expressions use: `steps.ID`, `vars.NAME`,
 * `inputs.NAME` or a loop variable.
 */
export class Doubts {
  readonly #byName = new Map<string, Doubt>()
  /** The last result of `without`, which every expression of a step asks for. */
  #latest: { readonly values: Values; readonly known: Values } | undefined

  set(name: string, doubt: Doubt | undefined): void {
    this.#latest = undefined
    if (doubt === undefined) this.#byName.delete(name)
    else this.#byName.set(name, doubt)
  }

  get(name: string): Doubt | undefined {
    return this.#byName.get(name)
  }

  /** Returns a `Doubt` for each uncertain name that an expression reads. `steps.*` matches all steps. */
  of(reads: readonly string[]): readonly Doubt[] {
    if (reads.length === 0) return []
    const roots = reads.filter((name) => name.endsWith('.*')).map((name) => name.slice(0, -1))
    const found = []
    for (const [name, doubt] of this.#byName)
      if (reads.includes(name) || roots.some((root) => name.startsWith(root))) found.push(doubt)
    return found
  }

  /** Removes unknown names, because any values they have are left over from an earlier iteration. */
  without(values: Values): Values {
    if (this.#latest?.values !== values) {
      const hidden = [...this.#byName].filter(([, { kind }]) => kind === 'unknown')
      this.#latest = { values, known: hidden.reduce((rest, [name]) => withoutName(rest, name), values) }
    }
    return this.#latest.known
  }
}

function withoutName(values: Values, name: string): Values {
  const [root = '', field] = name.split('.')
  if (field === undefined) return omit(values, root)
  const map = values[root]
  return isJsonMap(map) && Object.hasOwn(map, field) ? { ...values, [root]: omit(map, field) } : values
}

const omit = (map: Values, name: string): Values =>
  Object.fromEntries(Object.entries(map).filter(([key]) => key !== name))

/** The values at one point of the plan, and which of them are uncertain. */
export interface Knowledge {
  readonly scope: Scope
  readonly doubts: Doubts
}

export const knownValues = ({ scope, doubts }: Knowledge): Values => doubts.without(scope.values())

function predict<Value>(
  reads: readonly string[],
  text: string,
  knowledge: Knowledge,
  evaluate: (values: Values) => Value,
): Prediction<Value> {
  const doubts = knowledge.doubts.of(reads)
  const gap = doubts.find(({ kind }) => kind !== 'now')
  // `has(…)` would return false for a value that is merely not known yet.
  if (gap !== undefined && text.includes('has(')) return { kind: 'unknown', because: gap.because }
  try {
    const value = evaluate(knownValues(knowledge))
    return { kind: 'value', value, doubt: doubts.find(({ kind }) => kind === 'now') }
  } catch (error) {
    if (gap !== undefined) return { kind: 'unknown', because: gap.because }
    return { kind: 'wrong', message: messageOf(error) }
  }
}

export const predictExpression = <Value>(
  expression: Expression,
  knowledge: Knowledge,
  evaluate: (values: Values) => Value,
): Prediction<Value> => predict(readsBy(expression), expression.source, knowledge, evaluate)

const aboutTemplate = cached((template: Template) => ({
  reads: readsByTemplate(template),
  text: JSON.stringify(template),
}))

export function predictTemplate(template: Template, knowledge: Knowledge): Prediction<Json> {
  const { reads, text } = aboutTemplate(template)
  return predict(reads, text, knowledge, (values) => render(template, values))
}

/** Predicts several values. `known` contains the predictions, and `missing` names the values that are unknown. */
export function predictEach(templates: Readonly<Record<string, Template>>, knowledge: Knowledge) {
  const each = Object.entries(templates).map(
    ([name, template]) => [name, predictTemplate(template, knowledge)] as const,
  )
  const known: Values = Object.fromEntries(
    each.flatMap(([name, one]) => (one.kind === 'value' ? [[name, one.value]] : [])),
  )
  return { each, known, missing: each.flatMap(([name, { kind }]) => (kind === 'value' ? [] : [name])) }
}

export type Predictions = ReturnType<typeof predictEach>

/** Predicts the whole input of an action. If any part is unknown, the whole input is unknown. */
export const predictAll = (
  templates: Readonly<Record<string, Template>>,
  knowledge: Knowledge,
): Prediction<Values> => wholeOf(predictEach(templates, knowledge))

export function wholeOf({ each, known }: Predictions): Prediction<Values> {
  const all = each.map(([, one]) => one)
  const gap = all.find((one) => one.kind === 'wrong') ?? all.find((one) => one.kind === 'unknown')
  if (gap !== undefined) return gap
  return { kind: 'value', value: known, doubt: all.map(doubtOf).find((doubt) => doubt !== undefined) }
}

export function doubtOf(one: Prediction<unknown>): Doubt | undefined {
  if (one.kind === 'value') return one.doubt
  return { kind: 'unknown', because: one.kind === 'wrong' ? one.message : one.because }
}

export const markOf = (doubt: Doubt | undefined): PlanMark =>
  doubt === undefined
    ? { certainty: 'sure' }
    : { certainty: doubt.kind === 'now' ? 'now' : 'unknown', because: doubt.because }

export const certaintyOf = (one: Prediction<unknown>): PlanMark =>
  one.kind === 'wrong' ? { certainty: 'sure' } : markOf(doubtOf(one))

export const conditionOf = ({ source }: Expression, one: Prediction<boolean>): Condition => ({
  source,
  ...certaintyOf(one),
  ...(one.kind === 'value' ? { holds: one.value } : {}),
})

/** Returns a step and its nested steps, excluding those of called runbooks. */
export const ownSteps = (step: Step): readonly Step[] => [
  step,
  ...('steps' in step && step.kind !== 'call' ? step.steps.flatMap(ownSteps) : []),
]

/** Records a doubt about every variable that these steps or their nested steps set. */
export function doubtVariables(steps: readonly Step[], { doubts }: Knowledge, doubt: Doubt): void {
  for (const step of steps.flatMap(ownSteps))
    if (step.kind === 'set') for (const name of Object.keys(step.set)) doubts.set(`vars.${name}`, doubt)
}
