import { ActionError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { inspectWithData } from './as-it-is.ts'
import { wrongMembers } from './judge-data.ts'

/** Returns a member that serves reads through the quorum, and whose data is not known to be wrong. Throws `ActionError`. */
export async function servingEndpoint(context: ActionContext, name: string): Promise<EtcdEndpoint> {
  const { seen, held } = await inspectWithData(context, name)
  const wrong = new Set(wrongMembers(held, seen.quorum).map((member) => seen.byName[member]?.host))
  const hosts = Object.values(clusterNamed(context.inventory, name).members).filter(
    (host) => !wrong.has(host),
  )
  const answers = hosts.map(async (host) => {
    const endpoint = context.cluster(name).endpoint(host)
    await endpoint.readThroughQuorum({ signal: context.signal })
    return endpoint
  })
  return Promise.any(answers).catch(() => {
    throw new ActionError(`No member of ${name} serves a read through the quorum.`)
  })
}
