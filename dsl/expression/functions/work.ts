import { grouped } from '../../util/duration.ts'

/** Limits for one evaluation. Work is counted rather than timed, so that a workflow replays with the same result. */
export const limits = {
  /** Enough for two nested loops over 1,000 items with several comparisons. */
  steps: 50_000_000,
  /**
   * The maximum length of a string that an expression builds. Also limits the total length of the strings in a result.
   */
  characters: 4_000_000,
  /**
   * The maximum number of elements. Applies to the values that an expression reads, each list it builds, and its
   * result.
   */
  parts: 200_000,
  depth: 200,
} as const

/** The number of characters that count as one step when a string is compared, searched or copied. */
export const charactersPerStep = 8

/** Evaluation is synchronous, so one counter serves all runs of a worker. */
let stepLimit: number = limits.steps
let stepsLeft = stepLimit

/** The key under which a scope can override the step limit. Expressions cannot refer to it. */
export const stepLimitKey = '#steps'

export function resetWork(limit: unknown): void {
  stepLimit = typeof limit === 'number' ? limit : limits.steps
  stepsLeft = stepLimit
}

/** Charges for work before it is done. Throws if that exceeds the step limit. */
export function spend(steps: number): void {
  stepsLeft -= steps
  if (stepsLeft < 0)
    throw new Error(
      `it exceeds the limit of ${grouped(stepLimit)} evaluation steps. Filter long lists first, or look up items in a map`,
    )
}

/** Charges for visiting every element of a value. An element that occurs twice counts twice. */
export function spendOn(value: unknown, stepsPerPart = 1): void {
  if (typeof value === 'string') return spend(value.length / charactersPerStep)
  if (typeof value !== 'object' || value === null) return
  if (ArrayBuffer.isView(value)) return spend(value.byteLength)
  const parts = Array.isArray(value) ? value : partsOfMap(value)
  spend(parts.length * stepsPerPart)
  for (const part of parts) spendOn(part, stepsPerPart)
}

function partsOfMap(map: object): readonly unknown[] {
  const parts =
    map instanceof Map ? [...map.keys(), ...map.values()] : [...Object.keys(map), ...Object.values(map)]
  spend(4 + 2 * parts.length)
  return parts
}

/** Returns the entries of a map, which is a `Map` or, for a literal in the expression, a plain object. */
export const mapEntries = (map: object): readonly (readonly [unknown, unknown])[] =>
  map instanceof Map ? [...map] : Object.entries(map)

export function reserveText(characters: number): void {
  if (characters > limits.characters)
    throw new Error(`it builds a string of more than ${grouped(limits.characters)} characters`)
  spend(characters / charactersPerStep)
}

export function reserveList(items: number): void {
  if (items > limits.parts) throw new Error(`it builds a list of more than ${grouped(limits.parts)} items`)
  spend(items)
}
