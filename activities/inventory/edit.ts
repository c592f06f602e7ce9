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
import { canChange, copyOf, isToWrite } from './writable.ts'
import { despiteAliases } from '../../dsl/inventory/aliases.ts'

export const editedInventory = z.strictObject({
  file: z.string().describe('The inventory file; in a directory, the first file that was changed'),
  changed: z.boolean().describe('The inventory was changed, in the file or in the record'),
  before: z.string().describe('Path of the former file; "" if no file was changed'),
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

/**
 * Changes the inventory: in the record for all workers, and in the files that this worker can write. Keeps each of those as it
 * was before the run's first change.
 */
export function editInventory<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  input: Input,
  context: ActionContext,
) {
  return inTurn(async () => {
    const planned = await plannedTexts(edit, input, context)
    if ('why' in planned) throw new RefusedError(planned.why, { precondition: 'inventory-editable' })
    const { before, edited, changes } = planned
    const { files, run } = context
    // A file may also lack what an earlier attempt or another worker has kept.
    const writes: InventoryText[] = []
    for (const one of edited)
      if (one.text !== (await readText(one.file)) && (await isToWrite(one.file, context))) writes.push(one)
    if (changes.length > 0) {
      const isWritten = changes.every((one) => writes.includes(one))
      const after = before.map((one) => changes.find(({ file }) => file === one.file) ?? one)
      const about = { cluster: input.cluster, run: run.id, says: edit.fact(input) }
      await files.shared?.keep({ ...about, before, after, isWritten })
    }
    for (const { file, text } of writes) await files.replace(file, text, await copyOf(file, context))
    if (writes.length > 0) await files.shared?.noteWritten(run.id)
    const [first] = writes
    if (first !== undefined)
      return { file: first.file, changed: true, before: await copyOf(first.file, context) }
    return { file: changes[0]?.file ?? planned.file, changed: changes.length > 0, before: '' }
  })
}

interface PlannedTexts {
  readonly before: readonly InventoryText[]
  /** The files that the edit is about, after it. */
  readonly edited: readonly InventoryText[]
  /** Those of them that it changes. */
  readonly changes: readonly InventoryText[]
}

/** `file` is the first file that the edit is about. */
type Planned = { readonly file: string } & (PlannedTexts | { readonly why: string })

async function plannedTexts<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  input: Input,
  { inventory, files }: ActionContext,
): Promise<Planned> {
  const { writes, reads } = filesOf(edit, input, inventory)
  const names = [...new Set([...writes, ...reads])]
  const before =
    (await files.shared?.texts()) ??
    (await Promise.all(names.map(async (file) => ({ file, text: await readText(file) }))))
  const texts = names.flatMap((name) => before.filter(({ file }) => file === name))
  const edited: InventoryText[] = []
  for (const one of texts.filter(({ file }) => writes.includes(file))) {
    const { file, text } = one
    const others = texts.flatMap((other) => (other.file === file ? [] : [other.text]))
    const result = despiteAliases(text, (written) => edit.change(written, input, others))
    if (!result.ok) {
      const why = `${file} cannot be changed: ${result.message}. Correct the file, or note by hand that ${edit.fact(input)}.`
      return { file, why }
    }
    edited.push(result.text === text ? one : { file, text: result.text })
  }
  const changes = edited.filter((one) => !texts.includes(one))
  return { file: writes[0] ?? inventory.file, before, edited, changes }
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
      requires: 'The worker can replace the inventory file, or the record can keep the change.',
      inputs,
      check: async (input, context) => {
        const planned = await plannedTexts(edit, input, context)
        for (const { file } of 'changes' in planned ? planned.changes : [planned]) {
          const answer = await canChange(file, context)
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
