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
import type { StartTime } from '../../dsl/program/start-time.ts'
import type { LockAddress } from '../../dsl/program/lock.ts'
import type { ActionVersion, Json, Program } from '../../dsl/program/program.ts'
import type { LockHolder, LockMemo } from './lock.ts'
import type { RunFlags } from './old-histories.ts'
import type { DecisionEntry, EvidenceEntry } from './evidence-entry.ts'
import type {
  Approval,
  Borrower,
  Covered,
  GateCall,
  NoticeResult,
  OverrideUsed,
  RunIdentity,
  RunState,
  RunView,
  StepRefusal,
  UpdateName,
  SkippedStep,
  Reload,
  WaitingRun,
} from './ports.ts'
import type { Announcing } from './notices.ts'
import type { Fingerprint, Reach, RunBasis } from './plan.ts'
import type { WatchSpec } from '../../dsl/inventory/watched-members.ts'
import type { DownMember, Services } from '../../dsl/inventory/down-members.ts'
import type { Person } from '../../dsl/policy/person.ts'

/** The contract between workflows, worker and clients: updates, queries, memos, results and activities. Types only. */

export type QueryName = 'status' | 'program' | 'state' | 'evidence' | 'values'

/** The argument of every update. The argument and each of its fields are optional. */
export interface UpdateArgument {
  /** The update is refused if a different step is waiting. Not used by `pause` and `resume`. */
  readonly step?: string
  /** The number of the question being answered (`Waiting.ask`). The update is refused if a different one is pending. */
  readonly ask?: number
  /** The sha256 of the run's program in hex, or at least its first 12 digits. */
  readonly hash?: string
  readonly by?: string
  /** The reason for the decision. `reason` is an alias. */
  readonly comment?: string
  readonly reason?: string
  /** The confirmation text, for a `confirm` that requires one. */
  readonly typed?: string
  /** The value of an `answer`, in the same format as an input of that type. Defaults to the question's default. */
  readonly value?: Json
  /** The client that sent the update: `cli`, `api` or `chat:PLATFORM`. `temporal` by default. */
  readonly door?: string
  /** Required if the run's policy accepts only signed decisions. */
  readonly signature?: Signature
  /** The signature of a worker's owner. */
  readonly owner?: Signature
  /** Set if the owner confirms someone else's decision. The signature then says nothing about the name in `by`. */
  readonly relayed?: true
  /** A copy of `Waiting.covers`, so that the signed data includes what is being approved. */
  readonly covers?: Covered
  /** Approves without other approvers. Requires an emergency role, a personal key and a comment. */
  readonly emergency?: true
  /** For `retry`: read the runbook again, and ask whether to go on with it. */
  readonly reload?: true
}

/** Input of the `quorate.decision` activity, which checks a decision against the current policy. */
export interface DecisionCheck {
  readonly run: RunIdentity
  readonly decision: UpdateName
  /** The update ID. Empty for an advance approval. */
  readonly update: string
  readonly argument: UpdateArgument
  /** The step and the terms of the question. */
  readonly step?: string
  readonly approval?: Pick<Approval, 'by' | 'required'> & Covered
  /** The policy of the run. */
  readonly policy?: Policy
  /** For a plain `retry`: the actions of the run's program, so that the worker looks for edits. */
  readonly actions?: Program['actions']
  /** With `actions`: see `RunBasis`. */
  readonly runbookHash?: string
  /** The people from whom an approver must differ. */
  readonly others?: readonly Person[]
}

/** Result of the `quorate.decision` activity. The decision is accepted if `why` is missing. */
export interface DecisionVerdict {
  readonly why?: string
  /** Set with `why` if the decision lacks only the signature of the worker's owner. */
  readonly needsOwner?: true
  /** The signer who vouches for the user. */
  readonly signer?: string
  /** Set if the check has `actions`. */
  readonly edits?: Edits
}

/** What has been edited since a run loaded its program. */
export interface Edits {
  /** `broken`: it no longer compiles, which can be due to one of its actions. */
  readonly runbook: boolean | 'broken'
  /** The current versions of the custom actions that differ. */
  readonly actions: Readonly<Record<string, ActionVersion>>
}

