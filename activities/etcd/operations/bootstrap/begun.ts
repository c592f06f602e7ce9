import type { ActionContext } from '../../../engine/action/action.ts'
import { type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { succeeds } from '../../access/host/ask.ts'
import { waitForAll } from '../../../common/on-every-host.ts'

/** Returns the path of the file that a run creates on a host just before it starts etcd there for the first time. */
export const startMarkerPath = ({ remote, cluster, context }: EtcdHost): string =>
  `${remote.workDir}/new-${cluster.name}-${context.run.key}`

/** Returns true if this run has attempted to start etcd on a host. */
export const hasBegun = (host: EtcdHost): Promise<boolean> =>
  succeeds(host.remote, 'test', '-e', startMarkerPath(host))

/** Returns the hosts on which this run has attempted to start etcd. */
export async function findBegunHosts(cluster: string, context: ActionContext): Promise<readonly EtcdHost[]> {
  const hosts = memberHosts(cluster, context)
  const begun = await waitForAll(hosts.map(hasBegun))
  return hosts.filter((_, at) => begun[at])
}
