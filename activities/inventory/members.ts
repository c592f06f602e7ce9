import { z } from 'zod'
import { addMember, removeMember, returnHost } from '../../dsl/inventory/change-members.ts'
import { setScheme } from '../../dsl/inventory/set-scheme.ts'
import { defineAction } from '../engine/action/action.ts'
import { editedInventory, editInventory, editPreconditions, type InventoryEdit } from './edit.ts'

const addition: InventoryEdit<Parameters<typeof addMember>[1]> = {
  fact: ({ member, host }) => `${member} is on ${host}`,
  change: addMember,
}

const removal: InventoryEdit<Parameters<typeof removeMember>[1]> = {
  fact: ({ member }) => `${member} has left`,
  change: removeMember,
}

/** What becomes of the host is often known only later, and does not decide whether the member can be taken out. */
const anyRemoval: InventoryEdit<{ readonly cluster: string; readonly member: string }> = {
  fact: ({ member }) => `${member} has left`,
  change: (text, { cluster, member }) =>
    removeMember(text, { cluster, member, keepHost: true, formerId: '' }),
}

const returning: InventoryEdit<Parameters<typeof returnHost>[1]> = {
  fact: ({ host }) => `${host} is a spare`,
  change: returnHost,
}

const newScheme: InventoryEdit<Parameters<typeof setScheme>[1]> = {
  fact: ({ scheme }) => `its scheme is ${scheme}`,
  change: setScheme,
  parts: ({ clusters, hosts, defaults }, _, { name, members, spares }) => ({
    writes: [clusters[name], ...[...Object.values(members), ...spares].map((host) => hosts[host])],
    reads: [defaults],
  }),
}

export const inventoryAdd = defineAction({
  name: 'inventory.add',
  title: 'note a new member in the inventory',
  doc: 'Adds a member to a cluster in the inventory file, and removes its host from the spares. Keeps comments and layout, and a copy of the former file. Does nothing if the inventory has the member already.',
  effect: 'change',
  subject: ['member', 'host'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that has joined'),
    host: z.string().describe('The host it is on'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', member: 'etcd-4', host: 'host-4' },
  preconditions: editPreconditions(addition, ['cluster', 'member', 'host']),
  run: (input, context) => editInventory(addition, input, context),
})

export const inventoryRemove = defineAction({
  name: 'inventory.remove',
  title: 'take a member out of the inventory',
  doc: 'Removes a member from a cluster in the inventory file. Its host becomes a spare, or is noted under leftOut, so that it is fenced when it is back (etcd-fence-returned). Keeps comments and layout, and a copy of the former file. Does nothing if the inventory does not have the member.',
  effect: 'change',
  subject: ['member', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that has left'),
    keepHost: z
      .boolean()
      .default(true)
      .describe('True to make its host a spare; false to note it under leftOut, because it does not answer'),
    formerId: z
      .string()
      .default('')
      .describe(
        'The former cluster ID, if the cluster was restored. It is noted under formerIds, to recognise the old data when the host is back',
      ),
  }),
  output: editedInventory,
  example: { cluster: 'demo', member: 'etcd-2' },
  preconditions: editPreconditions(anyRemoval, ['cluster', 'member']),
  run: (input, context) => editInventory(removal, input, context),
})

export const inventoryReturn = defineAction({
  name: 'inventory.return',
  title: 'note that a host is back',
  doc: 'Moves a host from leftOut to the spares of its cluster in the inventory file. Keeps comments and layout, and a copy of the former file. Does nothing if the host is not under leftOut.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host that is back and fenced'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', host: 'host-2' },
  preconditions: editPreconditions(returning, ['cluster', 'host']),
  run: (input, context) => editInventory(returning, input, context),
})

export const inventoryScheme = defineAction({
  name: 'inventory.scheme',
  title: 'note in the inventory whether members use TLS',
  doc: 'Sets the scheme of a cluster in the inventory file: https for TLS, or http. Keeps comments and layout, and a copy of the former file. Does nothing if the inventory has that scheme already.',
  effect: 'change',
  subject: ['scheme', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    scheme: z.enum(['http', 'https']).describe('The scheme for clients and peers'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', scheme: 'https' },
  preconditions: editPreconditions(newScheme, ['cluster', 'scheme']),
  run: (input, context) => editInventory(newScheme, input, context),
})
