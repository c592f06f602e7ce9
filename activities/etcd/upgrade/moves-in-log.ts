/** The peer URLs of members in what a member replays when it starts, as old-log.sh prints them. IDs are in hex. */
export interface PeerHistory {
  /** The members in the newest raft snapshot. */
  readonly snapshot: ReadonlyMap<string, readonly string[]>
  /** The members that were removed before that snapshot. */
  readonly removed: ReadonlySet<string>
  /** Additions and updates in their order. The first ones may be older than the snapshot. */
  readonly changes: readonly (readonly [id: string, urls: readonly string[]])[]
}

export function readPeerHistory(output: string): PeerHistory {
  const urlsIn = (text = '') => text.match(/[a-z]+:\/\/[^"\\]+/g) ?? []
  const lines = (pattern: RegExp) => [...output.matchAll(pattern)]
  return {
    snapshot: new Map(lines(/^\/0\/members\/(\w+)\/(.*)/gm).map(([, id = '', rest]) => [id, urlsIn(rest)])),
    removed: new Set(lines(/^\/0\/removed_members\/(\w+)/gm).map(([, id = '']) => id)),
    changes: lines(/^\{"id":(\d+),(.*)/gm).map(([, id = '', rest]) => [
      BigInt(id).toString(16),
      urlsIn(rest),
    ]),
  }
}

/**
 * Returns whether a peer URL that a member has left since the snapshot belongs to another member, or is `coming`. Once
 * the member that moved is removed, etcd 3.6 panics at every start ("failed to nodeToMember"): it skips the update of a
 * removed member when it replays the log, and then rejects the addition of the other member as a duplicate. Source:
 * `UpdateRaftAttributes` and `ValidateConfigurationChange` in server/etcdserver/api/membership/cluster.go, 3.6.16.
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
