import { z } from 'zod'
import { newCluster } from './inputs.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { memberHosts } from '../host/etcd-host.ts'
import { problemsOf } from '../../common/problems.ts'
import { testPeerPort, whyUnreached } from '../host/peer-port.ts'

export const bootstrapNetwork = defineAction({
  name: 'etcd.bootstrap.network',
  title: 'check that the hosts reach each other',
  doc: "Checks that every member's host can connect to the peer port of every other, with a temporary listener on each. Needs hosts where etcd is installed and does not run yet. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input: newCluster,
  output: z.strictObject({
    ok: z.boolean().describe('All hosts reach each other'),
    problems: z.array(z.string()).describe('The connections that fail, one sentence each'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 120_000,
  run: async (asked, context) => {
    const problems = await findUnreachedPeers(asked.cluster, context)
    return { ok: problems.length === 0, problems }
  },
})

/** Returns one sentence for each connection between the members' hosts that fails. Only where etcd does not run yet. */
export async function findUnreachedPeers(cluster: string, context: ActionContext): Promise<string[]> {
  const hosts = memberHosts(cluster, context)
  return problemsOf(
    await Promise.all(hosts.map((host) => whyUnreached(host, () => testPeerPort(host, hosts)))),
  )
}
