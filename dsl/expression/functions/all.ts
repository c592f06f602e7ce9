import { conversions } from './conversions.ts'
import { nameIn, type FunctionSpec } from './function-spec.ts'
import { lists } from './lists.ts'
import { loops } from './loops.ts'
import { maps } from './maps.ts'
import { patterns } from './patterns.ts'
import { texts } from './texts.ts'
import { times } from './times.ts'
import { versions } from './versions.ts'

/** All functions of expressions, under the headings of docs/functions.md. */
export const functionGroups: Readonly<Record<string, readonly FunctionSpec[]>> = {
  Texts: texts,
  Patterns: patterns,
  Lists: lists,
  Loops: loops,
  Maps: maps,
  Versions: versions,
  Times: times,
  'Numbers and conversions': conversions,
}

export const allFunctions: readonly FunctionSpec[] = Object.values(functionGroups).flat()

/** If several entries share a name, the first one says what a call costs. */
export const functionsByName: ReadonlyMap<string, FunctionSpec> = new Map(
  allFunctions.toReversed().flatMap((spec) => spec.signatures.map((one) => [nameIn(one), spec] as const)),
)
