import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { attempt } from '../../common/failure.ts'
import { withRedaction } from '../../common/redact/leaving.ts'
import { unrecorded } from '../../engine/action/record.ts'
import { createEnvironment } from '../../environment.ts'
import { hasData, readDataDirectories } from '../host/data-directories.ts'
import { readFence } from '../managers/fence-note.ts'
import type { Cluster, Inventory } from '../../../dsl/inventory/inventory.ts'
import { closeAfter } from '../../../dsl/util/attempt.ts'
import { own } from '../../../dsl/util/json.ts'

/** Checks whether a member is where a version of the inventory expects it. */
export type MemberCheck = (cluster: Cluster, member: string) => Answer

/**
 * Reads from the hosts where the members are, for a cluster without quorum. Missing data alone proves nothing, because
 * a disk may have been lost. A member has left a host only if that host is also fenced, and a spare has data instead.
 */
export async function readMembersOnHosts(inventory: Inventory, merged: Cluster): Promise<MemberCheck> {
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  const states = new Map<string, 'member' | 'vacated'>()
  const read = async ([name, layout]: readonly [string, Cluster['etcd'][string]]): Promise<void> => {
    const host = environment.hosts(inventory).host(name)
    const [directories, fence] = await Promise.all([
      readDataDirectories(host, layout),
      readFence(host, layout),
    ])
    const data = hasData(directories, name).is
    if (data === 'yes' && fence.state === 'down') states.set(name, 'member')
    if (data === 'no' && fence.state === 'up') states.set(name, 'vacated')
  }
  await closeAfter(environment, () =>
    Promise.all(Object.entries(merged.etcd).map((entry) => attempt(() => withRedaction(() => read(entry))))),
  )
  const occupied = merged.spares.filter((host) => states.get(host) === 'member')
  return (cluster, member) => {
    const host = own(cluster.members, member)
    const state = host === undefined ? undefined : states.get(host)
    if (state === 'member') return yes
    return state === 'vacated' && occupied.length > 0
      ? no(
          `${host} is fenced and has no data of ${member}, but ${occupied.join(', ')} has data and is not fenced`,
        )
      : unknown(`The hosts do not show where ${member} is`)
  }
}
