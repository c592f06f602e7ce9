import { z } from 'zod'
import type { Edited } from '../../dsl/inventory/inventory-edit.ts'
import type { ActionContext, Precondition } from '../engine/action/action.ts'
import { no, yes } from '../common/answer.ts'
import { RefusedError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { readText } from '../common/text-file.ts'
import { canReplace } from './writable.ts'

export const editedInventory = z.strictObject({
  file: z.string().describe('The inventory file'),
  changed: z.boolean().describe('The file was changed'),
  before: z.string().describe('Path of the former file; "" if nothing was changed'),
})

/** A change of the inventory's text. */
export interface InventoryEdit<Input> {
  /** Completes the advice for a file that cannot be edited: "Note by hand that …". */
  readonly fact: (input: Input) => string
  readonly change: (text: string, input: Input) => Edited
}

interface OfCluster {
  readonly cluster: string
}

/** Changes the inventory file. Keeps the file as it was before the run's first change. */
export async function editInventory<Input extends OfCluster>(
  edit: InventoryEdit<Input>,
  input: Input,
  context: ActionContext,
) {
  const { file } = context.inventory
  const planned = await plannedText(edit, input, context)
  if ('why' in planned) throw new RefusedError(planned.why, { precondition: 'inventory-editable' })
  if (!planned.changes) return { file, changed: false, before: '' }
  const before = `${file}.quorate-${context.run.key}`
  await context.files.replace(file, planned.text, before)
  return { file, changed: true, before }
}

async function plannedText<Input extends OfCluster>(
  { fact, change }: InventoryEdit<Input>,
  input: Input,
  { inventory }: ActionContext,
): Promise<{ readonly text: string; readonly changes: boolean } | { readonly why: string }> {
  clusterNamed(inventory, input.cluster)
  const text = await readText(inventory.file)
  const edited = change(text, input)
  return edited.ok
    ? { text: edited.text, changes: edited.text !== text }
    : {
        why: `${inventory.file} cannot be changed: ${edited.message}. Correct the file, or note by hand that ${fact(input)}.`,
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
        const planned = await plannedText(edit, input, context)
        return 'changes' in planned && !planned.changes ? yes : canReplace(context.inventory.file)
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
        const planned = await plannedText(edit, input, context)
        return 'why' in planned ? no(planned.why) : yes
      },
    },
  ]
}
