import { elapsed } from '../util/duration.ts'
import { isRecord, recordOf } from '../util/json.ts'

/** The state of a member, as shown when watching a run. */
export interface MemberStatus {
  readonly name: string
  readonly host: string
  readonly reachable: boolean
  /** Whether the member serves clients. `no` requires confirmation; an unresponsive member is `unknown`. */
  readonly serves: 'yes' | 'no' | 'unknown'
  readonly healthy: boolean
  /** Why the member is not healthy. Empty if it is. */
  readonly why: string
  readonly isLeader: boolean
  readonly isLearner: boolean
  readonly version: string
  /** How many log entries the member is behind. Meaningless if it is unreachable. */
  readonly lag: number
  /** Milliseconds since the Unix epoch. */
  readonly unreachableSinceMs?: number
  /** Set if a run has changed the member since the observation. `serves` and `why` then describe that change. */
  readonly outdated?: true
}

/** The lag of an unreachable member. It exceeds any limit, so no gate accepts it. */
export const unknownLag = 2_147_483_647

/** The members of a cluster at one moment. */
export interface ClusterStatus {
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number
  readonly members: readonly MemberStatus[]
}

/** Summarizes the members: how many are healthy, whether there is a leader, and the age of the data if it is stale. */
export function standingText({ atMs, members }: ClusterStatus, nowMs: number): string {
  const age = nowMs - atMs
  const well = members.filter(({ healthy }) => healthy).length
  // A healthy etcd member implies a leader, and other systems might not have one at all.
  const led = well > 0 || members.some(({ isLeader, reachable }) => isLeader && reachable)
  const when = age < FRESH_MS ? '' : `, as of ${elapsed(age)} ago`
  const unknown = members.filter(({ serves }) => serves === 'unknown').length
  const rest = unknown > 0 ? `, ${unknown} unknown` : led ? '' : ', no leader'
  return `Members: ${well} of ${members.length} healthy${rest}${when}`
}

/** Returns `standingText` plus the names of unhealthy members. */
export function standingInOneLine(sight: ClusterStatus, nowMs: number): string {
  const ill = sight.members.filter(({ healthy }) => !healthy).map(({ name }) => name)
  return `${standingText(sight, nowMs)}${ill.length === 0 ? '' : ` (not healthy: ${ill.join(', ')})`}`
}

/** Member data older than this is stale. The worker checks the members every 1.5 s and reports once a second. */
export const FRESH_MS = 5_000

/** Extracts the members from an action's output, if it lists them like `cluster.inspect`. */
export function membersIn(output: unknown): readonly MemberStatus[] | undefined {
  const { members } = recordOf(output)
  if (!Array.isArray(members) || members.length === 0) return undefined
  return members.every(isMemberStatus) ? members.map(onlyStatus) : undefined
}

/** Returns the status of members that have just been observed. */
export const observedNow = (members: readonly MemberStatus[]): ClusterStatus | undefined =>
  clusterStatusIn({ atMs: Date.now(), members })

/** Extracts the members from heartbeat details, if present. */
export function clusterStatusIn(details: unknown): ClusterStatus | undefined {
  const { atMs } = recordOf(details)
  const members = membersIn(details)
  return typeof atMs === 'number' && members !== undefined ? { atMs, members } : undefined
}

const fieldTypes = {
  name: 'string',
  host: 'string',
  reachable: 'boolean',
  healthy: 'boolean',
  why: 'string',
  isLeader: 'boolean',
  isLearner: 'boolean',
  version: 'string',
  lag: 'number',
} as const satisfies Readonly<
  Record<Exclude<keyof MemberStatus, 'unreachableSinceMs' | 'serves' | 'outdated'>, string>
>

/** Older workers and audit log entries do not have `serves`. */
type Reported = Omit<MemberStatus, 'serves'> & { readonly serves?: unknown }

const isMemberStatus = (member: unknown): member is Reported =>
  isRecord(member) && Object.entries(fieldTypes).every(([field, type]) => typeof member[field] === type)

/** Copies only the fields of `MemberStatus`. Action outputs have additional fields. */
function onlyStatus(member: Reported): MemberStatus {
  const { name, host, reachable, healthy, why, isLeader, isLearner, version, lag } = member
  const reported = (['yes', 'no', 'unknown'] as const).find((one) => one === member.serves)
  const serves = reported ?? (healthy ? 'yes' : 'unknown')
  const { unreachableSinceMs } = member
  const since = typeof unreachableSinceMs === 'number' && { unreachableSinceMs }
  return { name, host, reachable, serves, healthy, why, isLeader, isLearner, version, lag, ...since }
}

/** Joins the reasons why members are unhealthy into one clause. */
export const reasonsText = (members: readonly Pick<MemberStatus, 'why'>[]): string =>
  members.map(({ why }) => why.replace(/\.$/, '')).join('; ')
