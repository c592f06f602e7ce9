import { z } from 'zod'
import { newCluster } from './inputs.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { memberHosts } from '../../access/host/etcd-host.ts'
import { problemsOf } from '../../../common/problems.ts'
import { testPeerPort, whyUnreached } from '../../access/host/peer-port.ts'

export const bootstrapNetwork = defineAction({
  name: 'etcd.bootstrap.network',
  title: 'check connectivity between the hosts',
  doc: "Checks that every member's host can connect to the peer port of every other host, using a temporary listener on each. etcd must be installed on the hosts but not yet running. Changes nothing.",
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input: newCluster,
  output: z.strictObject({
    ok: z.boolean().describe('True if all hosts can reach each other'),
    problems: z.array(z.string()).describe('The failed connections, one sentence per connection'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 120_000,
  run: async (asked, context) => {
    const problems = await findUnreachedPeers(asked.cluster, context)
    return { ok: problems.length === 0, problems }
  },
})

/** Returns one sentence for each failed connection between the members' hosts. etcd must not be running yet. */
export async function findUnreachedPeers(cluster: string, context: ActionContext): Promise<string[]> {
  const hosts = memberHosts(cluster, context)
  return problemsOf(
    await Promise.all(hosts.map((host) => whyUnreached(host, () => testPeerPort(host, hosts)))),
  )
}
