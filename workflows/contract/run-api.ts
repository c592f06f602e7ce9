import type { Alert } from '../../dsl/alerts/alert.ts'
import type { Availability } from '../../views/availability.ts'
import type { ClusterStatus } from '../../dsl/inventory/member-status.ts'
import type { Recovery } from '../../views/recovery.ts'
import type { UiPaths } from '../../views/pages/run-page.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { RunTarget } from '../../dsl/policy/permit.ts'
import type { Requirement } from '../../dsl/policy/rules.ts'
import type { Signature, StartProof } from '../../dsl/policy/signed.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { LockAddress, RunLock } from '../../dsl/program/lock.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import type { LockHolder } from './lock.ts'
import type { DecisionEntry, EvidenceEntry } from './evidence-entry.ts'
import type {
  Approval,
  Covered,
  GateCall,
  NoticeResult,
  OverrideUsed,
  RunIdentity,
  RunState,
  RunView,
  UpdateName,
} from './ports.ts'
import type { Announcing } from './notices.ts'
import type { Fingerprint, Reach } from './plan.ts'

/** The contract between workflows, worker and clients: updates, queries, memos, results and activities. Types only. */

export type QueryName = 'status' | 'program' | 'state' | 'evidence'

/** The argument of every update. The argument and each of its fields are optional. */
export interface UpdateArgument {
  /** The update is refused if another step waits. Not used by `pause` and `resume`. */
  readonly step?: string
  /** The number of the question that is answered (`Waiting.ask`). The update is refused if the run asks another one. */
  readonly ask?: number
  /** The sha256 of the run's program in hex, or at least its first 12 digits. */
  readonly hash?: string
  readonly by?: string
  /** The reason for the decision. `reason` means the same. */
  readonly comment?: string
  readonly reason?: string
  /** The text that has to be typed for some `confirm`. */
  readonly typed?: string
  /** The value of an `answer`, written as an input of its type. Without it, the default of the question. */
  readonly value?: Json
  /** The client that sent the update: `cli`, `api` or `chat:PLATFORM`. `temporal` by default. */
  readonly door?: string
  /** Required if the run's policy accepts only signed decisions. */
  readonly signature?: Signature
  /** `Waiting.covers`, so that the signature binds what is approved. */
  readonly covers?: Covered
  /** Approves alone. Needs an emergency role, a personal key and a comment. */
  readonly emergency?: true
}

/** Input of the activity `quorate.decision`, which checks a decision against the policy as it is now. */
export interface DecisionCheck {
  readonly run: RunIdentity
  readonly decision: UpdateName
  /** The ID of the update. "" for an approval in advance. */
  readonly update: string
  readonly argument: UpdateArgument
  /** The step and the terms of the question. */
  readonly step?: string
  readonly approval?: Pick<Approval, 'by' | 'required'> & Covered
  /** The policy of the run. */
  readonly policy: Policy
}

/** Missing `why` accepts the decision. */
export interface DecisionVerdict {
  readonly why?: string
}

/** The answer to an accepted update. */
export interface UpdateAnswer {
  readonly message: string
  readonly step?: string
  /** The number of the question that was answered. */
  readonly ask?: number
  /** The message without the text of the question, if it has one. */
  readonly brief?: string
  /** The number of people who still have to approve, if any. */
  readonly missing?: number
}

/** The decisions that are possible now, and why the others are not. */
export interface Offered {
  readonly offers: readonly UpdateName[]
  readonly withheld: Readonly<Partial<Record<UpdateName, string>>>
}

/**
 * Query `evidence`: all questions and decisions of this run, oldest first, with the decisions that were refused.
 * Entries never change. They are numbered from 1 without gaps, so that a client can fetch only the new ones.
 */
export interface RunEvidence {
  readonly run: RunIdentity
  readonly startedMs: number
  /** The person who started the run, and their reason. */
  readonly by: string
  readonly signer?: string
  readonly reason: string
  readonly entries: readonly EvidenceEntry[]
  /** The number of the oldest entries that are missing here. The worker's record has all of them. */
  readonly leftOut: number
}

