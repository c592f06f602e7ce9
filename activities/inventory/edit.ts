import { z } from 'zod'
import type { Edited, OtherTexts } from '../../dsl/inventory/inventory-edit.ts'
import type { InventoryText } from '../../dsl/inventory/inventory-parts.ts'
import type { Cluster, Inventory, InventoryParts } from '../../dsl/inventory/inventory.ts'
import { own } from '../../dsl/util/json.ts'
import type { ActionContext, Precondition } from '../engine/action/action.ts'
import { no, yes } from '../common/answer.ts'
import { RefusedError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { readText } from '../common/text-file.ts'
import { turns } from '../common/turns.ts'
import { canReplace } from './writable.ts'

export const editedInventory = z.strictObject({
  file: z.string().describe('The inventory file; in a directory, the first file that was changed'),
  changed: z.boolean().describe('The file was changed'),
  before: z.string().describe('Path of the former file; "" if nothing was changed'),
})

/** The files of an inventory's directory that an edit concerns. */
interface EditedParts {
  readonly writes: readonly (string | undefined)[]
  readonly reads?: readonly (string | undefined)[]
}

/** A change of the inventory's text. */
export interface InventoryEdit<Input> {
  /** Completes the advice for a file that cannot be edited: "Note by hand that …". */
  readonly fact: (input: Input) => string
  /** Changes one file. */
  readonly change: (text: string, input: Input, others: OtherTexts) => Edited
  /** Default: it writes the file of the cluster, and reads that of the input `host`. */
  readonly parts?: (parts: InventoryParts, input: Input, cluster: Cluster) => EditedParts
}

interface OfCluster {
  readonly cluster: string
  readonly host?: string
}

/** Runs on two clusters may change the same file. */
const inTurn = turns()

/** Changes the inventory. Keeps each file as it was before the run's first change. */
export function editInventory<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  input: Input,
  context: ActionContext,
) {
  return inTurn(async () => {
    const planned = await plannedTexts(edit, input, context)
    if ('why' in planned) throw new RefusedError(planned.why, { precondition: 'inventory-editable' })
    const copyOf = (file: string) => `${file}.quorate-${context.run.key}`
    for (const { file, text } of planned.changes) await context.files.replace(file, text, copyOf(file))
    const [first] = planned.changes
    if (first === undefined) return { file: planned.file, changed: false, before: '' }
    return { file: first.file, changed: true, before: copyOf(first.file) }
  })
}

/** `file` is the first file that the edit is about. */
type Planned = { readonly file: string } & (
  { readonly changes: readonly InventoryText[] } | { readonly why: string }
)

async function plannedTexts<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  input: Input,
  { inventory }: ActionContext,
): Promise<Planned> {
  const { writes, reads } = filesOf(edit, input, inventory)
  const texts = await Promise.all(
    [...new Set([...writes, ...reads])].map(async (file) => ({ file, text: await readText(file) })),
  )
  const changes: InventoryText[] = []
  for (const { file, text } of texts.filter((one) => writes.includes(one.file))) {
    const others = texts.flatMap((other) => (other.file === file ? [] : [other.text]))
    const edited = edit.change(text, input, others)
    if (!edited.ok) {
      const why = `${file} cannot be changed: ${edited.message}. Correct the file, or note by hand that ${edit.fact(input)}.`
      return { file, why }
    }
    if (edited.text !== text) changes.push({ file, text: edited.text })
  }
  return { file: writes[0] ?? inventory.file, changes }
}

function filesOf<Input extends OfCluster>(edit: InventoryEdit<Input>, input: Input, inventory: Inventory) {
  const cluster = clusterNamed(inventory, input.cluster)
  const { file, parts } = inventory
  if (parts === undefined) return { writes: [file], reads: [] }
  const { writes, reads = [] } = edit.parts?.(parts, input, cluster) ?? {
    writes: [parts.clusters[cluster.name]],
    reads: [own(parts.hosts, input.host ?? '')],
  }
  return {
    writes: writes.filter((one) => one !== undefined),
    reads: reads.filter((one) => one !== undefined),
  }
}

/** Returns the preconditions of an edit. `inputs` are the fields that decide whether and where it changes the text. */
export function editPreconditions<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  inputs: readonly string[],
): readonly Precondition<Input>[] {
  return [
    {
      name: 'inventory-writable',
      requires: 'The worker can replace the inventory file, unless the file needs no change.',
      inputs,
      check: async (input, context) => {
        const planned = await plannedTexts(edit, input, context)
        for (const { file } of 'changes' in planned ? planned.changes : [planned]) {
          const answer = await canReplace(file)
          if (answer !== yes) return answer
        }
        return yes
      },
    },
    {
      name: 'inventory-editable',
      requires: 'The change fits the inventory, and can be made in its text.',
      inputs,
      onAnyHost: true,
      establishedBy: [
        'inventory.add',
        'inventory.remove',
        'inventory.move',
        'inventory.return',
        'etcd.bootstrap.register',
      ],
      check: async (input, context) => {
        const planned = await plannedTexts(edit, input, context)
        return 'why' in planned ? no(planned.why) : yes
      },
    },
  ]
}
