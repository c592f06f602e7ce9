import { isRecord } from '../util/json.ts'
import { type ClusterStatus, FRESH_MS, type MemberStatus } from './member-status.ts'

/** A member that a run has taken out of service and has not seen healthy since. */
export interface DownMember {
  readonly cluster: string
  readonly member: string
  readonly host: string
  /** `unknown`: the step is unfinished, failed or only disrupts the member, or a later step has started the member. */
  readonly state: 'stopped' | 'unknown'
  /** When the run last changed the member, in milliseconds since the Unix epoch. */
  readonly changedMs: number
  /** Set at the end of a run for a member that was down without the run's doing. `changedMs` is when it saw that. */
  readonly isFound?: true
  /** The runbook that diagnoses the cluster. Absent up to 0.4.0. */
  readonly inspection?: string
}

/** An action's effect on a member. Any other disruption leaves the member in an unknown state. */
export type ServiceChange = 'stops' | 'starts' | 'removes'

export interface Services {
  /** The host of each member when the run started. */
  readonly members: Readonly<Record<string, string>>
  /** Keyed by action. */
  readonly changes: Readonly<Record<string, ServiceChange>>
  /** As in `DownMember`. */
  readonly inspection?: string
}

/** Reads a list from a memo or a signal, omitting malformed entries. */
export const downMembersIn = (value: unknown): readonly DownMember[] =>
  Array.isArray(value) ? value.filter(isDownMember) : []

const isDownMember = (one: unknown): one is DownMember =>
  isRecord(one) &&
  [one['cluster'], one['member'], one['host']].every((name) => typeof name === 'string') &&
  (one['state'] === 'stopped' || one['state'] === 'unknown') &&
  typeof one['changedMs'] === 'number' &&
  !Number.isNaN(new Date(one['changedMs']).getTime())

/**
 * Combines a run's changes with the latest observation. A member is no longer down if a fresh observation, made after
 * the change, shows it healthy. Otherwise, an observation from before the change is marked as outdated. So is a stale
 * healthy one, because the step may have stopped the member only afterwards.
 */
export function asObserved(down: readonly DownMember[], sight: ClusterStatus | undefined, nowMs: number) {
  if (sight === undefined) return { down, sight }
  const isBack = ({ member, changedMs }: DownMember): boolean =>
    sight.atMs > changedMs &&
    nowMs - sight.atMs < FRESH_MS &&
    sight.members.some(({ name, healthy }) => name === member && healthy)
  const still = down.filter((one) => !isBack(one))
  const members = sight.members.map((seen) => {
    const change = still.find(({ member }) => member === seen.name)
    return change && (seen.healthy || sight.atMs < change.changedMs) ? outdated(seen, change) : seen
  })
  return { down: still, sight: { ...sight, members } }
}

function outdated({ name, version, isLearner }: MemberStatus, { state, host }: DownMember): MemberStatus {
  const known =
    state === 'stopped'
      ? ({ serves: 'no', why: 'stopped by this run' } as const)
      : ({ serves: 'unknown', why: 'not checked since this run changed it' } as const)
  const unseen = { reachable: false, healthy: false, isLeader: false, lag: 0 }
  return { name, host, version, isLearner, ...unseen, ...known, outdated: true }
}
