import { quorumOf } from '../inspect/assess.ts'
import type { MemberView } from '../inspect/inspection.ts'
import { hasFix } from '../client/versions.ts'

/** A member as the quorum counts it. */
export interface CountedMember {
  readonly id: string
  readonly votes: boolean
  /** False for a member that is down, lags behind or never started. */
  readonly alive: boolean
  /** It is not healthy, but not known to be out of service either. No change counts on it, and none takes it for dead. */
  readonly mayServe?: boolean
}

/** Returns the seats of all members in the membership. */
export function quorumSeats(members: readonly MemberView[]): readonly CountedMember[] {
  return members
    .filter(({ id }) => id !== '')
    .map(({ id, isLearner, healthy, serves }) => ({
      id,
      votes: !isLearner,
      alive: healthy,
      ...(!healthy && serves !== 'no' && { mayServe: true }),
    }))
}

/**
 * The voters of a cluster. `margin` is the number of voters that may still fail. It is negative if the quorum is lost.
 */
export interface Standing {
  readonly voters: number
  readonly quorum: number
  readonly alive: number
  readonly margin: number
}

/**
 * Counts the voters. A change of the membership is safe if the other living voters are a quorum of the new membership
 * even if the changed member is dead. Kubernetes' Cluster API has the same rule for control planes.
 */
export function standingOf(seats: readonly CountedMember[]): Standing {
  const voting = seats.filter(({ votes }) => votes)
  const alive = voting.filter((seat) => seat.alive).length
  const quorum = quorumOf(voting.length)
  return { voters: voting.length, quorum, alive, margin: alive - quorum }
}

/**
 * Returns the reason why a member must not be removed now, or `undefined` if it may. If it is a voter that may serve,
 * `margin` of the remaining voters must be able to fail. etcd itself would allow a cluster of two to lose one member.
 */
export function whyNotRemove(
  seats: readonly CountedMember[],
  id: string,
  margin: number,
): string | undefined {
  const seat = seats.find((candidate) => candidate.id === id)
  if (!seat) return undefined
  const before = standingOf(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  if (!seat.votes) return undefined
  const left = standingOf(seats.filter((other) => other !== seat))
  if (left.voters === 0) return 'it is the only voter, and no member would be left.'
  if (left.margin < 0) return `the others would have no quorum: ${standingText(left)}.`
  if (!(seat.alive || seat.mayServe) || left.margin >= margin) return undefined
  return `${standingText(left)} would be left, which ${tolerance(left)}. Add a member first, or accept a margin of ${left.margin}.`
}

function whyNoQuorum(seats: readonly CountedMember[]): string {
  const standing = standingOf(seats)
  const doubtful = seats.filter(({ votes, mayServe }) => votes && mayServe).length
  return standing.margin + doubtful < 0
    ? `the quorum is lost (${standingText(standing)}), and etcd cannot change its membership.`
    : `too few voters are known to be healthy (${standingText(standing)}).`
}

/**
 * Returns the reason why a member must not be added now, or `undefined` if it may. `version` is that of the leader,
 * which decides. Some versions add a member while a voter is down, if the living voters are a quorum of the new size.
 * Source: etcd 3.6.11, `mayAddMember` in server/etcdserver/server.go.
 *
 * A second learner is always refused, even if `--max-learners` allows it (etcd 3.6). Each member checks its own setting
 * when it applies the change (`ValidateConfigurationChange`). A member with a smaller limit silently keeps the old
 * membership. Quorate cannot check this first, because etcd does not report the setting.
 */
export function whyNotAdd(
  seats: readonly CountedMember[],
  learner: boolean,
  version = '',
): string | undefined {
  const before = standingOf(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  const down = whyNotBesideDown(before, version)
  if (down !== undefined) return down
  if (learner && seats.some(({ votes }) => !votes))
    return 'there is a learner already. With a second one, a member whose max-learners is too small would keep a different membership. Promote or withdraw the learner first (etcd-finish-join).'
  const grown = standingOf([...seats, { id: '', votes: !learner, alive: false }])
  if (grown.margin >= 0) return undefined
  return `the cluster would be down until the new voter runs: ${standingText(grown)}. Add it as a learner.`
}

function whyNotBesideDown({ alive, voters }: Standing, version: string): string | undefined {
  const enough = Math.min(voters, quorumOf(voters + 1))
  const wayOut = 'Bring the others back, or replace them (etcd-replace-member)'
  const only = `only ${alive} of ${voters} voters are healthy`
  if (alive < enough)
    return `${only}, and a cluster of ${voters + 1} has a quorum of ${quorumOf(voters + 1)}. ${wayOut}.`
  if (alive === voters || hasFix(version, firstBesideDown)) return undefined
  return `${only}, and etcd ${version} adds no member while a voter is down. ${wayOut}, or upgrade to ${firstBesideDown.join(', ')} or 3.7.`
}

/** The first releases that add a member while a voter is down. Source: etcd's changelogs, #21669 and #21667. */
const firstBesideDown = ['3.5.30', '3.6.11']

/** Returns the reason why a learner must not be promoted now, or `undefined` if it may. */
export function whyNotPromote(seats: readonly CountedMember[], id: string): string | undefined {
  const seat = seats.find((candidate) => candidate.id === id)
  if (!seat || seat.votes) return undefined
  const before = standingOf(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  if (!seat.alive) return 'it is down, and as a voter it would count against the quorum.'
  const dead = { ...seat, votes: true, alive: false }
  const without = standingOf(seats.map((other) => (other === seat ? dead : other)))
  // A cluster of one must pass through two voters to reach three, although two voters tolerate no failure.
  if (without.margin >= 0 || before.voters === 1) return undefined
  return `if it failed after its promotion, the quorum would be lost: ${standingText(without)}. Bring the others back first.`
}

/** `2 of 3 voters alive, quorum 2`. */
export function standingText({ alive, voters, quorum }: Standing): string {
  return `${alive} of ${voters} ${voters === 1 ? 'voter' : 'voters'} alive, quorum ${quorum}`
}

function tolerance({ margin }: Standing): string {
  return margin === 0
    ? 'tolerates no failure'
    : `tolerates ${margin} ${margin === 1 ? 'failure' : 'failures'}`
}
