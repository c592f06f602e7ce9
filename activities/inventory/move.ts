import { z } from 'zod'
import { moveMember } from '../../dsl/inventory/change-members.ts'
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
  title: "update the member's host in the inventory",
  replaces: 'member',
  doc: 'Moves a member to another host in the inventory file and makes its previous host a spare. Leaves the rest of the file unchanged and saves a copy of the previous file. Does nothing if the inventory already lists the member on that host.',
  effect: 'change',
  needs: [],
  names: { member: 'member' },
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
