import { z } from 'zod'
import { moveMember } from '../../dsl/inventory/move-member.ts'
import { defineAction } from '../engine/action/action.ts'
import { checkHost, clusterNamed, hostOfMember } from '../common/look-up.ts'
import { editedInventory, editInventory, editPreconditions, type InventoryEdit } from './edit.ts'

const move: InventoryEdit<{ readonly cluster: string; readonly member: string; readonly host: string }> = {
  fact: ({ member, host }) => `${member} is on ${host}`,
  change: (text, { cluster, member, host }, others) =>
    moveMember(text, { cluster, member, to: host }, others),
}

export const inventoryMove = defineAction({
  name: 'inventory.move',
  title: "note the member's new host in the inventory",
  doc: 'Moves a member to another host in the inventory file, and makes its former host a spare. Keeps the rest of the file, and a copy of the former file. Does nothing if the inventory has the member on that host already.',
  effect: 'change',
  subject: ['member', 'host'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member that has moved'),
    host: z.string().describe('Its new host'),
  }),
  output: editedInventory,
  example: { cluster: 'demo', member: 'etcd-1', host: 'host-4' },
  preconditions: editPreconditions(move, ['cluster', 'member', 'host']),
  run: async (input, context) => {
    const cluster = clusterNamed(context.inventory, input.cluster)
    hostOfMember(cluster, input.member)
    checkHost(cluster, input.host)
    return editInventory(move, input, context)
  },
})