export type PreparedReload = Reload & { readonly loaded: LoadedRun }

/** Input of the `quorate.reload` activity, which returns a `PreparedReload` or throws `InputError`. */
export interface ReloadRequest {
  readonly run: RunIdentity
  readonly loaded: LoadedRun
  readonly state: RunState
  readonly startedAt: string
  /** The names of the inputs that the requester gave. */
  readonly given: readonly string[]
  /** True if a rollback has failed, so that the defect may be in an undo step. */
  readonly mayEditUndo: boolean
}

/** Input of the `quorate.adopt` activity, which records a reload or throws `InputError`. */
export interface ReloadAdoption extends Person {
  readonly run: RunIdentity
  /** The number of the question that showed the edit. */
  readonly ask: number
  readonly loaded: LoadedRun
  readonly difference: readonly string[]
}

/** An unsigned decision that waits for the worker's owner. `number` is that of its entry in the journal. */
export interface UnconfirmedDecision extends Pick<UpdateArgument, 'typed' | 'value' | 'reload'> {
  readonly number: number
  readonly decision: UpdateName
  readonly by: string
  readonly comment: string
}

/** The response to an accepted update. */
export interface UpdateAnswer {
  readonly message: string
  readonly step?: string
  /** The number of the question that was answered. */
  readonly ask?: number
  /** The message without the question text, if the message includes it. */
  readonly brief?: string
  /** The number of approvals still required, if any. */
  readonly missing?: number
  /** Set for a plain `retry` if the runbook or one of its actions has been edited. */
  readonly isEdited?: true
  /** Set if this person had already sent this decision. Nothing was changed. */
  readonly first?: FirstDecision
}

/** The decision that came first. A refusal of a later one has it as its failure's `details[0]`. `at` is ISO 8601. */
export type FirstDecision = { readonly at: string } & Pick<
  DecisionEntry,
  'decision' | 'by' | 'signer' | 'comment' | 'value' | 'step' | 'ask'
>

/** The decisions currently available, and why the others are not. */
export interface Offered {
  readonly offers: readonly UpdateName[]
  readonly withheld: Readonly<Partial<Record<UpdateName, string>>>
}

/**
 * The `evidence` query: all of this run's questions and decisions, including refused ones, oldest first. Entries are
 * immutable and numbered sequentially from 1, so that a client can fetch only the new ones.
 */
export interface RunEvidence extends NamedUser {
  readonly run: RunIdentity
  readonly startedMs: number
  /** The reason given by `by`, the user who started the run. */
  readonly reason: string
  readonly entries: readonly EvidenceEntry[]
  /** The number of oldest entries omitted here. The audit log has all of them. */
  readonly leftOut: number
}

/** Input of the `quorate.evidence` activity, which writes entries to the audit log. An entry may be sent twice. */
export interface EvidenceRequest {
  /** The run's ID. */
  readonly run: string
  /** The run's key. Missing in requests from runs that predate the audit log. */
  readonly key?: string
  readonly entries: readonly EvidenceEntry[]
}

/** A user, and the signer who vouches for that name. */
export type NamedUser = { readonly by: string; readonly signer?: string }

/** The `status` query. `by` is the user who started the run. */
export interface RunStatus
  extends
    NamedUser,
    Pick<LoadedRun, 'reloadedAt' | 'scheduled'>,
    Pick<LockHolder, 'idle'>,
    Pick<WaitingRun, 'under'> {
  readonly reach?: Reach
  readonly run: RunIdentity
  readonly title: string
  /** Set if the worker controls who can start runs. */
  readonly target?: RunTarget
  readonly startedMs: number
  readonly inputs: Readonly<Record<string, Json>>
  readonly view: RunView
  /** The sha256 of the plan that the run is executing, in hex. */
  readonly plan?: string
  /** Set from the pause request until `resume`. The run stops before its next step. */
  readonly paused?: NamedUser & { readonly reason: string; readonly sinceMs: number }
  /** For a scheduled run: summaries of the questions that it may ask once it has started. */
  readonly laterQuestions?: readonly string[]
  /** The run that holds the lock, while this one waits for it. */
  readonly queuedBehind?: LockHolder
  /** The remedy that holds this run's lock. */
  readonly lentTo?: Borrower
  readonly cancelRequested: boolean
  /** Set if this execution comes from a reset in Temporal. Workers refuse its steps and decisions. */
  readonly isReset?: true
  /** The channels that could not be notified of a question or the outcome, with the last error for each. */
  readonly untold?: NoticeResult['failed']
  readonly decisions?: Offered
  /** The newest decisions that the worker's owner can still confirm. */
  readonly unconfirmed?: readonly UnconfirmedDecision[]
  /** The members that this run has taken out of service and has not seen healthy since. */
  readonly down?: readonly DownMember[]
  /** The members, as observed by the last step that read them. */
  readonly sight?: ClusterStatus
  /** Set once the probe has finished. Until then, the measurements are in the heartbeat of `quorate.probe`. */
  readonly availability?: Availability
  /** Set at the end of a run that detected lost quorum. */
  readonly recovery?: Recovery
}

