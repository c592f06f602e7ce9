import type { AlarmKind } from '../../access/client/answers.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import { firstServingEndpoint } from '../../access/client/membership.ts'

/** Queries the state of a cluster's members without comparing their keys. */
export function inspectMembers(context: ActionContext, name: string, tolerate: readonly AlarmKind[] = []) {
  const options = { hash: false, tolerate, signal: context.signal }
  return inspectCluster(clusterNamed(context.inventory, name), context.cluster(name), options)
}

/** Returns the leader's endpoint, if there is a leader on a host in the inventory. */
export function leaderEndpoint(context: ActionContext, name: string, { byName, leader }: Inspection) {
  const host = byName[leader]?.host
  return host ? context.cluster(name).endpoint(host) : undefined
}

/** Returns the endpoint of any member that serves requests. */
export function findAnyServing(context: ActionContext, name: string) {
  const hosts = Object.values(clusterNamed(context.inventory, name).members)
  return firstServingEndpoint(context.cluster(name), hosts, { signal: context.signal })
}
