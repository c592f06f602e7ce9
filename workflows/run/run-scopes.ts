import { stepLimitKey } from '../../dsl/expression/functions/work.ts'
import { isJsonMap, type Json, mapIn, type Values } from '../../dsl/util/json.ts'
import type { RunValues } from '../contract/run-api.ts'

/** Remembers what the expressions of each step can read, for the `values` query. The top level has the path "". */
export class RunScopes {
  readonly #scopes = new Map<string, () => Values>()
  #latest = ''

  reach(path: string, values: () => Values): void {
    this.#scopes.set(path, values)
    this.#latest = path
  }

  /** Returns the values at a step, or else at the one that started last. Returns null before the first step. */
  at(path = this.#latest): RunValues | null {
    const step = this.#scopes.has(path) ? path : this.#latest
    const [values, top] = [this.#read(step), this.#read('')]
    if (!values) return null
    const own = { ...(step !== '' && { step }), ...withinLimit(values) }
    if (!top || includesAll(values, top)) return own
    return { ...own, top: withinLimit(top, mostCharacters - sizeOf(own.values)) }
  }

  #read(path: string): Values | undefined {
    const all = this.#scopes.get(path)?.()
    if (!all) return undefined
    const { [stepLimitKey]: _limit, ...values } = all
    return values
  }
}

const namedRoots = ['inputs', 'vars', 'steps']

const includesAll = (values: Values, other: Values): boolean =>
  namedRoots.every((root) =>
    Object.keys(mapIn(other[root])).every((name) => Object.hasOwn(mapIn(values[root]), name)),
  )

/** Temporal accepts 2 MiB in the response to a query, and a character takes up to three bytes. */
const mostCharacters = 600_000

/** Leaves out the largest results, variables and inputs until the rest fits in a response. */
export function withinLimit(values: Values, most = mostCharacters): Pick<RunValues, 'values' | 'leftOut'> {
  let excess = sizeOf(values) - most
  if (excess <= 0) return { values, leftOut: [] }
  const parts = Object.entries(values).flatMap(([root, value]): readonly Part[] =>
    isJsonMap(value) && namedRoots.includes(root)
      ? Object.entries(value).map(([name, one]) => ({ path: `${root}.${name}`, size: sizeOf(one) }))
      : [{ path: root, size: sizeOf(value) }],
  )
  const leftOut = new Set<string>()
  for (const { path, size } of parts.toSorted((one, other) => other.size - one.size)) {
    if (excess <= 0) break
    leftOut.add(path)
    excess -= size
  }
  const without = (all: Values, prefix: string) =>
    Object.entries(all).filter(([name]) => !leftOut.has(prefix + name))
  const kept = without(values, '').map(([root, value]) => [
    root,
    isJsonMap(value) ? Object.fromEntries(without(value, `${root}.`)) : value,
  ])
  return { values: Object.fromEntries(kept), leftOut: [...leftOut] }
}

interface Part {
  readonly path: string
  readonly size: number
}

const sizeOf = (value: Json): number => JSON.stringify(value).length
