import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { inspectCurrentMembers, inspectWithData } from './as-it-is.ts'
import type { Inspection } from './inspection.ts'
import { wrongMembers } from './judge-data.ts'

/**
 * Returns a member that serves quorum reads and is not known to have incorrect data. Throws `ActionError` if there is
 * none.
 */
export async function findHealthyEndpoint(
  context: ActionContext,
  name: string,
  prefer?: 'follower',
): Promise<EtcdEndpoint> {
  const { seen, held } = await inspectWithData(context, name)
  const wrong = new Set(wrongMembers(held, seen.quorum).map((member) => seen.byName[member]?.host))
  const hosts = Object.values(clusterNamed(context.inventory, name).members).filter(
    (host) => !wrong.has(host),
  )
  return prefer ? findFollower(context, name, hosts, seen) : findServingEndpoint(context, name, hosts)
}

/** Returns a follower if one serves quorum reads, or else the leader. Does not compare their data. */
export async function findServingFollower(context: ActionContext, name: string): Promise<EtcdEndpoint> {
  const hosts = Object.values(clusterNamed(context.inventory, name).members)
  return findFollower(context, name, hosts, await inspectCurrentMembers(context, name))
}

function findFollower(context: ActionContext, name: string, hosts: readonly string[], seen: Inspection) {
  const followers = hosts.filter((host) =>
    seen.members.some((one) => one.host === host && one.healthy && !one.isLeader),
  )
  return findServingEndpoint(context, name, followers).catch(() => findServingEndpoint(context, name, hosts))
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
