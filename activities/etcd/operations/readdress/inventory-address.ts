import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { z } from 'zod'
import { setAddress } from './set-address.ts'
import { own } from '../../../../dsl/util/json.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { no, yes } from '../../../common/answer.ts'
import { clusterNamed, hostNamed } from '../../../common/look-up.ts'
import { whyNotRewritable } from '../../../common/text-file.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { knownHostName, knownKeys } from '../../../host/ssh/known-hosts.ts'
import {
  editedInventory,
  editInventory,
  editPreconditions,
  type InventoryEdit,
} from '../../../inventory/edit.ts'
import { canChange, savedCopyPath, shouldWriteFile } from '../../../inventory/writable.ts'
import { onHostInput } from '../../access/host/etcd-host.ts'

const input = onHostInput.extend({ address: z.string().describe('Its new address') })
type NewAddress = z.output<typeof input>

const newAddress: InventoryEdit<NewAddress> = {
  fact: ({ host, address }) => `${host} has the address ${address}`,
  change: (text, { host, address }) => setAddress(text, { host, address }),
  // For an unknown host, fall back to the cluster's file. The edit is then refused.
  parts: ({ hosts, clusters }, { host, cluster }) => ({ writes: [own(hosts, host) ?? clusters[cluster]] }),
}

export const inventoryAddress = defineAction({
  name: 'inventory.address',
  title: 'update the address of a host in the inventory',
  doc: 'Changes the address of a host in the inventory file. If SSH uses the same address, also adds the known host keys to the known_hosts file under the new address. Preserves comments and formatting, and saves a copy of each file before changing it. Does nothing if the inventory already has the address.',
  effect: 'change',
  needs: [],
  opaque: true,
  subject: ['host', 'cluster'],
  input,
  output: editedInventory,
  example: { cluster: 'demo', host: 'host-1', address: '10.1.0.1' },
  preconditions: [
    ...editPreconditions(newAddress, ['cluster', 'host', 'address']),
    {
      name: 'known-hosts-writable',
      requires:
        'The worker can replace the known_hosts file, or the old address can be retained in the audit log. Applies only if that file lacks the new address.',
      inputs: ['cluster', 'host', 'address'],
      check: async (input, context) => {
        const learnt = await withLearntKeys(input, context)
        if (learnt === undefined) return yes
        const why = whyNotRewritable(learnt.file, learnt.text)
        if (why !== undefined && (await shouldWriteFile(learnt.file, context))) return no(why)
        return canChange(learnt.file, context)
      },
    },
  ],
  run: async (input, context) => {
    const learnt = await withLearntKeys(input, context)
    if (learnt && (await shouldWriteFile(learnt.file, context)))
      await context.files.replace(learnt.file, learnt.text, await savedCopyPath(learnt.file, context))
    return editInventory(newAddress, input, context)
  },
})

/**
 * Returns the known_hosts file with a host's keys added under its new address, or `undefined` if no change is needed.
 * Source: sshd(8), SSH_KNOWN_HOSTS FILE FORMAT.
 */
async function withLearntKeys({ cluster, host: name, address }: NewAddress, { inventory }: ActionContext) {
  const host = hostNamed(inventory, name)
  if (layoutOn(clusterNamed(inventory, cluster), name).address !== host.address) return undefined
  const { port, knownHosts, openssh, keyOf = host.address } = host.ssh
  if (openssh !== undefined && !existsSync(knownHosts)) return undefined
  const text = await readFile(knownHosts, 'utf8')
  const [known, there] = [keyOf, address].map((at) => knownKeys(text, at, port))
  const missing = (known ?? []).filter(({ base64 }) => there?.every((key) => key.base64 !== base64))
  if (missing.length === 0) return undefined
  const lines = missing.map(({ type, base64 }) => `${knownHostName(address, port)} ${type} ${base64}\n`)
  const start = text === '' || text.endsWith('\n') ? text : `${text}\n`
  return { file: knownHosts, text: `${start}${lines.join('')}` }
}
