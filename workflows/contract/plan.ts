import type { ClusterModel, MemberDifference, ModelStanding } from '../../dsl/inventory/cluster-model.ts'
import type { Consequence } from '../../dsl/program/consequence.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { Effect, Step } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { RunLock } from '../../dsl/program/lock.ts'
import type { OutlinedStep } from '../../dsl/program/shown-steps.ts'
import type { Json, Values } from '../../dsl/util/json.ts'
import type { LockHolder } from './lock.ts'
import type { ActionCall, ActionRequest, StepProblem, StepRefusal, UnmetPrecondition } from './ports.ts'
import type { EndedSteps } from './preflight.ts'

/** The contract between the planner, the worker and clients. Types only. */

/** The workflow type that creates a plan. It cannot clash with a runbook, because runbook names are lowercase. */
export type PlanWorkflow = 'quoratePlan'

/** Input of the `quoratePlan` workflow. */
export interface PlanRequest {
  readonly runbook: string
  readonly inputs?: Readonly<Record<string, Json>>
}

/** The values that the worker resolves when it loads a runbook for a run or a plan. */
export interface RunBasis {
  /** The sha256 of the program's canonical JSON, in hex. */
  readonly hash: string
  /** Set if the program has hooks: its hash without them. */
  readonly runbookHash?: string
  readonly by: string
  /** The validated inputs, with defaults applied, durations in milliseconds and sizes in bytes. */
  readonly inputs: Values
  /** The parts of the inventory that the program can read, as they were at the start. Missing if it reads none. */
  readonly inventory?: Values
  /** The sha256 of `inventory` and the selected hosts, in hex. Missing if the run has neither. */
  readonly inventoryDigest?: string
  /** The lock for a run without a cluster. `digest` is the sha256 of the lock, the inputs and the hosts' entries. */
  readonly lock?: RunLock & { readonly digest: string }
  readonly reach?: Reach
  /** Warnings about the runbook's files and channels, one line each. */
  readonly warnings?: readonly string[]
}

/**
 * The steps that a run would perform now. Creating a plan changes nothing. A run of this plan is refused if its
 * `inventoryDigest` or the `digest` of its lock differs.
 */
export interface Plan extends RunBasis {
  /** The version of this format. */
  readonly format: 1
  readonly runbook: string
  readonly title: string

  /** The inputs as given. A run of this plan receives the same inputs. */
  readonly given: Readonly<Record<string, Json>>
  /** The declared type of each input, so that clients can show `10s` for the milliseconds in `inputs`. */
  readonly types?: Readonly<Record<string, InputSpec['type']>>
  readonly effect: Effect
  readonly madeMs: number
  readonly verdict: PlanVerdict
  readonly cluster?: string
  /** The run that currently holds the lock. */
  readonly lockedBy?: LockHolder
  /** The state of the cluster. A run of this plan is refused if it has changed. */
  readonly fingerprint?: Fingerprint
  readonly steps: readonly PlannedStep[]
  readonly membership?: PlannedMembership
  /** The questions that the run would ask, in order. */
  readonly approvals: readonly PlannedApproval[]
  /** The steps after which a rollback cannot undo everything, and why. */
  readonly noReturn: readonly { readonly step: string; readonly summary: string; readonly why: string }[]
  /** Things that can only be determined at run time. One sentence each. */
  readonly open: readonly string[]
  readonly durations: Durations
}

/** `refused`: the run would fail because of this step, before changing anything. Later steps may be missing. */
export type PlanVerdict = { readonly kind: 'ready' } | ({ readonly kind: 'refused' } & StepRefusal)

export interface PlannedApproval {
  readonly step: string
  readonly summary: string
  /** Markdown. `…` stands for values that are not known yet. */
  readonly message: string
  /** The same text without bold markup. Missing in plans from earlier versions. */
  readonly text?: string
  /** The question's `brief`, in the same format as `text`. */
  readonly brief?: string
  /** The roles allowed to answer. Defaults to anyone. */
  readonly by?: readonly string[]
  /** The number of approvers required. Defaults to one. */
  readonly people?: number
  /** A description of the values that an `ask` allows. Missing if they are not known yet. */
  readonly allows?: string
  /** The impact being approved, such as an outage or data loss, if it is known. */
  readonly harm?: Harm
  /** The codes of the question's consequences, if it declares any. */
  readonly codes?: readonly string[]
  /** Missing in plans from earlier versions. */
  readonly consequences?: readonly Consequence[]
}

export interface PlannedMembership {
  readonly before: ClusterModel
  readonly after: ClusterModel
  readonly differences: readonly MemberDifference[]
  readonly standing: ModelStanding
  /** The lowest failure tolerance during the run, and the step that causes it. */
  readonly lowest: ModelStanding & { readonly step?: string; readonly summary?: string }
  /** Why the actual membership may differ. One clause each. */
  readonly unsure: readonly string[]
}

/**
 * `sure`: the value will be the same in the run. `now`: it is the current value, and an earlier step may change it.
 * `unknown`: it is only known at run time.
 */
export type Certainty = 'sure' | 'now' | 'unknown'

/** The certainty of a step's result or input, or of a condition. */
export interface PlanMark {
  readonly certainty: Certainty
  /** The reason for the certainty, as a clause. */
  readonly because?: string
}

