import type { MemberStatus } from './member-status.ts'

/** The observations by which a run times its hooks and tells a repair from maintenance. */

export type SeenMember = Pick<MemberStatus, 'name' | 'host' | 'healthy' | 'serves'>

export interface MembersSeen {
  /** The members in the inventory. */
  readonly members: readonly SeenMember[]
  /** True if too few members are known to serve. */
  readonly isDown: boolean
  /** With `diagnose`: whether the remedy for an urgent finding is the run's runbook. */
  readonly isRecommended?: boolean
  /** With `windowsFor`: why the policy allows no disruption now. */
  readonly whyClosed?: string
}

export interface SeeRequest {
  readonly diagnose?: true
  /** Also checks the windows of the run's cluster and these hosts. */
  readonly windowsFor?: readonly string[]
  /** Waits up to `patienceMs` until those of these members that are in the inventory are healthy. */
  readonly awaited?: { readonly members: readonly string[]; readonly patienceMs: number }
}

export interface Assessment extends MembersSeen {
  /** The member that the change would take out of service. */
  readonly target?: string
}
