import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { whileListening } from '../../host/inspect/listener.ts'
import { probePorts } from '../../host/inspect/ports.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'

export const bootstrapNetwork = defineAction({
  name: 'etcd.bootstrap.network',
  title: 'check that the hosts reach each other',
  doc: "Checks that every member's host can connect to the peer port of every other, with a temporary listener on each. Needs hosts where etcd is installed and does not run yet. Changes nothing.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster to create') }),
  output: z.strictObject({
    ok: z.boolean().describe('All hosts reach each other'),
    problems: z.array(z.string()).describe('The connections that fail, one sentence each'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 120_000,
  run: async (asked, context) => {
    const problems = await findUnreachedPeers(clusterNamed(context.inventory, asked.cluster), context)
    return { ok: problems.length === 0, problems }
  },
})

/**
 * Checks that every member's host can connect to the peer port of every other, with a temporary listener on each. Returns
 * one sentence for each connection that fails. Only for hosts where etcd does not run yet.
 */
export async function findUnreachedPeers(cluster: Cluster, context: ActionContext): Promise<string[]> {
  const hosts = Object.values(cluster.members)
  const problems = await Promise.all(
    hosts.map(async (host) => {
      const { address, peerPort, binDir } = layoutOn(cluster, host)
      const at = { address, port: peerPort }
      const key = jobKey(context, host)
      const listening = { host: context.host(host), at, binDir, key, signal: context.signal }
      try {
        return await whileListening(listening, async () => {
          const seen = await Promise.all(
            hosts.map(async (from) => ({ from, state: (await probePorts(context.host(from), [at]))[0] })),
          )
          return seen.flatMap(({ from, state }) =>
            state === 'open'
              ? []
              : [
                  `${from} does not reach the peer port ${peerPort} of ${host} at ${address}: open it in the firewall${state === 'unknown' ? `, or install bash, nc, python3 or perl on ${from}` : ''}.`,
                ],
          )
        })
      } catch (error) {
        if (error instanceof ActionError || error instanceof UnknownOutcomeError) return [error.message]
        throw error
      }
    }),
  )
  return problems.flat()
}
