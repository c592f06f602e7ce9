import type { HashVerdict } from '../../access/client/compare-hashes.ts'

/** Returns the hash shared by a quorum of voting members, or `undefined` if there is none. */
export function majorityHash({ byMember }: HashVerdict, quorum: number): string | undefined {
  const hashes = Object.values(byMember)
  return hashes.find((one) => hashes.filter((other) => other === one).length >= quorum)
}

/** Returns the members whose hash differs from the quorum's. */
export function wrongMembers(held: HashVerdict, quorum: number): readonly string[] {
  const most = majorityHash(held, quorum)
  if (held.outcome !== 'different' || most === undefined) return []
  return Object.keys(held.byMember).filter((member) => held.byMember[member] !== most)
}

/**
 * Decides whether a voting member can be removed or stopped while the members' data differs. Returns the reason for
 * refusing as a sentence, or `undefined`. A member with incorrect data can always be removed or stopped, so that it can
 * be replaced.
 */
export function whyDataBlocksRemoval(
  verdict: HashVerdict,
  quorum: number,
  member: string,
): string | undefined {
  const { outcome, byMember, why } = verdict
  if (outcome === 'same' || outcome === 'versions') return undefined
  const most = majorityHash(verdict, quorum)
  if (outcome === 'unknown')
    return most !== undefined && byMember[member] === undefined ? undefined : unseen(why)
  if (most === undefined) return noneByMost(verdict)
  if (byMember[member] !== most) return undefined
  const wrong = wrongMembers(verdict, quorum)
  return `${wrong.join(', ')} ${wrong.length > 1 ? 'have' : 'has'} data that differs from the majority: ${formatHashes(verdict)}.`
}

/**
 * Decides whether the cluster's data can be copied to a backup or a new member. Returns the reason for refusing as a
 * sentence, or `undefined`. `from` is the source member; if it is omitted, the caller picks one with correct data.
 */
export function whyNotCopyData(verdict: HashVerdict, quorum: number, from?: string): string | undefined {
  const { outcome, byMember, why } = verdict
  if (outcome === 'same' || outcome === 'versions') return undefined
  const most = majorityHash(verdict, quorum)
  if (most === undefined) return outcome === 'unknown' ? unseen(why) : noneByMost(verdict)
  if (from === undefined || byMember[from] === most) return undefined
  return `${from} is the leader, but its data differs from the majority: ${formatHashes(verdict)}.`
}

const unseen = (why: string): string => `could not determine whether all members have the same data: ${why}.`

const noneByMost = (verdict: HashVerdict): string =>
  `the members have different data, and no majority agrees: ${formatHashes(verdict)}. Bring back the members that are down, or compare keys to find the correct member.`

/** Lists the hashes: "at revision 41, etcd-1 has 0badcafe, etcd-2 has 1badcafe". */
export function formatHashes({ revision, byMember }: HashVerdict): string {
  const each = Object.entries(byMember).map(([member, hash]) => `${member} has ${hash}`)
  return `at revision ${revision}, ${each.join(', ')}`
}
