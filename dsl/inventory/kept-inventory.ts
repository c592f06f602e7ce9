import { inventoryReadsBy, placeText } from '../expression/expression.ts'
import { type PartPath, pathOf } from '../expression/parts-read.ts'
import { WantedParts } from '../expression/wanted-parts.ts'
import { checkValue } from '../program/inputs.ts'
import type { CallStep, Expression, Json, Program } from '../program/program.ts'
import { hostsConcerned } from '../program/select-hosts.ts'
import { isJsonMap, own, type Values, listIn } from '../util/json.ts'
import { alternatives } from '../util/near.ts'
import { checkCallInput, type Foreseen, foreseeReads, isConcerned } from './foresee.ts'
import type { InventoryFacts } from './inventory-facts.ts'
import { capitalized } from '../util/text.ts'

export type KeptInventory =
  /** `inventory` is absent if the program does not read it. */
  | { readonly ok: true; readonly inventory?: Values }
  | { readonly ok: false; readonly problems: readonly string[] }

/** A run sends this in one payload with its program and inputs, and Temporal rejects payloads over 2 MB. */
const maxCharacters = 512 * 1024
const maxProblems = 10

interface Keeping {
  readonly facts: InventoryFacts
  readonly wanted: WantedParts
  readonly problems: Set<string>
  /** The expressions that might read any host, group or cluster. */
  readonly broad: Set<Expression>
}

/**
 * Returns the parts of the inventory that a run might read. If a name is known only at run time, that field is kept
 * for all hosts or clusters. Reports parts that the run needs but the inventory lacks.
 */
export function keepInventory(program: Program, inputs: Values, facts: InventoryFacts): KeptInventory {
  if (!isConcerned(program)) return { ok: true }
  const keeping: Keeping = { facts, wanted: new WantedParts(), problems: new Set(), broad: new Set() }
  foreseeReads(program, inputs, facts, {
    expression: (expression, foreseen) => keepReads(keeping, expression, foreseen),
    hosts: (step, input, given, sure) => keepSelection(keeping, { step, input, given }, sure),
  })
  if (keeping.problems.size > 0) return { ok: false, problems: [...keeping.problems].map(sentence) }
  const inventory = keeping.wanted.of(facts)
  const { length } = JSON.stringify(inventory)
  if (length > maxCharacters) return { ok: false, problems: [sentence(tooMuch(length, keeping))] }
  return { ok: true, ...(Object.keys(inventory).length > 0 && { inventory }) }
}

const sentence = (clause: string): string => `${capitalized(clause)}${clause.endsWith('?') ? '' : '.'}`

function keepReads(
  { facts, wanted, problems, broad }: Keeping,
  expression: Expression,
  foreseen: Foreseen,
): void {
  for (const { keys, whole, sure } of inventoryReadsBy(expression))
    for (const scope of foreseen.scopes) {
      const path = pathOf(keys, scope)
      wanted.add(path, whole)
      if (path[1] === undefined) broad.add(expression)
      const lack = sure && foreseen.sure && problems.size < maxProblems ? lackIn(facts, path, []) : undefined
      if (lack !== undefined) problems.add(`in ${placeText(expression.at)}: ${lack}`)
    }
}

/** Describes the first name in a path that is missing from a value. */
function lackIn(value: Json, [names, ...rest]: PartPath, above: readonly string[]): string | undefined {
  if (!isJsonMap(value)) return undefined
  for (const name of names ?? []) {
    const inner = own(value, name)
    const lack = inner === undefined ? lackText(above, name, value) : lackIn(inner, rest, [...above, name])
    if (lack !== undefined) return lack
  }
  return undefined
}

const singular: Readonly<Record<string, string>> = {
  hosts: 'host',
  groups: 'group',
  clusters: 'cluster',
  labels: 'label',
  vars: 'variable',
  members: 'member',
}

function lackText([section = '', entry, ...fields]: readonly string[], name: string, there: Values): string {
  const others = alternatives(name, Object.keys(there))
  if (entry === undefined) return `the inventory has no ${own(singular, section)} "${name}"; ${others}`
  const [field = '', ...deeper] = fields
  const what = `${own(singular, field) ?? 'field'} "${[...deeper, name].join('.')}"`
  return `the ${own(singular, section)} "${entry}" has no ${what}; ${others}`
}

interface Selection {
  readonly step: CallStep
  readonly input: string
  readonly given: Json | undefined
}

/** Keeps the data that a host selection reads, so that it gives the same result on the pruned inventory. */
function keepSelection(
  { facts, wanted, problems }: Keeping,
  { step, input, given }: Selection,
  sure: boolean,
): void {
  if (given === undefined) {
    wanted.add([['hosts'], undefined, ['labels']], true)
    return wanted.add([['groups']], true)
  }
  const checked = checkCallInput(step, input, given, facts)
  if (!checked.ok && sure && problems.size < maxProblems)
    for (const { message } of checked.problems) problems.add(`in ${placeText(step.at)}: ${message}`)
  const spec = own(step.inputs, input)
  const value = spec && checkValue(spec, given ?? spec.default)
  const terms = value?.ok === true ? listIn(value.value).map(String) : []
  const hosts = hostsConcerned(terms, facts)
  const byLabel = terms.some((term) => term.includes('='))
  wanted.add(byLabel ? [['hosts'], hosts, ['labels']] : [['hosts'], hosts], byLabel)
  wanted.add([['groups'], terms.flatMap((term) => term.split(/\s*[!&]\s*/))], true)
}

function tooMuch(length: number, { broad }: Keeping): string {
  const places = [...new Set([...broad].map(({ at }) => placeText(at)))].slice(0, 3).join('; ')
  const cause = places === '' ? '' : `, because any entry might be read at ${places}`
  return `the run would have to store ${length} characters of the inventory${cause}. The limit is ${maxCharacters}. Read individual fields, take the names from inputs, or select fewer hosts`
}