/** The `state` query: the state of the run, with the newest 2,000 results. */
export type StateAnswer = RunState

/**
 * The `values` query: what an expression can read at the step that waits or started last, or at the top level once the
 * run has finished. It is null before the first step, and for a fleet or an incident.
 */
export interface RunValues {
  /** The path of that step. Missing for the top level. */
  readonly step?: string
  /** `inputs`, `run`, `vars`, `steps`, the part of `inventory` that the program reads, and any loop variables. */
  readonly values: Readonly<Record<string, Json>>
  /** The values that were too large to send, such as `steps.dump`. They are missing from `values`. */
  readonly leftOut: readonly string[]
  /** The values of the top level, if the step cannot read them all, as in a called runbook. */
  readonly top?: Pick<RunValues, 'values' | 'leftOut'>
}

/** The plan that a run executes. The run is refused if the cluster has changed since the plan was created. */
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
  /** The user starting the run. Defaults to the client's identity. */
  readonly by?: string
  readonly reason?: string
  /** Set if the client is an AI assistant. */
  readonly via?: 'assistant'
  /** When the run starts; see `parseStartTime`. A plan judges maintenance windows at this time. */
  readonly at?: string
  /** Wait for the lock if another run holds it. By default, the run ends instead. */
  readonly wait?: boolean
  /** The ID of a waiting run. If it holds the lock, this run borrows it as a remedy. */
  readonly under?: string
  /** Measure the availability of the cluster during the run. The default is in the inventory. */
  readonly probe?: boolean
  /** Read the members during the run, so that clients can show them. */
  readonly watch?: boolean
  /** The plan to execute. The run is refused if the plan no longer applies. */
  readonly plan?: PlanPin
  /** Guards that this run can override, as a list or as `a,b`. Each use needs an approval. Requires a `reason`. */
  readonly override?: readonly string[] | string
  /** Set by a run that continues as new: when its first execution started. */
  readonly startedMs?: number
  /** Set by a run with `at`: the time that it stands for. */
  readonly scheduledMs?: number
  /** For tests: continue as new after this number of events. */
  readonly continueAfterEvents?: number
  /** For tests: treat the history as nearly full after this number of events. */
  readonly fullAfterEvents?: number
  /** The workflow ID of the run's fleet. The run signals its phase to that workflow. */
  readonly fleet?: string
  /** Set for the runs of a fleet after its first, which wait for a maintenance window instead of being refused. */
  readonly fleetHasBegun?: true
  /** The sha256 of the expected program, in hex. The run is refused if the runbook has changed. */
  readonly hash?: string
  /** The ID of the run's incident. Chat shows all messages with the same ID in one thread. */
  readonly thread?: string
  /** An approval forwarded by an incident. Only valid if that incident started the run. */
  readonly consent?: Consent
  readonly proof?: StartProof
  /** Set by the run once a worker has verified `by`. A client-supplied value is removed. */
  readonly signer?: string
}