export interface PlannedStep extends OutlinedStep, PlanMark {
  readonly kind: Step['kind'] | 'iteration' | 'rescue' | 'always' | 'hook'
  readonly summary: string
  readonly if?: Condition
  readonly action?: string
  readonly effect?: Effect
  /** The input of the action, if all of it is known. */
  readonly with?: Readonly<Record<string, Json>>
  /** What the action, gate or check reported. */
  readonly said?: string
  readonly gate?: Condition & { readonly stableMs?: number; readonly timeoutMs: number }
  readonly asserts?: readonly (Condition & { readonly message?: string })[]
  /** The question that the step asks. */
  readonly asks?: string
  readonly preview?: Omit<Preview, 'model' | 'there'> & { readonly there: boolean }
  /** The failure tolerance after this step, if the step changes it. */
  readonly standing?: ModelStanding

  /** The median of past runs. */
  readonly expectedMs?: number
}

export interface Condition extends PlanMark {
  readonly source: string
  /** Missing if it is not known. */
  readonly holds?: boolean
}

/** Input of the `quorate.preview` activity, which determines what an action would do without changing anything. */
export interface PreviewRequest {
  readonly action: string
  readonly request: ActionRequest
  readonly model?: ClusterModel
  /** Names of inputs that are not known yet. If there are any, the preview only predicts the membership. */
  readonly unknown?: readonly string[]
  /** Set once the plan has detected lost quorum. The guard and the action then skip waiting for dead hosts. */
  readonly recovery?: {
    readonly unreachable: readonly string[]
    /** The step comes after the recovery, so the members are not queried at all. */
    readonly isAwaited: boolean
  }
}

export interface Preview {
  /** The current verdict of the engine's guard. Missing if no guard applies. */
  readonly guard?:
    | { readonly passes: true }
    /** `byState`: the refusal is due to the members' current state, which a user-defined step may change. */
    | { readonly passes: false; readonly why: string; readonly code?: string; readonly byState?: true }
  /** Set for a user-defined command, request or action. The plan cannot predict its effect on the members. */
  readonly ofUser?: true
  /** The action's output, if there is nothing left for it to change. */
  readonly there?: Json
  readonly changes: readonly PlannedChange[]
  /** False if there are further changes that depend on the results of those listed. */
  readonly complete: boolean
  /** Set if the action's own checks would stop it now. */
  readonly stopped?: StepProblem
  /** The cluster after the action, if the action predicts it. */
  readonly model?: ClusterModel
  /** The cluster while the action has a member out of service. Set only if the final state is not predicted. */
  readonly meanwhile?: ClusterModel
}

export type PlannedChange =
  /** A command that is run once on a host. `stdinBytes` is the size of its standard input. */
  | {
      readonly kind: 'command'
      readonly host: string
      readonly argv: readonly string[]
      readonly stdinBytes: number
    }
  /** An etcd API call to one member. */
  | { readonly kind: 'call'; readonly host: string; readonly call: string; readonly request: Json }
  /** A file on the worker, such as the inventory. */
  | { readonly kind: 'file'; readonly path: string }
  /** A file on a host. In `difference`, lines starting with `+` are added and lines starting with `-` are removed. */
  | {
      readonly kind: 'edit'
      readonly host: string
      readonly path: string
      readonly difference: readonly string[]
    }
  /** Data that is copied to a host. */
  | { readonly kind: 'transfer'; readonly host: string; readonly what: string }

/**
 * Input of the `quorate.cluster` activity, which reads a cluster's state. It throws `InputError` if the cluster is not
 * in the inventory.
 */
export interface ClusterRequest {
  readonly cluster: string
  /** Set by a run that executes a plan: its ID and key, and the plan's sha256. Written to the audit log. */
  readonly carries?: { readonly run: string; readonly key?: string; readonly plan: string }
}

export interface ClusterSnapshot {
  /** Missing if the members cannot be queried one by one. */
  readonly model?: ClusterModel
  readonly fingerprint: Fingerprint
}

/** The cluster state that must stay the same until a plan is executed. The leader and data size can change. */
export interface Fingerprint {
  readonly clusterId: string
  readonly members: readonly FingerprintMember[]
  readonly alarms: readonly string[]
  readonly downgradeTo: string
  /** The sha256 of the cluster's part of the inventory, in hex. */
  readonly inventory: string
}

export interface FingerprintMember {
  readonly name: string
  readonly id: string
  readonly host: string
  readonly peerUrls: readonly string[]
  readonly learner: boolean
  readonly answers: boolean
  readonly version: string
}

/** Input of the `quorate.durations` activity, which returns how long past runs took. */
export interface DurationsRequest {
  readonly runbook: string
}

export interface Durations {
  /** The number of past runs. */
  readonly runs: number
  /** Medians in milliseconds, keyed by step path without iterations. The key "" is the whole run. */
  readonly byStep: Readonly<Record<string, number>>
}

/** The interface between the planner and its environment. */
export interface PlanPorts {
  /** Performs a read action. Throws `StepFailure` if it does not succeed. */
  read(call: ActionCall): Promise<Json>
  preview(
    call: ActionCall,
    model: ClusterModel | undefined,
    unknown: readonly string[],
    recovery?: PreviewRequest['recovery'],
  ): Promise<Preview>
  /** Checks the preconditions of all changes, as the run does. Missing if the program has no preconditions. */
  readonly preflight?: (ended: EndedSteps) => Promise<readonly UnmetPrecondition[]>
  /** As in `Ports`. */
  readonly breathe?: (() => Promise<void> | undefined) | undefined
  /** Shows the steps so far. Called after each step. */
  report(steps: readonly PlannedStep[]): void
}

/** The hosts that a run or plan targets, for display. Missing in runs and plans from earlier versions. */
export interface Reach {
  /** The path of the worker's inventory. */
  readonly inventory: string
  /** Addresses by host name, members first. */
  readonly hosts: Readonly<Record<string, string>>
  /** The number of hosts omitted. */
  readonly more: number
}
