import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { resolveOnHost } from '../../host/inspect/resolve.ts'
import { lookUpSrv, readNameServers } from '../../host/inspect/srv-records.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { ActionError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { judgeRecords, type RecordsSeen } from './judge-records.ts'

export const bootstrapDns = defineAction({
  name: 'etcd.bootstrap.dns',
  title: 'check that DNS names exactly the members',
  doc: "Checks the SRV records from which etcd takes the peer URLs of a new cluster: _etcd-server-ssl._tcp or _etcd-server._tcp of the domain. Every member's host asks its own name servers. The records must name exactly the members in the inventory, with their addresses and ports, and every name must have an address. Changes nothing.",
  effect: 'read',
  subject: ['domain', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to create'),
    domain: z.string().describe('The domain with the SRV records'),
    srvName: z.string().default('').describe("The records' suffix, as in --discovery-srv-name"),
  }),
  output: z.strictObject({
    ok: z.boolean().describe('There are no problems'),
    problems: z.array(z.string()).describe('The problems, one sentence each'),
  }),
  example: { cluster: 'demo', domain: 'example.com' },
  run: async ({ cluster: name, domain, srvName }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const hosts = Object.values(cluster.members)
    const seen = await Promise.all(
      hosts.map((host) => recordsOn(context, cluster, host, { domain, srvName })),
    )
    const members = hosts.map((host) => ({ host, layout: layoutOn(cluster, host) }))
    const problems = seen.flatMap((each) => judgeRecords(members, each))
    return { ok: problems.length === 0, problems }
  },
})

interface Domain {
  readonly domain: string
  readonly srvName: string
}

async function recordsOn(
  context: ActionContext,
  cluster: Cluster,
  on: string,
  { domain, srvName }: Domain,
): Promise<RecordsSeen> {
  const host = context.host(on)
  const secure = Object.values(cluster.members).some((member) => layoutOn(cluster, member).scheme === 'https')
  const suffix = srvName === '' ? '' : `-${srvName}`
  const nameFor = (tls: boolean) => `_etcd-server${tls ? '-ssl' : ''}${suffix}._tcp.${domain}`
  const [wanted, other] = [nameFor(secure), nameFor(!secure)]
  const servers = await readNameServers(host)
  const [answer, stray] = await Promise.all([
    lookUpSrv(host, servers, wanted),
    lookUpSrv(host, servers, other),
  ])
  const targets = answer.kind === 'records' ? answer.records.map(({ target }) => target) : []
  return { on, wanted, other, answer, stray, addresses: await addressesOf(host, targets) }
}

/** Resolves names on a host. Names without an address are missing in the result. */
async function addressesOf(host: RemoteHost, targets: readonly string[]) {
  const found = await Promise.all(
    targets.map(async (target) => {
      try {
        return [target, await resolveOnHost(host, [target])] as const
      } catch (error) {
        if (error instanceof ActionError) return undefined
        throw error
      }
    }),
  )
  return new Map(found.flatMap((each) => (each ? [each] : [])))
}
