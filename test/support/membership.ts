import type { ListedMember } from '../../lab/etcd-client.ts'
import { eventually, patienceMs, until } from './until.ts'
import { type ClusterAccess, type MemberNow, membersNow, withClient } from './world.ts'

/** The state of a cluster. `leaders` and `hashes` are deduplicated, so a healthy cluster has one of each. */
export interface ClusterNow {
  /** The membership according to the quorum. */
  readonly listed: readonly ListedMember[]
  /** The members that respond, with their hashes at the same revision. */
  readonly members: readonly MemberNow[]
  /** The hexadecimal IDs that members report as their leader. */
  readonly leaders: readonly string[]
  readonly hashes: readonly number[]
  readonly learners: readonly ListedMember[]
  readonly alarms: readonly { readonly memberId: string; readonly alarm: string }[]
}

export async function clusterNow(world: ClusterAccess): Promise<ClusterNow> {
  const members = await membersNow(world)
  const { listed, alarms } = await eventually(() =>
    withClient(world, async (client) => ({ listed: await client.members(), alarms: await client.alarms() })),
  )
  return {
    listed,
    members,
    leaders: [...new Set(members.map(({ leader }) => leader))],
    hashes: [...new Set(members.map(({ hash }) => hash))],
    learners: listed.filter(({ learner }) => learner),
    alarms,
  }
}

/**
 * Waits until the cluster is healthy: all members are voting members, respond, agree on the leader and have the same
 * data, and no alarm is active. `expected` is the number of members or their names.
 */
export async function untilSound(
  world: ClusterAccess,
  expected: number | readonly string[],
  timeoutMs = patienceMs,
): Promise<ClusterNow> {
  let now: ClusterNow | undefined
  const size = typeof expected === 'number' ? expected : expected.length
  const isSound = async (): Promise<boolean> => {
    now = await clusterNow(world)
    const { listed, members, leaders, hashes, learners, alarms } = now
    const names = listed.map(({ name }) => name)
    return (
      listed.length === size &&
      (typeof expected === 'number' || sorted(names) === sorted(expected)) &&
      sorted(listed.map(({ id }) => id)) === sorted(members.map(({ memberId }) => memberId)) &&
      leaders.length === 1 &&
      leaders[0] !== '0' &&
      hashes.length === 1 &&
      learners.length === 0 &&
      alarms.length === 0
    )
  }
  await until(`a sound cluster of ${String(expected)}`, isSound, timeoutMs, 200).catch((error: Error) => {
    throw new Error(`${error.message} It was: ${JSON.stringify(now)}`)
  })
  if (now === undefined) throw new Error('The cluster was never asked.')
  return now
}

const sorted = (texts: readonly string[]): string => texts.toSorted().join()