/** Input of the activity `quorate.evidence`, which writes entries to the run's record. An entry may come twice. */
export interface EvidenceRequest {
  /** The run's id. */
  readonly run: string
  /** The run's key. Missing in requests of runs that are older than the record. */
  readonly key?: string
  readonly entries: readonly EvidenceEntry[]
}

/** Query `status`. */
export interface RunStatus {
  readonly reach?: Reach
  readonly run: RunIdentity
  readonly title: string
  readonly by: string
  /** The signer who vouches for `by`. */
  readonly signer?: string
  /** Set if the policy governs starts. */
  readonly target?: RunTarget
  readonly startedMs: number
  readonly inputs: Readonly<Record<string, Json>>
  readonly view: RunView
  /** The sha256 of the plan that the run carries out, in hex. */
  readonly plan?: string
  /** Set from the request to pause until `resume`. The run stops before its next step. */
  readonly paused?: {
    readonly by: string
    readonly signer?: string
    readonly reason: string
    readonly sinceMs: number
  }
  /** The run that holds the lock, while this one waits for it. */
  readonly queuedBehind?: LockHolder
  readonly cancelRequested: boolean
  /** The channels that a notice about a question or the end has not reached, with the last reason of each. */
  readonly untold?: NoticeResult['failed']
  readonly decisions?: Offered
  /** The members, as the last step that read them saw them. */
  readonly sight?: ClusterStatus
  /** Set after the probe has ended. Until then the figures are in the heartbeat of `quorate.probe`. */
  readonly availability?: Availability
  /** Set at the end of a run that found the quorum lost. */
  readonly recovery?: Recovery
}

/** Query `program`. `null` until the program is loaded. */
export type ProgramAnswer = Program | null

/** Query `state`: the state of the run, with the newest 2,000 results. */
export type StateAnswer = RunState

/** The plan that a run carries out. The run is refused if the cluster has changed since the plan was made. */
export interface PlanPin {
  /** The sha256 of the whole plan, in hex. */
  readonly sha256: string
  readonly fingerprint?: Fingerprint
  /** See `LoadedRun`. */
  readonly inventoryDigest?: string
  /** For a run without a cluster: the `digest` of its lock. */
  readonly lock?: string
}

/** The memo that a run can be started with. */
export interface RunMemo {
  /** The person who starts the run. By default the identity of the client. */
  readonly by?: string
  readonly reason?: string
  /** Wait for the lock if another run holds it. By default the run ends then. */
  readonly wait?: boolean
  /** Measure the availability of the cluster during the run. The default is in the inventory. */
  readonly probe?: boolean
  /** Read the members during the run, so that clients can show them. */
  readonly watch?: boolean
  /** The plan to carry out. The run is refused if it does not apply any more. */
  readonly plan?: PlanPin
  /** Guards that this run may override, as a list or as `a,b`. Each use needs an approval. Requires a `reason`. */
  readonly override?: readonly string[] | string
  /** For tests: continue as new after this number of events. */
  readonly continueAfterEvents?: number
  /** For tests: treat the history as nearly full after this number of events. */
  readonly fullAfterEvents?: number
  /** The workflow id of the fleet that the run belongs to. The run signals its phase to it. */
  readonly fleet?: string
  /** The sha256 of the expected program, in hex. The run is refused if the runbook has changed. */
  readonly hash?: string
  /** The ID of the incident that the run belongs to. A chat room shows everything with the same one in one thread. */
  readonly thread?: string
  /** Counts only if that incident has started the run. */
  readonly consent?: Consent
  readonly proof?: StartProof
  /** The run sets this once a worker has verified `by`, and removes a value from the client. */
  readonly signer?: string
}

