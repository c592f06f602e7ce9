/** Member peer URLs in the snapshot and log that etcd replays at startup, as printed by old-log.sh. IDs are in hex. */
type PeerHistory = ReturnType<typeof readPeerHistory>

export function readPeerHistory(output: string) {
  const urlsIn = (text = ''): readonly string[] => text.match(/[a-z]+:\/\/[^"\\]+/g) ?? []
  const lines = (pattern: RegExp) => [...output.matchAll(pattern)]
  return {
    /**
     * The members in the newest raft snapshot. Before 3.6, it also contains the v2 store's event history with former
     * URLs. Nodes have `Value` and events have `value` (`node` and `NodeExtern` in server/etcdserver/api/v2store).
     */
    snapshot: new Map(
      lines(/^\/0\/members\/(\w+)\/.*"Value":(.*)/gm).map(([, id = '', rest]) => [id, urlsIn(rest)]),
    ),
    /** The members that were removed before that snapshot. */
    removed: new Set(lines(/^\/0\/removed_members\/(\w+)/gm).map(([, id = '']) => id)),
    /** Member additions and updates, in log order. The earliest may predate the snapshot. */
    changes: lines(/^\{"id":(\d+),(.*)/gm).map(
      ([, id = '', rest]) => [BigInt(id).toString(16), urlsIn(rest)] as const,
    ),
  }
}

/**
 * Returns true if a member's old peer URL has been reused: the member moved after the snapshot, and its old URL now
 * belongs to another member or is in `coming`. Once the moved member is removed, etcd 3.6 panics on every start
 * ("failed to nodeToMember"). During log replay, etcd skips the removed member's update and then rejects the other
 * member's addition as a duplicate. Source: `UpdateRaftAttributes` and `ValidateConfigurationChange` in
 * server/etcdserver/api/membership/cluster.go, 3.6.16.
 */
export function reusesPeerUrl(
  { snapshot, removed, changes }: PeerHistory,
  coming: readonly string[] = [],
): boolean {
  const first = new Map([...changes.toReversed(), ...snapshot])
  const last = [...new Map(changes)].filter(([id]) => !removed.has(id))
  const left = last.flatMap(([id, urls]) => (first.get(id) ?? []).filter((url) => !urls.includes(url)))
  return left.some((url) => coming.includes(url) || last.some(([, urls]) => urls.includes(url)))
}
