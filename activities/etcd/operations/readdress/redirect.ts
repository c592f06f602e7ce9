import { isIP } from 'node:net'
import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { type Redirected, redirectRules } from './redirect-rules.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { askScript } from '../../access/host/ask.ts'
import { etcdHost, runScript, memberHosts } from '../../access/host/etcd-host.ts'
import { checkHostNeeds } from '../../../host/inspect/host-needs.ts'

/** Returns a precondition that the given programs are installed on the action's host. */
const hasPrograms = (...programs: readonly string[]): Precondition<{ readonly host: string }> => ({
  name: 'has-programs',
  requires: `The host has ${programs.join(' and ')}.`,
  inputs: ['host'],
  check: ({ host }, context) => checkHostNeeds(context.host(host), { programs }),
})

const shared = {
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    host: z.string().describe('The host whose outgoing connections are redirected'),
    former: z
      .record(z.string(), z.string())
      .describe('Old addresses by host; the inventory has the new ones'),
  }),
  output: z.strictObject({
    redirected: z.array(z.string()).describe('The old addresses whose connections are redirected'),
  }),
  example: { cluster: 'demo', host: 'host-1', former: { 'host-2': '10.0.0.2', 'host-3': '10.0.0.3' } },
} as const

/**
 * The redirect is needed because a member with existing data connects to its peers at the URLs stored in that data.
 * Changing those URLs requires quorum, which the members cannot form while the URLs are unreachable.
 * Source: etcd, server/etcdserver/bootstrap.go, `bootstrapClusterWithWAL`: the members come from the store, and the
 * initial cluster is not read.
 */
export const redirect = defineAction({
  name: 'etcd.redirect',
  title: 'redirect the old addresses of its peers',
  doc: 'Redirects connections from a host to the old peer addresses of the other members so that they reach the new addresses, using a dedicated nftables table and one route per address. The members can then reach each other even though their data still contains the old addresses. The redirect does not survive a reboot; retrying the step sets it up again.',
  needs: ['host', 'process'],
  ...shared,
  preconditions: [hasPrograms('ip', 'nft')],
  run: (asked, context) => change(context, asked, 'begin'),
})

export const redirectEnd = defineAction({
  name: 'etcd.redirect.end',
  title: 'stop redirecting the old addresses',
  doc: 'Removes the nftables table and routes that etcd.redirect set up on a host. Does nothing if there are none.',
  needs: ['host', 'process'],
  ...shared,
  run: (asked, context) => change(context, asked, 'end'),
})

async function change(context: ActionContext, asked: z.output<typeof shared.input>, to: 'begin' | 'end') {
  const host = etcdHost(asked, context)
  const redirected = peersOf(host.cluster, asked)
  const stdin = redirectRules(asked.cluster, to === 'begin' ? redirected : [])
  const words = redirected.flatMap(({ former, address }) => [former, address])
  await runScript(host, changeScript, ['redirect', to, ...words], { part: to, stdin })
  return { redirected: to === 'begin' ? redirected.map(({ former }) => former) : [] }
}

function peersOf(cluster: Cluster, { host, former }: z.output<typeof shared.input>): readonly Redirected[] {
  return Object.entries(former)
    .filter(([other]) => other !== host)
    .map(([other, address]) => {
      const layout = layoutOn(cluster, other)
      return { former: address, address: layout.address, port: layout.peerPort }
    })
    .filter((one) => one.former !== one.address)
}

const changeScript = shellScript('etcd/operations/readdress/redirect.sh')

/** Returns the reason why a host cannot redirect addresses, or `undefined`. Changes nothing. */
export async function checkRedirect(
  host: RemoteHost,
  addresses: ReadonlyMap<string, string>,
): Promise<string | undefined> {
  const pairs = [...addresses].map(([former, address]) => ({ former, address, port: 2380 }))
  const other = pairs.find(({ former, address }) => isIP(former) !== isIP(address))
  if (other !== undefined)
    return `${other.former} cannot be redirected to ${other.address}, because one is IPv4 and the other IPv6. First give the hosts addresses with the same IP version as their old ones.`
  // nft checks the rules against the running kernel but does not change anything. Source: nft(8), --check.
  const script = 'command -v ip >/dev/null && printf %s "$1" | nft --check --file -'
  const checked = await askScript(host, script, [redirectRules('check', pairs)])
  return checked.code === 0
    ? undefined
    : `${host.name} cannot redirect the old addresses: ${whyFailed(checked)}. Install nftables and iproute2 there.`
}

/**
 * A connection from an address that the host no longer has hangs for minutes, because etcd does not notice that it is
 * dead. So the members must connect from their new addresses before the old ones are removed.
 */
export const source = defineAction({
  name: 'etcd.source',
  title: 'connect to its peers from the new address',
  doc: 'Checks which source address a host uses to connect to the other members. A host keeps using its old address if the new one is a secondary address in the same network. If the old address is still in use, adds a route to each member with the new address as the source. The routes do not survive a reboot. Existing connections are not affected.',
  effect: 'change',
  needs: ['host', 'process'],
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
    const { stdout } = await runScript(host, sourceScript, ['source', asked.former, address, ...peers])
    return { peers: stdout.split('\n').filter(Boolean) }
  },
})

const sourceScript = shellScript('etcd/operations/readdress/source.sh')
