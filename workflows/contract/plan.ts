import type { Harm } from '../../dsl/program/harm.ts'
import type { ClusterModel, MemberDifference, ModelStanding } from '../../dsl/inventory/cluster-model.ts'
import type { Effect, Json, Step } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { RunLock } from '../../dsl/program/lock.ts'
import type { LockHolder } from './lock.ts'
import type { ActionCall, ActionRequest, StepProblem, UnmetPrecondition } from './ports.ts'
import type { EndedSteps } from './preflight.ts'

/** The contract between the planner, the worker and clients. Types only. */

/** The type of the workflow that makes a plan. It cannot be a runbook, because their names have no capital letters. */
export type PlanWorkflow = 'quoratePlan'

/** The input of that workflow. */
export interface PlanRequest {
  readonly runbook: string
  readonly inputs?: Readonly<Record<string, Json>>
}

/** The steps that a run would do now. Making a plan changes nothing. */
export interface Plan {
  /** The version of this format. */
  readonly format: 1
  readonly runbook: string
  readonly title: string
  /** The sha256 of the planned program, in hex. */
  readonly hash: string
  /** The inputs as given. A run of this plan gets the same. */
  readonly given: Readonly<Record<string, Json>>
  /** The checked inputs, with defaults. */
  readonly inputs: Readonly<Record<string, Json>>
  /** The parts of the inventory that the run would keep for its expressions. */
  readonly inventory?: Readonly<Record<string, Json>>
  /** The sha256 of `inventory` and the selected hosts. A run of this plan must have the same. */
  readonly inventoryDigest?: string
  /** The declared type of each input, so that clients can show `10s` for the milliseconds in `inputs`. */
  readonly types?: Readonly<Record<string, InputSpec['type']>>
  readonly effect: Effect
  readonly by: string
  readonly madeMs: number
  readonly verdict: PlanVerdict
  readonly cluster?: string
  readonly reach?: Reach
  /** What a run without a cluster locks. A run of this plan is refused if it has another `digest`. */
  readonly lock?: RunLock & { readonly digest: string }
  /** The run that holds the lock now. */
  readonly lockedBy?: LockHolder
  /** The state of the cluster. A run of this plan is refused if it has changed. */
  readonly fingerprint?: Fingerprint
  readonly steps: readonly PlannedStep[]
  readonly membership?: PlannedMembership
  /** The questions to people, in order. */
  readonly approvals: readonly PlannedApproval[]
  /** The steps after which a rollback cannot undo everything, and why. */
  readonly noReturn: readonly { readonly step: string; readonly summary: string; readonly why: string }[]
  /** Questions that only the run can answer. One sentence each. */
  readonly open: readonly string[]
  /** About the files of the runbook and its channels, one line each. */
  readonly warnings?: readonly string[]
  readonly durations: Durations
}

export type PlanVerdict =
  | { readonly kind: 'ready' }
  /** The run would fail because of this step, before it changes anything. Later steps may be missing in the plan. */
  | {
      readonly kind: 'refused'
      readonly step: string
      readonly summary: string
      readonly why: string
      /** As in `StepProblem`. Missing if the step would fail and not be refused. */
      readonly code?: string
    }

export interface PlannedApproval {
  readonly step: string
  readonly summary: string
  /** Markdown. `…` stands for values that are not known yet. */
  readonly message: string
  /** The same without the marks of bold text. Missing in plans of earlier versions. */
  readonly text?: string
  /** The `brief` of the question, as such a text. */
  readonly brief?: string
  /** Roles that may answer. Everybody by default. */
  readonly by?: readonly string[]
  /** The number of people who have to approve. One by default. */
  readonly people?: number
  /** The values that an `ask` allows, in sentences. Missing if they are not known yet. */
  readonly allows?: string
  /** The harm that the approval covers, if it is known. */
  readonly harm?: Harm
}

export interface PlannedMembership {
  readonly before: ClusterModel
  readonly after: ClusterModel
  readonly differences: readonly MemberDifference[]
  readonly standing: ModelStanding
  /** The smallest margin during the run, and the step that leads to it. */
  readonly lowest: ModelStanding & { readonly step?: string; readonly summary?: string }
  /** Why the membership may become different. One clause each. */
  readonly unsure: readonly string[]
}

/**
 * `sure`: the value will be the same in the run. `now`: it is the current value, and an earlier step may change it.
 * `unknown`: only the run will know it.
 */
export type Certainty = 'sure' | 'now' | 'unknown'

