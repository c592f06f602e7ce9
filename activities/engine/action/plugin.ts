import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { Answer } from '../../common/answer.ts'
import type { Action, ActionContext } from './action.ts'
import type { ContinuousPorts, LeftOutVerdict, ProbeOptions, RunningProbe } from './background.ts'
import type { Environment, SystemConnections } from './environment.ts'
import type { ClusterKind } from './kind.ts'
import type { BackupVerdict } from '../../../views/backup-verdict.ts'

/** The worker's part of a plugin. docs/explanation/design.md lists the parts that are loaded elsewhere. */
export interface Plugin {
  /** Each action declares its own needs, preconditions and prediction for plans. */
  readonly actions: readonly Action[]
  /** The guards and the diagnosis. The functions below are only called for clusters of this kind. */
  readonly kind?: ClusterKind
  /** Returns clients that connect on first use. */
  readonly connect?: (environment: Pick<Environment, 'inventory' | 'hosts'>) => SystemConnections
  /** Implements `quorate inventory check`. */
  readonly checkInventory?: (environment: Environment, cluster: string) => Promise<InventoryCheck>
  /** Throws if this machine's credentials for a cluster cannot be used. */
  readonly checkCredentials?: (cluster: Cluster) => Promise<unknown>
  readonly places?: MemberPlaces
  /** Measures availability during a run. */
  readonly startProbe?: (options: ProbeOptions) => RunningProbe
  /** Watches over a cluster's backups, and runs its continuous backup, until the cluster leaves the inventory. */
  readonly keepBackups?: (cluster: string, ports: ContinuousPorts) => Promise<void>
  /** Finds out whether a left-out host is back, and whether the system's `fence` runbook may run there. */
  readonly examineLeftOut?: (
    context: ActionContext,
    where: { readonly cluster: string; readonly host: string },
  ) => Promise<LeftOutVerdict>
  readonly judgeBackups?: (
    environment: Environment,
    cluster: string,
    signal: AbortSignal,
  ) => Promise<BackupVerdict>
}

export interface InventoryCheck {
  readonly differences: readonly Readonly<Record<'where' | 'expected' | 'seen' | 'hint', string>>[]
  /** The checks that could not be completed. They do not count as differences. */
  readonly unknown: readonly string[]
  /** How this machine reaches each member, as data and as sentences. */
  readonly routes?: readonly object[]
  readonly notes?: readonly string[]
}

/** Checks whether a member is where a version of the inventory expects it. */
export type MemberCheck = (cluster: Cluster, member: string) => Answer

/** Finds out where the members are, to confirm inventory changes that are only in the audit log. */
export interface MemberPlaces {
  /** Describes where the inventory expects a member. */
  placeOf(cluster: Cluster, member: string): string | undefined
  /** Returns undefined unless a quorum responds, because a single member's list may be out of date. */
  askQuorum(
    environment: Environment,
    cluster: Cluster,
    withScheme: boolean,
    signal?: AbortSignal,
  ): Promise<MemberCheck | undefined>
  askHosts(environment: Environment, cluster: Cluster): Promise<MemberCheck>
}
