import { z } from 'zod'
import { describeConflict, hostsOfGroup, hostVariables } from '../dsl/inventory/group-variables.ts'
import { clusterFacts, hostFacts, type InventoryFacts } from '../dsl/inventory/inventory-facts.ts'
import { inventorySchema } from '../dsl/inventory/inventory-schema.ts'
import { keepInventory } from '../dsl/inventory/kept-inventory.ts'
import { checkInputs, inputProblemsText } from '../dsl/program/inputs.ts'
import type { Program } from '../dsl/program/program.ts'
import { isPlainName, type SelectableHosts } from '../dsl/program/select-hosts.ts'
import { mapValues, type Values } from '../dsl/util/json.ts'

const { hosts, groups, clusters } = inventorySchema.shape
const host = hosts.unwrap().valueType.pick({ address: true, labels: true, vars: true }).partial()
const cluster = clusters
  .unwrap()
  .valueType.pick({ members: true, spares: true, labels: true, vars: true })
  .partial()

export const testInventorySchema = z
  .strictObject({
    hosts: z.record(z.string(), host).describe('Hosts, with the fields that the runbook reads.').default({}),
    groups,
    clusters: z
      .record(z.string(), cluster)
      .describe('Clusters, with the fields that the runbook reads.')
      .default({}),
  })
  .describe(
    'The inventory used by expressions and by inputs of type hosts. Hosts listed in a group or cluster do not need their own entry. A host, group or cluster defined in a test overrides the file-level one.',
  )
  .optional()

export type TestInventory = z.output<typeof testInventorySchema>

type Start =
  | { readonly inputs: Values; readonly inventory?: Values }
  | { readonly message: string; readonly lacksHosts: boolean }

/** Validates a test's inputs and merges the file-level and test-level inventories, trimmed as for a real run. */
export function startOfTest(program: Program, given: unknown, inventories: readonly TestInventory[]): Start {
  const written = inventories.filter((one) => one !== undefined)
  const { facts, conflict } = written.length === 0 ? {} : factsOf(written)
  if (conflict) {
    const { message, hint } = describeConflict(conflict)
    return { message: `The inventory is invalid. ${message} ${hint}`, lacksHosts: false }
  }
  const checked = checkInputs(program.inputs, given, undefined, facts ?? hostsNamedIn(program, given))
  if (!checked.ok)
    return {
      message: `The inputs are invalid. Nothing was changed. ${inputProblemsText(checked.problems)}`,
      lacksHosts: checkInputs(program.inputs, given).ok,
    }
  if (facts === undefined) return { inputs: checked.value }
  const kept = keepInventory(program, checked.value, facts)
  if (!kept.ok)
    return {
      message: `The inventory does not match the runbook. Nothing was changed. ${kept.problems.join(' ')}`,
      lacksHosts: false,
    }
  return { inputs: checked.value, ...(kept.inventory && { inventory: kept.inventory }) }
}

function factsOf(written: readonly NonNullable<TestInventory>[]) {
  const all = written.reduce((before, one) => ({
    hosts: { ...before.hosts, ...one.hosts },
    groups: { ...before.groups, ...one.groups },
    clusters: { ...before.clusters, ...one.clusters },
  }))
  const lists = mapValues(all.groups, hostsOfGroup)
  const named = [
    ...Object.values(lists),
    ...Object.values(all.clusters).map(({ members = {}, spares = [] }) => [
      ...Object.values(members),
      ...spares,
    ]),
  ]
  const every: typeof all.hosts = {
    ...Object.fromEntries(named.flat().map((name) => [name, {}])),
    ...all.hosts,
  }
  const { byHost, conflicts } = hostVariables({ hosts: every, groups: all.groups })
  const facts: InventoryFacts = {
    hosts: mapValues(every, (one, name) => hostFacts({ ...one, vars: byHost.get(name) })),
    groups: lists,
    clusters: mapValues(all.clusters, clusterFacts),
  }
  return { facts, conflict: conflicts[0] }
}

/** Without an inventory, treats each plain name in a `hosts` input as a host. */
function hostsNamedIn({ inputs }: Program, given: unknown): SelectableHosts {
  const checked = checkInputs(inputs, given)
  const names = Object.entries(checked.ok ? checked.value : {}).flatMap(([name, terms]) =>
    inputs[name]?.type === 'hosts' && Array.isArray(terms) ? terms.map(String).filter(isPlainName) : [],
  )
  return { hosts: Object.fromEntries(names.map((name) => [name, {}])) }
}