/** An approval of an incident's proposal. It also answers the run's first question, which the proposal showed. */
export interface Consent {
  readonly incident: string
  readonly step: string
  readonly message: string
  /** The approved impact. Under a policy, it is matched against the question's impact instead of comparing text. */
  readonly harm?: Harm
  /** The codes of the consequences that the proposal showed. */
  readonly codes?: readonly string[]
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
  /** The runbook's inputs, without `cluster`. They are the same for all clusters. */
  readonly inputs?: Readonly<Record<string, Json>>
  /** The number of concurrent runs. Defaults to one. */
  readonly atOnce?: number
  /** The cluster that runs first, on its own. Defaults to the first by name. */
  readonly canary?: string
  /** How long a cluster must stay healthy before the next one starts, such as `10m`. */
  readonly soak?: string
  /** Continues after a cluster has failed. It is the default for scheduled backups, drills and reads. */
  readonly keepGoing?: boolean
}

/** Input of the `quorate.fleet` activity, which validates a `FleetRequest` and throws `InputError` if it is invalid. */
export interface FleetLoadRequest extends Pick<LoadRequest, 'run' | 'by' | 'reason' | 'proof'> {
  readonly input: Json
}

export interface FleetLoaded {
  /** The runbook's name. */
  readonly runbook: string
  /** The clusters in execution order. The first is the canary. */
  readonly clusters: readonly string[]
  /** The inputs as given, without `cluster`. */
  readonly inputs: Readonly<Record<string, Json>>
  readonly atOnce: number
  readonly keepGoing?: true
  /** Set if the fleet keeps going and disrupts nothing. It then waits neither for health nor for a run that is held up. */
  readonly isRoutine?: true
  /** The health check for each cluster after its run. */
  readonly health: { readonly action: string; readonly gate: GateCall }
  /** The program, loaded for the first cluster, with the fleet's title. */
  readonly loaded: LoadedRun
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
  /** The first 10 steps whose actions left work undone. */
  readonly skipped?: readonly SkippedStep[]
  /** Set if it was measured. */
  readonly availability?: Availability
  /** Set if the run detected lost quorum. */
  readonly recovery?: Recovery
  /** The overrides that were used, oldest first. */
  readonly overrides?: readonly OverrideUsed[]
  /** One message for each `always` step that failed, up to 10. */
  readonly warnings?: readonly string[]
  /** The members that were down when the run ended. */
  readonly down?: readonly DownMember[]
}

/**
 * The failure type of an unsuccessful run. The failure's `details[0]` is a `FailureDetails`. A cancelled run ends as
 * cancelled instead, and its `outcome` memo describes which changes are in place.
 */
export type EndType =
  | 'InputError'
  | 'ClusterLocked'
  | 'RunFailed'
  | 'RunAborted'
  | 'RunRolledBack'
  /** A bug in Quorate or one of its dependencies. */
  | 'InternalError'

/** Summaries of the steps that changed something, grouped by outcome. Read-only steps are omitted. */
export interface Tally {
  /** These changes are in place. */
  readonly done: readonly string[]
  /** These steps were attempted without success. They may have taken full or partial effect. */
  readonly unsure: readonly string[]
  /** These changes were undone by a rollback. */
  readonly undone: readonly string[]
}

/** Each list of the tally is truncated after 100, with a final entry that counts the omitted steps. */
export interface FailureDetails extends Partial<Tally> {
  /** The step that failed. */
  readonly step?: string
  /** Set if that step or the start was refused; see `StepProblem`. */
  readonly code?: string

  /** Set if it was measured. */
  readonly availability?: Availability
  readonly overrides?: readonly OverrideUsed[]
  /** The members that were down when the run ended. The message then begins with them, and goes on with `cause`. */
  readonly down?: readonly DownMember[]
  readonly cause?: string
  /** Set with `ClusterLocked`. */
  readonly holder?: LockHolder
}

/**
 * Input of the `quorate.load` activity, which compiles a runbook. It throws `InputError` if the runbook is unknown or
 * has errors, or if the inputs are invalid.
 */
export interface LoadRequest {
  readonly runbook: string
  readonly inputs: Json
  readonly run: { readonly id: string; readonly key: string }
  readonly by?: string
  /** The reason for the run. Written to the audit log. */
  readonly reason?: string
  /** Set if the client is an AI assistant. */
  readonly via?: 'assistant'
  /** As in `RunMemo`. */
  readonly at?: string
  /** The workflow ID of the plan to execute. */
  readonly planId?: string
  /** The plan to execute, if the client already has its `PlanPin`. */
  readonly plan?: PlanPin
  /** The guards that the run can override. Older runs send `true`. */
  readonly overrides?: readonly string[] | true
  readonly proof?: StartProof
}

