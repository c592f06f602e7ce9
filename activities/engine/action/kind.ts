import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import type { SafetyRule } from '../../../dsl/inventory/safety-rule.ts'
import type { GuardName } from '../../../dsl/policy/guards.ts'
import type { ClusterSnapshot } from '../../../workflows/contract/plan.ts'
import type { ActionContext, Disruption, Pause, Removal, DataCopy } from './action.ts'

/** The reason why a guard refuses an action, as a sentence. */
export interface Refusal {
  readonly guard: GuardName
  readonly why: string
}

/**
 * A kind of system that clusters run, such as etcd. The engine knows a cluster only through its kind. The guards throw
 * `RefusedError`, or return the refusals that a person has overridden.
 */
export interface ClusterKind {
  /** Default: `majority`. */
  readonly rule?: SafetyRule
  /** Before a member goes out of service: checks that the cluster can do without it. */
  guardDisruption(
    context: ActionContext,
    disruption: Disruption | Pause | Removal,
  ): Promise<readonly Refusal[]>
  /** Before data is copied: checks that it is the right data. */
  guardDataCopy(context: ActionContext, taking: DataCopy): Promise<readonly Refusal[]>
  /** Before a runbook with `quorum: lost` does harm: checks that the quorum is lost. */
  guardQuorumLost(context: ActionContext, cluster: string): Promise<readonly Refusal[]>
  /** The cluster as a plan sees it. Members that do not answer are included. */
  snapshot(context: ActionContext, cluster: Cluster): Promise<ClusterSnapshot>
  /** The state of every member, for people who watch a run. */
  members(context: ActionContext, cluster: Cluster): Promise<readonly MemberStatus[]>
}
