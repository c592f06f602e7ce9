import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { inspectWithData } from './as-it-is.ts'
import { wrongMembers } from './judge-data.ts'

/**
 * Returns a member that serves quorum reads and is not known to have incorrect data. Throws `ActionError` if there is
 * none.
 */
export async function findHealthyEndpoint(context: ActionContext, name: string): Promise<EtcdEndpoint> {
  const { seen, held } = await inspectWithData(context, name)
  const wrong = new Set(wrongMembers(held, seen.quorum).map((member) => seen.byName[member]?.host))
  const hosts = Object.values(clusterNamed(context.inventory, name).members).filter(
    (host) => !wrong.has(host),
  )
  return findServingEndpoint(context, name, hosts)
}

/** Returns the first of these members that serves a quorum read. Throws `ActionError` if there is none. */
export function findServingEndpoint(
  context: ActionContext,
  name: string,
  hosts: readonly string[],
): Promise<EtcdEndpoint> {
  const answers = hosts.map(async (host) => {
    const endpoint = context.cluster(name).endpoint(host)
    await endpoint.readThroughQuorum({ signal: context.signal })
    return endpoint
  })
  return Promise.any(answers).catch(() => {
    throw new ActionError(`No member of ${name} can serve a quorum read.`)
  })
}
