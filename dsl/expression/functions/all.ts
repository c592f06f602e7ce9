import { conversions } from './conversions.ts'
import { nameIn, type FunctionSpec } from './function-spec.ts'
import { lists } from './lists.ts'
import { loops } from './loops.ts'
import { maps } from './maps.ts'
import { patterns } from './patterns.ts'
import { texts } from './texts.ts'
import { times } from './times.ts'
import { versions } from './versions.ts'

/** All expression functions, grouped by their headings in docs/reference/functions.md. */
export const functionGroups: Readonly<Record<string, readonly FunctionSpec[]>> = {
  Strings: texts,
  Patterns: patterns,
  Lists: lists,
  Loops: loops,
  Maps: maps,
  Versions: versions,
  Times: times,
  'Numbers and conversions': conversions,
}

export const allFunctions: readonly FunctionSpec[] = Object.values(functionGroups).flat()

/** The functions by name. If several entries share a name, the first entry determines the cost of a call. */
export const functionsByName: ReadonlyMap<string, FunctionSpec> = new Map(
  allFunctions.toReversed().flatMap((spec) => spec.signatures.map((one) => [nameIn(one), spec] as const)),
)