export interface PlannedStep {
  /** As in `ActionCall.step`. */
  readonly step: string
  readonly kind: Step['kind'] | 'iteration' | 'rescue' | 'always'
  readonly summary: string
  /** The runbook gives the step no name, so the summary is made up. */
  readonly unnamed?: true
  readonly depth: number
  /** `perhaps`: the condition of this step, or of a step around it, is not known yet. */
  readonly happens: 'yes' | 'no' | 'perhaps'
  readonly if?: Condition
  readonly action?: string
  readonly effect?: Effect
  /** The input of the action, if all of it is known. */
  readonly with?: Readonly<Record<string, Json>>
  /** The certainty of the step's answer or input. */
  readonly certainty: Certainty
  /** The reason for the certainty, as a clause. */
  readonly because?: string
  /** The report of the action, gate or check. */
  readonly said?: string
  readonly gate?: Condition & { readonly stableMs?: number; readonly timeoutMs: number }
  readonly asserts?: readonly (Condition & { readonly message?: string })[]
  /** The question to people. */
  readonly asks?: string
  readonly preview?: Omit<Preview, 'model' | 'there'> & { readonly there: boolean }
  /** The margin after this step, if the step changes it. */
  readonly standing?: ModelStanding
  /** Summaries of the undo steps. */
  readonly undo?: readonly string[]
  readonly noReturn?: string
  /** The median of past runs. */
  readonly expectedMs?: number
}

export interface Condition {
  readonly source: string
  /** Missing if it is not known. */
  readonly holds?: boolean
  readonly certainty: Certainty
  readonly because?: string
}

/** Input of the activity `quorate.preview`, which finds out what an action would do. It changes nothing. */
export interface PreviewRequest {
  readonly action: string
  readonly request: ActionRequest
  readonly model?: ClusterModel
  /** Names of the inputs that are not known yet. With any, the preview only predicts the membership. */
  readonly unknown?: readonly string[]
  /** Set once the plan has found the quorum lost. Neither the guard nor the action waits for the dead hosts again. */
  readonly recovery?: {
    readonly unreachable: readonly string[]
    /** The step comes after the recovery, so the members are not asked at all. */
    readonly isAwaited: boolean
  }
}

export interface Preview {
  /** The answer of the engine's guard now. Missing if no guard applies. */
  readonly guard?:
    | { readonly passes: true }
    /** `byState`: the refusal follows from how the members are, which a change of a user may alter. */
    | { readonly passes: false; readonly why: string; readonly code?: string; readonly byState?: true }
  /** Set for a command, request or action of a user. The plan cannot predict what it does to the members. */
  readonly ofUser?: true
  /** The output of the action, if its effect is there already. */
  readonly there?: Json
  readonly changes: readonly PlannedChange[]
  /** False if more changes follow that depend on the results of these. */
  readonly complete: boolean
  /** Set if the action's own checks would stop it now. */
  readonly stopped?: StepProblem
  /** The cluster after the action, if the action predicts it. */
  readonly model?: ClusterModel
  /** The cluster during the action, if the action takes a member out of service and nothing predicts what follows. */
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
  /** A call of etcd's API at one member. */
  | { readonly kind: 'call'; readonly host: string; readonly call: string; readonly request: Json }
  /** A file of the worker, such as the inventory. */
  | { readonly kind: 'file'; readonly path: string }
  /** A file on a host. A line of `difference` that begins with `+` is added, and one with `-` is removed. */
  | {
      readonly kind: 'edit'
      readonly host: string
      readonly path: string
      readonly difference: readonly string[]
    }
  /** Data that is copied to a host. */
  | { readonly kind: 'transfer'; readonly host: string; readonly what: string }

/**
 * Input of the activity `quorate.cluster`, which reads the state of a cluster. It throws `InputError` if the cluster is
 * not in the inventory.
 */
export interface ClusterRequest {
  readonly cluster: string
  /** Set by a run that carries out a plan: its id and key, and the sha256 of the plan. It is written to the record. */
  readonly carries?: { readonly run: string; readonly key?: string; readonly plan: string }
}

export interface ClusterSnapshot {
  readonly model: ClusterModel
  readonly fingerprint: Fingerprint
}

/**
 * The state of a cluster, as far as it has to stay the same until a plan is carried out. The leader and the amount of
 * data may change.
 */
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

/** Input of the activity `quorate.durations`, which returns how long past runs took. */
export interface DurationsRequest {
  readonly runbook: string
}

export interface Durations {
  /** The number of past runs. */
  readonly runs: number
  /** Medians in milliseconds, by step without iterations. The whole run is under "". */
  readonly byStep: Readonly<Record<string, number>>
}

/** The interface between the planner and its surroundings. */
export interface PlanPorts {
  /** Performs a read action. Throws `StepFailure` if it does not succeed. */
  read(call: ActionCall): Promise<Json>
  preview(
    call: ActionCall,
    model: ClusterModel | undefined,
    unknown: readonly string[],
    recovery?: PreviewRequest['recovery'],
  ): Promise<Preview>
  /** Checks the preconditions of all changes, as the run does. Missing if there are none. */
  readonly preflight?: (ended: EndedSteps) => Promise<readonly UnmetPrecondition[]>
  /** As in `Ports`. */
  readonly breathe?: (() => Promise<void> | undefined) | undefined
  /** Shows the steps so far. Called after each step. */
  report(steps: readonly PlannedStep[]): void
}

/** Tells people which hosts a run or a plan is about. Missing in those of earlier versions. */
export interface Reach {
  /** The path of the worker's inventory. */
  readonly inventory: string
  /** Addresses by the name of the host, members first. */
  readonly hosts: Readonly<Record<string, string>>
  /** The number of hosts that are left out. */
  readonly more: number
}
