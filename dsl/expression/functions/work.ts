/** The limits of one evaluation. They are counted, not timed, so that a workflow replays with the same result. */
export const limits = {
  /** Enough for two nested loops over 1,000 items with several comparisons. */
  steps: 50_000_000,
  /** The limit for a text that an expression makes, and for all texts in its result. */
  characters: 4_000_000,
  /** The limit for the values that an expression reads, for a list that it makes, and for its result. */
  parts: 200_000,
  depth: 200,
} as const

/** So many characters count as one step when a text is compared, searched or copied. */
export const charactersPerStep = 8

/** Evaluation is synchronous, so one counter serves all runs of a worker. */
let stepLimit: number = limits.steps
let stepsLeft = stepLimit

/** The key under which a scope may have its own limit of steps. No expression can name it. */
export const stepLimitKey = '#steps'

export function resetWork(limit: unknown): void {
  stepLimit = typeof limit === 'number' ? limit : limits.steps
  stepsLeft = stepLimit
}

/** Counts work before it is done. Throws if the evaluation has no steps left for it. */
export function spend(steps: number): void {
  stepsLeft -= steps
  if (stepsLeft < 0)
    throw new Error(
      `it takes more than ${grouped(stepLimit)} steps. Filter long lists first, or look items up in a map`,
    )
}

/** Counts the work of visiting every part of a value. A part that occurs twice counts twice. */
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

/** A map is a `Map`, or a plain object if the expression wrote it down. */
export const entriesOf = (map: object): readonly (readonly [unknown, unknown])[] =>
  map instanceof Map ? [...map] : Object.entries(map)

export function reserveText(characters: number): void {
  if (characters > limits.characters)
    throw new Error(`it makes a text of more than ${grouped(limits.characters)} characters`)
  spend(characters / charactersPerStep)
}

export function reserveList(items: number): void {
  if (items > limits.parts) throw new Error(`it makes a list of more than ${grouped(limits.parts)} items`)
  spend(items)
}

/** `10,000`, on every machine. */
export const grouped = (count: number): string => String(count).replace(/\B(?=(?:\d{3})+$)/g, ',')
