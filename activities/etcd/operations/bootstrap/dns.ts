import { z } from 'zod'
import { resolveOnHost } from '../../../host/inspect/resolve.ts'
import { lookUpSrv, readNameServers } from '../../../host/inspect/srv-records.ts'
import { defineAction } from '../../../engine/action/action.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { newCluster, srvName } from './inputs.ts'
import { judgeRecords, type RecordsSeen } from './judge-records.ts'
import { attempt } from '../../../common/failure.ts'
import { memberHosts } from '../../access/host/etcd-host.ts'

export const bootstrapDns = defineAction({
  name: 'etcd.bootstrap.dns',
  title: 'check that DNS matches the members',
  doc: "Checks the SRV records that etcd uses to discover the peer URLs of a new cluster: _etcd-server-ssl._tcp or _etcd-server._tcp in the domain. Each member's host queries its own name servers. The records must list exactly the members in the inventory, with their addresses and ports, and every target must resolve. Changes nothing.",
  effect: 'read',
  needs: ['host'],
  subject: ['domain', 'cluster'],
  input: newCluster.extend({
    domain: z.string().describe('The domain with the SRV records'),
    srvName,
  }),
  output: z.strictObject({
    ok: z.boolean().describe('True if no problems were found'),
    problems: z.array(z.string()).describe('The problems found, one sentence per problem'),
  }),
  example: { cluster: 'demo', domain: 'example.com' },
  run: async (asked, context) => {
    const hosts = memberHosts(asked.cluster, context)
    const secure = hosts.some(({ layout }) => layout.scheme === 'https')
    const suffix = asked.srvName === '' ? '' : `-${asked.srvName}`
    const nameFor = (tls: boolean) => `_etcd-server${tls ? '-ssl' : ''}${suffix}._tcp.${asked.domain}`
    const seen = await Promise.all(
      hosts.map(({ remote }) => readRecords(remote, nameFor(secure), nameFor(!secure))),
    )
    const problems = seen.flatMap((each) => judgeRecords(hosts, each))
    return { ok: problems.length === 0, problems }
  },
})

async function readRecords(host: RemoteHost, wanted: string, other: string): Promise<RecordsSeen> {
  const servers = await readNameServers(host)
  const [answer, stray] = await Promise.all([
    lookUpSrv(host, servers, wanted),
    lookUpSrv(host, servers, other),
  ])
  const addresses = await Promise.all(
    (answer.kind === 'records' ? answer.records : []).map(async ({ target }) => {
      const found = await attempt(() => resolveOnHost(host, [target]))
      return [target, 'value' in found ? found.value : []] as const
    }),
  )
  return { on: host.name, wanted, other, answer, stray, addresses: new Map(addresses) }
}
