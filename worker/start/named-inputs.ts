import type { Action } from '../../activities/engine/action/action.ts'
import type { ActionSpec, NameKind } from '../../dsl/program/action-spec.ts'
import type { Json, Template } from '../../dsl/program/program.ts'
import { isJsonList, isJsonMap, recordOf } from '../../dsl/util/json.ts'
import { cached } from '../../dsl/util/cached.ts'
import { type Knowledge, predictTemplate } from '../../workflows/plan/plan-knowledge.ts'

export type NamingAction = ActionSpec & Pick<Action, 'ofUser'>

type NamedInputs = Readonly<Record<string, NameKind>>

/** These inputs have the same meaning in every built-in action. */
const usual: NamedInputs = {
  cluster: 'cluster',
  host: 'host',
  hosts: 'host',
  secrets: 'secret',
  secretHeaders: 'secret',
}

/** Returns the inputs of an action whose values must be names that the worker knows. */
export const namedInputsOf = cached(({ ofUser, names, input }: NamingAction): readonly [string, NameKind][] =>
  Object.entries({ ...(!ofUser && usual), ...names }).flatMap(([field, kind]) =>
    kind && Object.hasOwn(recordOf(input['properties']), field) ? [[field, kind]] : [],
  ),
)

export interface KnownTexts {
  /** Excludes empty strings, which mean "none". */
  readonly texts: readonly string[]
  /** False if some values are only known at run time. */
  readonly complete: boolean
}

/** Returns the strings in a value that are already known: the value itself, or the items of a list or map. */
export function knownTexts(template: Template | undefined, knowledge: Knowledge): KnownTexts {
  if (template === undefined) return { texts: [], complete: true }
  if (template.kind === 'list' || template.kind === 'map') {
    const items = template.kind === 'list' ? template.items : Object.values(template.entries)
    const each = items.map((item) => knownTexts(item, knowledge))
    return { texts: each.flatMap(({ texts }) => texts), complete: each.every(({ complete }) => complete) }
  }
  const one = predictTemplate(template, knowledge)
  return one.kind === 'value' ? { texts: textsIn(one.value), complete: true } : { texts: [], complete: false }
}

export function textsIn(value: Json = null): readonly string[] {
  const items = isJsonList(value) ? value : isJsonMap(value) ? Object.values(value) : [value]
  return items.filter((item): item is string => typeof item === 'string' && item !== '')
}
