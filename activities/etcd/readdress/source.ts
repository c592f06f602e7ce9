import { isIP } from 'node:net'
import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { hasPrograms } from './has-programs.ts'
import { shellScript } from '../../common/shell-script.ts'
import { etcdHost, memberHosts, runScript } from '../host/etcd-host.ts'

/**
 * A connection from an address that the host no longer has hangs for minutes, because etcd does not notice that it is
 * dead. So the members must connect from their new addresses before the old ones are removed.
 */
export const source = defineAction({
  name: 'etcd.source',
  title: 'connect to its peers from the new address',
  doc: 'Checks which source address a host uses to connect to the other members. A host keeps using its old address if the new one is a secondary address in the same network. If the old address is still in use, adds a route to each member with the new address as the source. The routes do not survive a reboot. Existing connections are not affected.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host whose source address changes; the inventory has its new address'),
    former: z.string().describe('Its old address'),
  }),
  output: z.strictObject({
    peers: z.array(z.string()).describe('The addresses for which a route was added'),
  }),
  example: { cluster: 'demo', host: 'host-1', former: '10.0.0.1' },
  preconditions: [hasPrograms('ip')],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { address } = host.layout
    const peers = memberHosts(asked.cluster, context)
      .map(({ layout }) => layout.address)
      .filter((peer) => peer !== address && isIP(peer) === isIP(address))
    const { stdout } = await runScript(host, script, ['source', asked.former, address, ...peers])
    return { peers: stdout.split('\n').filter(Boolean) }
  },
})

const script = shellScript('etcd/readdress/source.sh')