/** The yes to a proposal that has shown the first question of its run. */
export interface Consent {
  readonly incident: string
  readonly step: string
  readonly message: string
  /** Under a policy, a question with a harm is matched on this instead of the text. */
  readonly harm?: Harm
  readonly author: Pick<
    DecisionEntry,
    'by' | 'comment' | 'door' | 'identity' | 'signer' | 'roles' | 'emergency'
  >
}

/** The input of a fleet. */
export interface FleetRequest {
  readonly runbook: string
  /** See `selectClusters`. */
  readonly clusters: string | readonly string[]
  /** Inputs of the runbook, without `cluster`. They are the same for all clusters. */
  readonly inputs?: Readonly<Record<string, Json>>
  /** The number of runs at a time. One by default. */
  readonly atOnce?: number
  /** The cluster that goes first and alone. The first by name by default. */
  readonly canary?: string
  /** The time that a cluster must stay healthy before the next one begins: `10m`. */
  readonly soak?: string
}

/** Input of the activity `quorate.fleet`, which checks a `FleetRequest`. It throws `InputError` if that is invalid. */
export interface FleetLoadRequest {
  readonly input: Json
  readonly run: LoadRequest['run']
  readonly by?: string
  readonly reason?: string
  readonly proof?: StartProof
}

export interface FleetLoaded {
  /** The runbook's name. */
  readonly runbook: string
  /** The clusters in the order of the fleet. The first one is the canary. */
  readonly clusters: readonly string[]
  /** The inputs as given, without `cluster`. */
  readonly inputs: Readonly<Record<string, Json>>
  readonly atOnce: number
  /** The health check of a cluster after its run. */
  readonly health: { readonly action: string; readonly gate: GateCall }
  /** The program, loaded for the first cluster. Its title is that of the fleet. */
  readonly loaded: LoadedRun
}

/** One cluster in the outputs of a fleet. */
export interface FleetOutput {
  readonly cluster: string
  readonly run: string
  readonly startedMs: number
  readonly endedMs: number
}

/** The result of a run that completed. */
export interface RunResult {
  readonly outputs: Readonly<Record<string, Json>>
  readonly runbook: string
  readonly hash: string
  readonly cluster?: string
  readonly startedMs: number
  readonly endedMs: number
  readonly steps: Readonly<Record<'done' | 'skipped' | 'notNeeded' | 'failed', number>>
  /** Set if it was measured. */
  readonly availability?: Availability
  /** Set if the run found the quorum lost. */
  readonly recovery?: Recovery
  /** The overrides that were used, oldest first. */
  readonly overrides?: readonly OverrideUsed[]
  /** A sentence for each `always` step that failed, at most 10. */
  readonly warnings?: readonly string[]
}

/**
 * The type of the failure that a run ends with. Its `details[0]` is a `FailureDetails`. A cancelled run ends as
 * cancelled, and its memo `outcome` says which changes are in place.
 */
export type EndType =
  | 'InputError'
  | 'ClusterLocked'
  | 'RunFailed'
  | 'RunAborted'
  | 'RunRolledBack'
  /** A bug in Quorate, or in a library that it needs. */
  | 'InternalError'

export interface FailureDetails {
  /** The step that failed. */
  readonly step?: string
  /** Set if that step or the start was refused; see `StepProblem`. */
  readonly code?: string
  /** Summaries of steps. Above 100, the last one of a list counts the rest. */
  readonly done?: readonly string[]
  readonly unsure?: readonly string[]
  readonly undone?: readonly string[]
  /** Set if it was measured. */
  readonly availability?: Availability
  readonly overrides?: readonly OverrideUsed[]
  /** Set with `ClusterLocked`. */
  readonly holder?: LockHolder
}

/**
 * Input of the activity `quorate.load`, which compiles a runbook. It throws `InputError` if the runbook is unknown or
 * has errors, and for invalid inputs.
 */
export interface LoadRequest {
  readonly runbook: string
  readonly inputs: Json
  readonly run: { readonly id: string; readonly key: string }
  readonly by?: string
  /** The reason for the run. It is written to the record. */
  readonly reason?: string
  /** The workflow ID of the plan to carry out. */
  readonly planId?: string
  /** The plan to carry out, if the client has its pin. */
  readonly plan?: PlanPin
  /** The guards that the run may override. Older runs send `true`. */
  readonly overrides?: readonly string[] | true
  readonly proof?: StartProof
}

