/** The data with which a run checks that a custom change has not taken a member out of service. */

/** `unhealthy`: the member responds, but is not known to serve. `unknown`: it does not respond, and may be serving. */
export type ServingState = 'yes' | 'no' | 'unhealthy' | 'unknown'

export interface ObservedMember {
  readonly cluster: string
  readonly member: string
  readonly host: string
  readonly serves: ServingState
  /** The runbook that diagnoses the cluster. */
  readonly inspection: string
  readonly responds?: boolean
  /** Set for an exposed member whose own host is not changed. */
  readonly indirect?: true
}

/** A member as it was before a change. */
export type MemberBefore = Pick<ObservedMember, 'cluster' | 'member' | 'serves'>

export const isSameMember = (
  one: Omit<MemberBefore, 'serves'>,
  other: Omit<MemberBefore, 'serves'>,
): boolean => one.cluster === other.cluster && one.member === other.member

/** True if a change may have taken the member out of service. Two unknown states do not prove that it has not. */
export const hasStopped = (before: ServingState, now: ServingState): boolean =>
  now !== 'yes' && !(before === 'unhealthy' && now === 'unhealthy')

/** What a run needs to watch members. Only runs that might make a custom change to a cluster have it. */
export interface WatchSpec {
  /**
   * Keyed by action. `custom`: the user supplies the change. `declared`: it says that it takes members out of service.
   * `starts`: it starts a member.
   */
  readonly actions: Readonly<Record<string, 'custom' | 'declared' | 'starts'>>
  /** The locked hosts that have a member. Missing in a run on a cluster, which can change any host. */
  readonly hosts?: readonly string[]
}

/** A request to observe the members that the run has changed, and those that it is about to change. */
export interface ObserveRequest {
  /** The observation is repeated while one of these has stopped. */
  readonly changed: readonly MemberBefore[]
  /** The hosts of the next change. If the list is empty, the change may affect any member of the run's cluster. */
  readonly next?: readonly string[]
  /** Set in a runbook for quorum loss. It may do anything to the members of a cluster that has lost quorum. */
  readonly recovers?: true
  /** The time before the first observation. */
  readonly delayMs: number
  /** How long the changed members have to come back. */
  readonly patienceMs: number
  /** Set if the run goes on without an answer, so the activity does not wait for the audit log. */
  readonly optional?: true
}

export interface Observed {
  /** All members of the clusters concerned. */
  readonly members: readonly ObservedMember[]
  /** The members that the next change could stop. */
  readonly exposed: readonly ObservedMember[]
}

/** A member that a custom change could have stopped. `serves` is its state before that change. */
export interface WatchedMember extends ObservedMember {
  /** The path of the last such step. */
  readonly step: string
  /** The step after which it stopped, or else the last one. */
  readonly summary: string
  readonly changedMs: number
  /** The paths of the changes without a host since the member was last checked. */
  readonly hostless?: readonly string[]
  /** Set if it had stopped when it was last observed. */
  readonly found?: Exclude<ServingState, 'yes'>
  /** Set if an operator has decided to go on without it. */
  readonly accepted?: true
}

export interface WatchState {
  readonly members: readonly WatchedMember[]
  /** The hosts of the last custom change that could stop a member. */
  readonly hosts: readonly string[]
}
