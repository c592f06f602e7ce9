import { isIP } from 'node:net'
import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { hasPrograms } from './has-programs.ts'
import { shellScript } from '../../common/shell-script.ts'
import { etcdHost, memberHosts, runScript } from '../host/etcd-host.ts'

/**
 * A connection from an address that its host has lost hangs for minutes, because etcd does not notice that nobody answers.
 * So the members must connect from their new addresses before the hosts lose the former ones.
 */
export const source = defineAction({
  name: 'etcd.source',
  title: 'connect to its peers from the new address',
  doc: 'Sees from which address a host connects to the other members. If it is the former one, as for a second address in the same network, the host gets a route to each of them with the new one as its source. A reboot of the host ends this. Connections that are open stay as they are.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host that connects; the inventory has its new address'),
    former: z.string().describe('Its former address'),
  }),
  output: z.strictObject({ peers: z.array(z.string()).describe('The addresses that got a route') }),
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