/** See `old-histories.ts` for the fields that the runs of earlier releases lack. */
export interface LoadedRun extends RunBasis, RunFlags {
  readonly program: Program
  /** The policy at the start of the run. */
  readonly policy?: Policy
  /** The signer who vouches for `by`. */
  readonly signer?: string
  /** The roles that the signer vouches for. */
  readonly roles?: readonly string[]
  /** The applicable `require` rules, if there is a policy. */
  readonly requirements?: readonly Requirement[]
  /** Set if the worker controls who can start runs. */
  readonly target?: RunTarget
  /** Set if the run is approved first, and starts at this time. */
  readonly scheduled?: StartTime
  /** The start was not signed, so the run waits until an authorized user confirms it. */
  readonly isRequest?: true
  /**
   * Set if a worker started the run to fence a left-out host. It takes no lock, because it changes no member and must
   * not wait. The worker repeats it if it fails, and notifies once.
   */
  readonly isFence?: true
  /** Set if, at the start, unsigned decisions had to wait for the worker's owner. Only used in texts. */
  readonly needsOwner?: true
  /** The user who created the run's schedule. They count as its requester in approvals. */
  readonly creator?: string
  /** A request from a schedule expires by this time, because Temporal would otherwise skip the next run. */
  readonly requestUntilMs?: number
  /** True if the Temporal server has Quorate's search attributes. */
  readonly attributes: boolean
  /** An activity's worker is considered dead after this long without a heartbeat. */
  readonly heartbeatTimeoutMs: number
  /** True if any action in the program has preconditions. */
  readonly preflight?: true
  /** The evaluation limit for an expression. Pinned so that an expression fails the same way in every replay. */
  readonly expressionSteps?: number
  /** The workers' time limit for a workflow task. */
  readonly taskTimeoutMs?: number
  /** Set if the run is disruptive, and the policy had windows or freezes at its start. */
  readonly hasWindows?: true
  /** The time for which a plan checks the windows. Default: now. */
  readonly windowsAtMs?: number
  /** The actions that had nothing to do on the run's cluster at its start. Only used in texts. */
  readonly idleActions?: readonly string[]
  /** True if the program may recover a cluster. */
  readonly recovers?: true
  /** Set if the run changes a cluster. */
  readonly services?: Services
  /** Set if the run might make a custom change to a cluster. */
  readonly watch?: WatchSpec
  /** The events that the run notifies about. */
  readonly announces?: Announcing
  /** The `PlanPin` for `LoadRequest.planId`. */
  readonly plan?: PlanPin
  /** For links in the Temporal UI. */
  readonly ui?: UiPaths
  /** The run's audit log report, if its URL is known. */
  readonly reportUrl?: string
  /** The run's page in the console, if its URL is known. */
  readonly consoleUrl?: string
  /** True if the inventory enables availability measurement during runs that change the cluster. */
  readonly probe?: boolean

  /**
   * Set if a step refers to something that does not exist or is not covered by the lock. The run then ends immediately.
   */
  readonly refusal?: StartRefusal
  /** The number of the question at which the run last took over a corrected runbook. */
  readonly reloadedAt?: number
  /** Set if the run only takes a backup, so that a waiting run does not hold it up. */
  readonly isBackup?: true
  /** Set by such a run once it goes on without the lock. See `RunIdentity`. */
  readonly beside?: string
  /** Set by a remedy once it has borrowed the lock of this run. */
  readonly under?: LockMemo
  /** The alerts that triggered an incident. */
  readonly alerts?: readonly Alert[]
}

/** Why a run is refused at the start: the first offending step, and the reasons for all offending steps. */
export type StartRefusal = Omit<StepRefusal, 'code'> & { readonly code?: 'not-available' }

/** Input of the `quorate.holder` activity, which returns a `LockHolder`, or null if the lock is free. */
export type HolderRequest = LockAddress & {
  /** Return only after this lock is released. */
  readonly untilFree: boolean
  /** Also ask the holder whether it is `idle`. With `untilFree`, return as soon as it is. */
  readonly idle?: true
}
