import type { HashVerdict } from '../client/compare-hashes.ts'

/** The hash that a quorum of the voters has, or `undefined` if no hash is that common. */
export function heldByMost({ byMember }: HashVerdict, quorum: number): string | undefined {
  const hashes = Object.values(byMember)
  return hashes.find((one) => hashes.filter((other) => other === one).length >= quorum)
}

/** Members whose hash differs from the one that a quorum has. */
export function wrongMembers(held: HashVerdict, quorum: number): readonly string[] {
  const most = heldByMost(held, quorum)
  if (held.outcome !== 'different' || most === undefined) return []
  return Object.keys(held.byMember).filter((member) => held.byMember[member] !== most)
}

/**
 * Decides whether a voter may leave or stop while members hold different data. Returns the reason against it as a
 * sentence, or `undefined`. A member with wrong data may always go, so that it can be replaced. Pure.
 */
export function whyKeepData(verdict: HashVerdict, quorum: number, member: string): string | undefined {
  const { outcome, byMember, why } = verdict
  if (outcome === 'same' || outcome === 'versions') return undefined
  const most = heldByMost(verdict, quorum)
  if (outcome === 'unknown')
    return most !== undefined && byMember[member] === undefined ? undefined : unseen(why)
  if (most === undefined) return noneByMost(verdict)
  if (byMember[member] !== most) return undefined
  const wrong = wrongMembers(verdict, quorum)
  return `${wrong.join(', ')} ${wrong.length > 1 ? 'hold' : 'holds'} other data than most members: ${whatEachHolds(verdict)}. Replace ${wrong.length > 1 ? 'those' : 'that one'} first (etcd-replace-member).`
}

/**
 * Decides whether the cluster's data may be copied, to a backup or to a new member. Returns the reason against it as a
 * sentence, or `undefined`. `from` is the member that is copied; without it the caller picks one with the right data.
 * Pure.
 */
export function whyNotTakeData(verdict: HashVerdict, quorum: number, from?: string): string | undefined {
  const { outcome, byMember, why } = verdict
  if (outcome === 'same' || outcome === 'versions') return undefined
  const most = heldByMost(verdict, quorum)
  if (most === undefined) return outcome === 'unknown' ? unseen(why) : noneByMost(verdict)
  if (from === undefined || byMember[from] === most) return undefined
  return `${from} leads, and holds other data than most members: ${whatEachHolds(verdict)}. Replace it first (etcd-replace-member).`
}

const unseen = (why: string): string => `it could not be seen whether all members hold the same data: ${why}.`

const noneByMost = (verdict: HashVerdict): string =>
  `members hold different data, and none of it is held by most of them: ${whatEachHolds(verdict)}. Bring back the members that are down, or find out by the keys who is right.`

/** Lists the hashes: "at revision 41 etcd-1 has 0badcafe, etcd-2 has 1badcafe". */
export function whatEachHolds({ revision, byMember }: HashVerdict): string {
  const each = Object.entries(byMember).map(([member, hash]) => `${member} has ${hash}`)
  return `at revision ${revision} ${each.join(', ')}`
}