export interface LoadedRun {
  readonly reach?: Reach
  readonly program: Program
  /** About the files of the runbook and its channels, one line each. */
  readonly warnings?: readonly string[]
  /** The checked inputs: with defaults, durations in milliseconds, sizes in bytes. */
  readonly inputs: Readonly<Record<string, Json>>
  /** The parts of the inventory that the program may read, as they were at the start. Missing if it reads none. */
  readonly inventory?: Readonly<Record<string, Json>>
  /** The sha256 of `inventory` and the selected hosts, in hex. Missing if there are neither. */
  readonly inventoryDigest?: string
  /** The sha256 of the program's canonical JSON, in hex. */
  readonly hash: string
  readonly by: string
  /** The policy at the start of the run. Without one, everybody may decide. */
  readonly policy?: Policy
  /** The signer who vouches for `by`. */
  readonly signer?: string
  /** The roles that it vouches for. */
  readonly roles?: readonly string[]
  /** Set under a policy, with the rules under `require` that apply. Missing in runs that are older than those. */
  readonly requirements?: readonly Requirement[]
  /** Set if the policy governs starts. */
  readonly target?: RunTarget
  /** The start is not signed, so the run waits until a permitted person confirms it. */
  readonly isRequest?: true
  /** True if the Temporal server knows the search attributes of Quorate. */
  readonly attributes: boolean
  /** The time after which the worker of a silent activity counts as dead. */
  readonly heartbeatTimeoutMs: number
  /** True if decisions are written by `quorate.evidence`. Missing in runs that are older than this activity. */
  readonly evidence?: true
  /** True if an action of the program has preconditions. Missing in runs that are older than `quorate.preflight`. */
  readonly preflight?: true
  /** True if parallel branches go on in an explicit order. Missing in runs that are older than `Turns`. */
  readonly inTurns?: true
  /** True if loops are limited and paced, and a large state is packed. Missing in older runs. */
  readonly longLoops?: true
  /** The limit for the work of an expression. It is pinned, because an expression must fail alike in every replay. */
  readonly expressionSteps?: number
  /** True if the run marks the hosts of the clusters that it locks. Missing in runs that are older than `quorate.marks`. */
  readonly marks?: true
  /** The time that workers allow a workflow task. Missing in older runs. */
  readonly taskTimeoutMs?: number
  /** True if the program may recover a cluster. Missing in runs that are older than `quorate.recovery`. */
  readonly recovers?: true
  /** Missing in runs that are older than notices without a step. */
  readonly announces?: Announcing
  /** The pin of `LoadRequest.planId`. */
  readonly plan?: PlanPin
  /** For links in the Temporal UI. */
  readonly ui?: UiPaths
  /** The run's page in the record, if its address is known. */
  readonly reportUrl?: string
  /** The run's page in the console, if its address is known. */
  readonly consoleUrl?: string
  /** True if the inventory asks to measure the availability during runs that change the cluster. */
  readonly probe?: boolean
  /** What a run without a cluster locks. `digest` is the sha256 of this lock, the inputs and the hosts' entries. */
  readonly lock?: RunLock & { readonly digest: string }
  /** Set if a step names something that does not exist, or that the lock does not cover. The run ends at once. */
  readonly refusal?: StartRefusal
  /** The alerts that an incident began with. */
  readonly alerts?: readonly Alert[]
}

/** The first step that would be refused, with the reasons of all. */
export interface StartRefusal {
  readonly step: string
  readonly summary: string
  readonly why: string
}

/** Input of the activity `quorate.holder`, which returns a `LockHolder`, or null if the lock is free. */
export type HolderRequest = LockAddress & {
  /** Return only after this lock is released. */
  readonly untilFree: boolean
}
