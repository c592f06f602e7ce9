import { quorumOf } from '../status/assess.ts'
import type { MemberView } from '../status/inspection.ts'
import { hasFix } from '../../access/client/versions.ts'
import { countOf } from '../../../../dsl/util/text.ts'

/** A member, reduced to what matters for quorum. */
export interface CountedMember {
  readonly id: string
  readonly votes: boolean
  /** False for a member that is down, is lagging or never started. */
  readonly alive: boolean
  /** True if unhealthy but not known to be out of service. Such a member is counted as neither alive nor dead. */
  readonly mayServe?: boolean
}

/** Converts the members in the member list to `CountedMember`s. */
export function countedMembers(members: readonly MemberView[]): readonly CountedMember[] {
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
 * A cluster's quorum status. `margin` is the failure tolerance: how many more voting members can fail. It is negative
 * if quorum is lost.
 */
export type Standing = Readonly<ReturnType<typeof countVoters>>

/**
 * Counts the voting members. A membership change is safe if the other live voting members form a quorum of the new
 * membership even if the changed member is dead. Kubernetes' Cluster API applies the same rule to control planes.
 */
export function countVoters(seats: readonly CountedMember[]) {
  const voting = seats.filter(({ votes }) => votes)
  const alive = voting.filter((seat) => seat.alive).length
  const quorum = quorumOf(voting.length)
  return { voters: voting.length, quorum, alive, margin: alive - quorum }
}

/**
 * Returns why a member must not be removed now, or `undefined` if it can be. For a voting member that might be serving,
 * the remaining cluster must tolerate `margin` failures. etcd itself would let a two-member cluster shrink to one.
 */
export function whyNotRemove(
  seats: readonly CountedMember[],
  id: string,
  margin: number,
): string | undefined {
  const seat = seats.find((candidate) => candidate.id === id)
  if (!seat) return undefined
  const before = countVoters(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  if (!seat.votes) return undefined
  const left = countVoters(seats.filter((other) => other !== seat))
  if (left.voters === 0) return 'it is the only voting member, so no members would remain.'
  if (left.margin < 0) return `the remaining members would not have quorum: ${votersText(left)}.`
  if (!(seat.alive || seat.mayServe) || left.margin >= margin) return undefined
  return `the remaining cluster (${votersText(left)}) ${tolerance(left)}. Add a member first, or accept a failure tolerance (margin) of ${left.margin}.`
}

function whyNoQuorum(seats: readonly CountedMember[]): string {
  const standing = countVoters(seats)
  const doubtful = seats.filter(({ votes, mayServe }) => votes && mayServe).length
  return standing.margin + doubtful < 0
    ? `the cluster has lost quorum (${votersText(standing)}), so etcd cannot change its membership.`
    : `too few voting members are known to be healthy (${votersText(standing)}).`
}

/**
 * Returns why a member must not be added now, or `undefined` if it can be. `version` is the leader's, because the
 * leader decides. Some versions allow adding a member while a voting member is down, provided that the live voting
 * members form a quorum of the new size.
 * Source: etcd 3.6.11, `mayAddMember` in server/etcdserver/server.go.
 *
 * A second learner is always refused, even if `--max-learners` allows it (etcd 3.6). Each member checks its own setting
 * when it applies the change (`ValidateConfigurationChange`), and a member with a lower limit silently keeps the old
 * membership. Quorate cannot check this in advance, because etcd does not report the setting.
 */
export function whyNotAdd(
  seats: readonly CountedMember[],
  learner: boolean,
  version = '',
): string | undefined {
  const before = countVoters(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  const down = whyNotBesideDown(before, version)
  if (down !== undefined) return down
  if (learner && seats.some(({ votes }) => !votes))
    return 'the cluster already has a learner. With a second one, any member whose max-learners is too low would end up with a different member list. Promote or remove the learner first (etcd-finish-join).'
  const grown = countVoters([...seats, { id: '', votes: !learner, alive: false }])
  if (grown.margin >= 0) return undefined
  return `the cluster would be down until the new voting member starts: ${votersText(grown)}. Add it as a learner.`
}

function whyNotBesideDown({ alive, voters }: Standing, version: string): string | undefined {
  const enough = Math.min(voters, quorumOf(voters + 1))
  const wayOut = 'Bring the other members back online or replace them (etcd-inspect shows how)'
  const only = `only ${alive} of ${voters} voting members are healthy`
  if (alive < enough)
    return `${only}, and a cluster of ${voters + 1} needs a quorum of ${quorumOf(voters + 1)}. ${wayOut}.`
  if (alive === voters || hasFix(version, firstBesideDown)) return undefined
  return `${only}, and etcd ${version} cannot add a member while a voting member is down. ${wayOut}, or upgrade to ${firstBesideDown.join(', ')} or 3.7.`
}

/**
 * The first releases that can add a member while a voting member is down. Source: etcd's changelogs, #21669 and #21667.
 */
const firstBesideDown = ['3.5.30', '3.6.11']

/** Returns why a learner must not be promoted now, or `undefined` if it can be. */
export function whyNotPromote(seats: readonly CountedMember[], id: string): string | undefined {
  const seat = seats.find((candidate) => candidate.id === id)
  if (!seat || seat.votes) return undefined
  const before = countVoters(seats)
  if (before.margin < 0) return whyNoQuorum(seats)
  if (!seat.alive) return 'it is down, and as a voting member it would count against quorum.'
  const dead = { ...seat, votes: true, alive: false }
  const without = countVoters(seats.map((other) => (other === seat ? dead : other)))
  // To grow from one voting member to three, a cluster must pass through two, even though two cannot tolerate a
  // failure.
  if (without.margin >= 0 || before.voters === 1) return undefined
  return `if it failed after promotion, the cluster would lose quorum: ${votersText(without)}. Bring the other members back online first.`
}

/** Formats a quorum status, such as `2 of 3 voting members alive, quorum 2`. */
export function votersText({ alive, voters, quorum }: Standing): string {
  return `${alive} of ${countOf(voters, 'voting member')} alive, quorum ${quorum}`
}

function tolerance({ margin }: Standing): string {
  return margin === 0 ? 'could not tolerate any failure' : `could tolerate only ${countOf(margin, 'failure')}`
}
