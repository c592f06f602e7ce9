import { z } from 'zod'
import {
  addMember,
  type RemovedMember,
  removeMember,
  replaceMember,
  returnHost,
} from '../../dsl/inventory/change-members.ts'
import { defineAction } from '../engine/action/action.ts'
import { editedInventory, editInventory, editPreconditions, type InventoryEdit } from './edit.ts'

const addition: InventoryEdit<Parameters<typeof addMember>[1]> = {
  fact: ({ member, host }) => `${member} is on ${host}`,
  change: addMember,
}

interface Removal {
  readonly cluster: string
  readonly member: string
  /** Its host is "" if there is none. */
  readonly successor?: Readonly<Record<'member' | 'host', string>> | undefined
}

const removal: InventoryEdit<Removal & RemovedMember> = {
  fact: ({ member, successor }) =>
    successor?.host ? `${successor.member} is on ${successor.host}` : `${member} has left`,
  change: (text, { successor, ...removed }, others) =>
    successor?.host ? replaceMember(text, removed, successor, others) : removeMember(text, removed),
}

/**
 * A removal that ignores `keepHost`. That input is often decided later and does not affect whether the edit can
 * succeed.
 */
const anyRemoval: InventoryEdit<Removal> = {
  fact: (input) => removal.fact({ ...input, keepHost: true }),
  change: (text, input, others) => removal.change(text, { ...input, keepHost: true, formerId: '' }, others),
}

const returning: InventoryEdit<Parameters<typeof returnHost>[1]> = {
  fact: ({ host }) => `${host} is a spare`,
  change: returnHost,
}

export const inventoryAdd = defineAction({
  name: 'inventory.add',
  title: 'add a member to the inventory',
  replaces: 'member',
  doc: 'Adds a member to a cluster in the inventory file and removes its host from the spares. Preserves comments and formatting, and saves a copy of the previous file. Does nothing if the member is already in the inventory.',
  effect: 'change',
  needs: [],
  names: { member: 'newMember' },
  subject: ['member', 'host'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that has joined'),
    host: z.string().describe('The host that runs the member'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', member: 'etcd-4', host: 'host-4' },
  preconditions: editPreconditions(addition, ['cluster', 'member', 'host']),
  run: (input, context) => editInventory(addition, input, context),
})

export const inventoryRemove = defineAction({
  name: 'inventory.remove',
  title: 'remove a member from the inventory',
  replaces: 'member',
  doc: 'Removes a member from a cluster in the inventory file. The host of the member either becomes a spare or is listed under leftOut. A host under leftOut must be fenced when it comes back. Preserves comments and formatting, and saves a copy of the previous file. Does nothing if the member is not in the inventory.',
  effect: 'change',
  needs: [],
  names: { member: 'anyMember' },
  subject: ['member', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that has left'),
    keepHost: z
      .boolean()
      .default(true)
      .describe(
        'If true, the host of the member becomes a spare. If false, the host is listed under leftOut because it is unreachable',
      ),
    formerId: z
      .string()
      .default('')
      .describe(
        'The previous cluster ID, if the cluster was restored. It is added to formerIds so that the old data is recognised when the host comes back',
      ),
    successor: z
      .object({ member: z.string(), host: z.string() })
      .optional()
      .describe(
        'The member that a restore has put on a spare instead. It is added in the same edit, unless its host is ""',
      ),
  }),
  output: editedInventory,
  example: { cluster: 'demo', member: 'etcd-2' },
  preconditions: editPreconditions(anyRemoval, ['cluster', 'member', 'successor']),
  run: (input, context) => editInventory(removal, input, context),
})

export const inventoryReturn = defineAction({
  name: 'inventory.return',
  title: 'mark a host as returned',
  doc: 'Moves a host from leftOut to the spares of its cluster in the inventory file. Preserves comments and formatting, and saves a copy of the previous file. Does nothing if the host is not listed under leftOut.',
  effect: 'change',
  needs: [],
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host that has come back and has been fenced'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', host: 'host-2' },
  preconditions: editPreconditions(returning, ['cluster', 'host']),
  run: (input, context) => editInventory(returning, input, context),
})
