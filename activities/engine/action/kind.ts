import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import type { SafetyRule } from '../../../dsl/inventory/safety-rule.ts'
import type { GuardName } from '../../../dsl/policy/guards.ts'
import type { ClusterSnapshot } from '../../../workflows/contract/plan.ts'
import type { ActionContext, Disruption, Pause, Removal, DataCopy } from './action.ts'
import type { ClusterDiagnosis } from './finding.ts'

/** The reason why a guard refuses an action. */
export interface Refusal {
  readonly guard: GuardName
  readonly why: string
}

/**
 * A kind of clustered system, such as etcd. The engine interacts with a cluster only through its kind. The guards throw
 * `RefusedError`, or return the refusals that an operator has overridden.
 */
export interface ClusterKind {
  /** Default: `majority`. */
  readonly rule?: SafetyRule
  /** Checks that the cluster can tolerate losing a member, before that member is taken out of service. */
  guardDisruption(
    context: ActionContext,
    disruption: Disruption | Pause | Removal,
  ): Promise<readonly Refusal[]>
  /** Checks that data is correct before it is copied. */
  guardDataCopy(context: ActionContext, taking: DataCopy): Promise<readonly Refusal[]>
  /** Checks that quorum really is lost before a runbook with `quorum: lost` takes a disruptive or destructive step. */
  guardQuorumLost(context: ActionContext, cluster: string): Promise<readonly Refusal[]>
  /** Finds what is wrong. `hash` also compares the members' data, where the system can. */
  diagnose(context: ActionContext, cluster: Cluster, hash: boolean): Promise<ClusterDiagnosis>
  /** Returns the cluster state used for planning, including unreachable members. */
  snapshot(context: ActionContext, cluster: Cluster): Promise<ClusterSnapshot>
  /** Returns the status of every member, for display to users who are watching a run. */
  members(context: ActionContext, cluster: Cluster): Promise<readonly MemberStatus[]>
}
