import type { ActionContext } from '../action/action.ts'
import { dataDirectories } from '../host/files/data-directories.ts'
import { hostsOf } from '../etcd/client/pool.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import { clusterNamed, layoutOn } from '../common/look-up.ts'
import { serviceFacts, whyNotStopped } from '../etcd/managers/proof.ts'
import { isMadeBy } from '../host/look/made-by-run.ts'

export interface Fencing {
  readonly cluster: string
  /** The host that gets the new data. It is not checked. */
  readonly but: string
  /** Unreachable hosts. A person has confirmed that etcd never starts there again with its old data. */
  readonly acknowledged: readonly string[]
}

/**
 * Checks all other hosts of the cluster: no old member may run, and none may be able to start. A new cluster would break
 * the old members that still run, and would accept one that returns later. Throws `RefusedError` with all hosts that are
 * not fenced.
 */
export async function refuseUnfenced(context: ActionContext, fencing: Fencing): Promise<void> {
  const cluster = clusterNamed(context.inventory, fencing.cluster)
  const others = hostsOf(cluster).filter((host) => host !== fencing.but)
  const open = await Promise.all(others.map((host) => whyNotFenced(context, fencing, host)))
  const reasons = open.filter((why) => why !== undefined)
  if (reasons.length === 0) return
  throw new RefusedError(
    `${fencing.cluster} is not fenced, and nothing was done on ${fencing.but}: ${reasons.join(' ')}`,
  )
}

/** Throws `RefusedError` unless the runbook is for a cluster that has lost its quorum. Only there may a new cluster be made. */
export function refuseWhereQuorumIsKept({ quorum, run }: ActionContext): void {
  if (quorum === 'lost') return
  throw new RefusedError(
    `The runbook ${run.runbook} is not for a cluster that has lost its quorum. Nothing was done. Write "quorum: lost" at its top if it is.`,
  )
}

async function whyNotFenced(
  context: ActionContext,
  { cluster, acknowledged }: Fencing,
  name: string,
): Promise<string | undefined> {
  const layout = layoutOn(clusterNamed(context.inventory, cluster), name)
  const host = context.host(name)
  try {
    const directories = await dataDirectories(host, layout)
    const { inPlace } = directories
    if (inPlace && (await isMadeBy(host, inPlace.path, context.run))) return undefined
    const running = whyNotStopped(await serviceFacts(host, layout, directories))
    if (running !== '') return `On ${name} etcd is not stopped (${running}).`
    if (!inPlace || inPlace.empty) return undefined
    return `On ${name} etcd would start with the old data in ${inPlace.path}: set that directory aside.`
  } catch (error) {
    if (!(error instanceof ActionError) && !(error instanceof UnknownOutcomeError)) throw error
    if (acknowledged.includes(name)) return undefined
    return `${name} cannot be reached (${error.message.replace(/\.$/, '')}): name it under acknowledgeUnreachable once it is certain that etcd never starts there again with its data.`
  }
}
