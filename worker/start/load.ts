import { InputError } from '../../activities/common/failure.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { type InventoryFacts, inventoryFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { keepInventory } from '../../dsl/inventory/kept-inventory.ts'
import { render } from '../../dsl/expression/expression.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import { isBuiltIn, readRunbooks } from '../runbooks/runbooks.ts'
import { compiledOnce } from '../runbooks/compiled-once.ts'

export interface LoadOptions {
  readonly runbook: string
  readonly inputs: Json
  readonly directories: readonly string[]
  readonly catalogue: Catalogue
  readonly inventory: Inventory
}

export type Loaded = Pick<
  LoadedRun,
  'program' | 'inputs' | 'inventory' | 'inventoryDigest' | 'hash' | 'runbookHash' | 'warnings'
>

/** Finds and compiles a runbook, and checks its inputs. Throws `InputError`. */
export async function loadRunbook(options: LoadOptions): Promise<Loaded> {
  const { runbook, inputs, directories, catalogue, inventory } = options
  const { program, hash, warnings } = compiledOnce(runbook, await readRunbooks(directories), catalogue)
  const checked = checkInputs(program.inputs, inputs, inventory)
  if (!checked.ok) {
    throw new InputError(
      `Invalid inputs for "${runbook}". Nothing was changed.\n${inputProblemsText(checked.problems)}${optionHint(checked.problems)}`,
    )
  }
  refuseUnknownCluster(program, checked.value)
  const loaded = {
    program,
    inputs: checked.value,
    hash,
    ...(warnings.length > 0 && { warnings }),
    ...keptOf(program, checked.value, inventoryFacts(inventory)),
  }
  return { ...loaded, ...inventoryDigestOf(loaded) }
}

function inventoryDigestOf({ program, inputs, inventory }: Loaded): Pick<Loaded, 'inventoryDigest'> {
  const selected = Object.entries(inputs).filter(([name]) => program.inputs[name]?.type === 'hosts')
  if (selected.length === 0 && inventory === undefined) return {}
  return { inventoryDigest: digestOf({ selected, inventory: inventory ?? {} }) }
}

/**
 * Returns the inventory values that the run reads. Throws `InputError` if one is missing, or is a secret that Temporal
 * and the audit log would store.
 */
export function keptOf(
  program: Program,
  inputs: Loaded['inputs'],
  facts: InventoryFacts,
): Pick<Loaded, 'inventory'> {
  const kept = keepInventory(program, inputs, facts)
  if (!kept.ok)
    throw new InputError(
      `"${program.name}" cannot run with this inventory. Nothing was changed.\n${kept.problems.join('\n')}`,
    )
  const { inventory } = kept
  if (inventory === undefined) return {}
  const found = secrets.named(JSON.stringify(inventory)).join(', ')
  if (found === '') return { inventory }
  throw new InputError(
    `The runbook reads a secret from the inventory (${found}). Use env:NAME or file:PATH in the inventory instead. Nothing was changed.`,
  )
}

const optionHint = (problems: readonly { readonly input: string }[]): string =>
  problems.some(({ input }) => input === 'by' || input === 'reason')
    ? `\nPass your name and reason like this: "${runOptionsKey}": {"by": "…", "reason": "…"}.`
    : ''

/** True for a built-in runbook without a step that runs a given command. Throws `InputError` if it is invalid. */
export async function takesNoCommand(
  name: string,
  directories: readonly string[],
  catalogue: Catalogue,
): Promise<boolean> {
  if (!isBuiltIn(name)) return false
  const { program } = compiledOnce(name, await readRunbooks(directories), catalogue)
  return !Object.keys(program.actions).some((action) => catalogue.get(action)?.typedByStep)
}

/** Checks that the `cluster` expression can be evaluated. For example, `inputs.clusters[0]` fails on an empty list. */
function refuseUnknownCluster({ name, cluster }: Program, inputs: Loaded['inputs']): void {
  if (cluster === undefined) return
  try {
    render(cluster, { inputs, vars: {}, steps: {} })
  } catch (error) {
    throw new InputError(
      `Could not determine which cluster to lock from the inputs of "${name}": ${messageOf(error)} Nothing was changed.`,
    )
  }
}
