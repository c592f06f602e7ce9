import type { CallOptions } from './channel.ts'
import type { EtcdEndpoint } from './cluster.ts'
import { ifAnswered } from './errors.ts'

/**
 * Makes every member apply one log entry, without changing anything: etcd lists its alarms through the raft log.
 *
 * A member that catches up from a raft snapshot keeps its old applied index until the next entry, which never comes in
 * an idle cluster. Until then it appears to lag. With an apparent lag of over 5,000 entries, a starting member also
 * rejects its own announcement with "too many requests", so it does not serve clients.
 * Source: etcd 3.4 to 3.7, `applySnapshot`, `Alarm` and `processInternalRaftRequestOnce` in server/etcdserver.
 */
export async function nudgeMembers(leader: EtcdEndpoint, options: CallOptions): Promise<void> {
  await ifAnswered(leader.alarms(options))
}
