import type { AlarmKind } from '../client/answers.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { inspectCluster } from '../inspect/inspect.ts'

/** Queries the state of a cluster's members without comparing their keys. */
export function inspectMembers(context: ActionContext, name: string, tolerate: readonly AlarmKind[] = []) {
  const options = { hash: false, tolerate, signal: context.signal }
  return inspectCluster(clusterNamed(context.inventory, name), context.cluster(name), options)
}

/** Returns the leader's host, if there is a leader on a host in the inventory. */
export const leaderHost = ({ byName, leader }: Inspection): string | undefined =>
  byName[leader]?.host || undefined
