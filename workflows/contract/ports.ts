import type { PinnedVersion } from '../../dsl/program/pinned-version.ts'
import type { PollCondition } from '../../dsl/expression/poll.ts'
import type { stepStatuses } from '../../dsl/program/shown-steps.ts'
import type { Json, Values } from '../../dsl/util/json.ts'
import type { Availability } from '../../views/availability.ts'
import type { Deciders } from '../../dsl/policy/deciders.ts'
import type { answerNames } from '../../dsl/policy/decision-names.ts'
import type { Requirement } from '../../dsl/policy/rules.ts'
import type { Consequence } from '../../dsl/program/consequence.ts'
import type { Harm, HarmKind } from '../../dsl/program/harm.ts'
import type { ClusterStatus, MemberStatus } from '../../dsl/inventory/member-status.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { FoundOpening, OpeningRequest } from '../../dsl/expression/waited-time.ts'
import type { DownMember } from '../../dsl/inventory/down-members.ts'
import type { Observed, ObserveRequest, WatchSpec, WatchState } from '../../dsl/inventory/watched-members.ts'
import type { Program } from '../../dsl/program/program.ts'
import type { Assessment, MembersSeen, SeenMember, SeeRequest } from '../../dsl/inventory/seen-members.ts'
import type { Person } from '../../dsl/policy/person.ts'

/**
 * The interface between the interpreter and its environment. Production implements it with Temporal; unit and runbook
 * tests use canned responses from a file. This file contains only types, because activities import it too.
 */
export interface Ports {
  /** Returns the result of `work`, but resumes callers in call order and only while no other branch is running. */
  readonly inTurn?: (<Value>(work: () => Promise<Value>) => Promise<Value>) | undefined
  /** Set for runs that predate loop limits. They execute every step, to match their histories. */
  readonly unlimited?: true | undefined
  /** See `LoadedRun`. */
  readonly idleActions?: readonly string[] | undefined
  /** True for a run whose history has a rollback that was withdrawn here, at a skippable step. */
  withdrewAtSkippable?(): boolean
  /** Called before each step. Returns a promise to await if the run must yield to other runs. */
  readonly breathe?: (() => Promise<void> | undefined) | undefined
  /** Missing without a policy, and in runs that predate structured approvals. */
  readonly policy?: PolicyPorts | undefined
  /** Missing if the run cannot make a custom change to a cluster, and in runs of 0.4.0 and earlier. */
  readonly watch?: WatchPorts | undefined
  /** Missing if the run has no hooks, and its policy had no windows or freezes. */
  readonly process?: ProcessPorts | undefined
  /** Called before each step, and first with "" for the top level. `values` returns what its expressions can read. */
  reach?(path: string, values: () => Values): void
  /** Performs an action, or polls it as a gate. Throws `StepFailure` if it does not succeed. */
  call(call: ActionCall): Promise<Json>
  /** Sends a notification. Never throws. The result lists the channels that accepted it. */
  tell(notice: Notice): Promise<NoticeResult>
  /** Sleeps for a `wait` step or before a retry. Cancellation ends the sleep unless `ignoresCancel` is set. */
  sleep(ms: number, summary: string, ignoresCancel?: boolean): Promise<void>
  /**
   * Computes when a time-based wait ends and stores the result for replays. If missing, the interpreter computes it.
   */
  findOpening?(request: OpeningRequest, summary: string, ignoresCancel: boolean): Promise<FoundOpening>
  /** The run's clock, in milliseconds since 1970. */
  now(): number
  /**
   * Waits for a decision. Returns undefined if the question is out of date. Throws `StepFailure` if the approval
   * expires (`Waiting.approval.expiresMs`), and `WindowChanged` if a pause for a window is over.
   */
  decide(waiting: Waiting, state: () => RunState): Promise<Decision | undefined>
  /** The runs that have repaired the cluster under this run's lock, oldest first. */
  remedies?(): readonly FinishedRemedy[]
  /** Ends this execution and resumes with a corrected runbook. Returns only if that is refused, with the reason. */
  reload?(reload: Reload, author: Person, state: () => RunState): Promise<string>
  /**
   * Waits for a decision while steps run. Returns undefined if the question is withdrawn or the run is cancelled. If
   * this method is missing, early questions are not asked.
   */
  decideEarly?(isWithdrawn: () => boolean): Promise<Decision | undefined>
  /**
   * Called before each step. Waits while the run is paused, and throws `RunCancelled` if cancellation was requested. If
   * the history is long, ends this execution and continues as new from `state`. Never continues as new when `beside` is
   * true, because other steps may be running.
   */
  boundary(state: () => RunState, before: Boundary, beside?: boolean): Promise<void>
  /**
   * Checks the preconditions of all changes, and returns the changes that would be refused. Missing if the program has
   * no preconditions.
   */
  preflight?: ((results: RunState['results']) => Promise<readonly UnmetPrecondition[]>) | undefined
  /**
   * Plans the commands that a message names. Resolves to sentences about those that would not work, or "". Returns
   * undefined if there is nothing to check.
   */
  checkCommands?(message: string): Promise<string> | undefined
  /** True if the run has to continue as new. This happens at the next boundary at which no step is running. */
  mustContinueAsNew?(): boolean
  /**
   * Publishes the state of the run. Called after every change. In a long run, `view.steps` is collapsed and computed
   * lazily. `allSteps` is never collapsed.
   */
  report(view: RunView, allSteps: () => readonly StepView[]): void
}

/** What a run needs to notice a member that a custom change has stopped. */
export interface WatchPorts {
  /** The ID of the run. */
  readonly run: string
  readonly spec: WatchSpec
  /** Throws `StepFailure` if there is no observation at all. */
  observe(request: ObserveRequest, summary: string, ignoresCancel: boolean): Promise<Observed>
  /** Publishes the watched members that are down. */
  show(down: readonly DownMember[]): void
}

/** The facts from which the executor decides whether a closed window blocks a step. */
export interface WindowFacts {
  /** Set if the diagnosis recommended the runbook before the run had changed anything. */
  readonly isRepair?: boolean
  /** The hosts and members of the latest disruption. The work on them is finished first. */
  readonly continues?: readonly string[]
}

export interface ProcessPorts {
  /** True if the policy had windows or freezes when this disruptive run started. */
  readonly hasWindows: boolean
  /** True if a closed window makes the run wait before its first change, instead of refusing it. */
  readonly waitsAtStart: boolean
  /** The requester's reason, or "". */
  readonly reason: string
  /** Returns null if the change has already been made. Throws `StepFailure` if it would be refused. */
  assess(call: ActionCall): Promise<Assessment | null>
  /** Throws `StepFailure` if there is no observation at all. */
  observe(request: SeeRequest): Promise<MembersSeen>
  /** The members as the run last saw them. */
  lastSeen(): readonly SeenMember[] | undefined
}

/** A member that is due its `afterMember` hooks once it is healthy. */
export interface OutOfService {
  readonly member: string
  readonly host: string
  readonly wasHealthy: boolean
  /** Set once its `beforeMember` hooks are over: the number of remedies that the run had had by then. */
  readonly readyAt?: number
  readonly outputs: Values
}

/** The lines of a hook among those of the run. The anchor is the path of a step, or "" for the end. */
export interface HookLines {
  readonly side: 'before' | 'after'
  readonly anchor: string
  readonly views: readonly StepView[]
}

/** A hook that has begun, in a series of hooks that has not finished. */
export interface HookProgress {
  readonly path: string
  readonly state?: RunState
  /** Set once it has finished or was skipped. */
  readonly outputs?: Values
}

export interface HookState {
  /** Set from the first change on. Lists the members that are known to be in service, as `NAME@HOST`. */
  readonly inService?: readonly string[]
  /** Set once the `beforeRun` hooks are over, or were left out. */
  readonly outputs?: Values
  readonly wasDown?: true
  readonly out: readonly OutOfService[]
  readonly open: Readonly<Record<string, HookProgress>>
  /** By the hook's path, oldest first. */
  readonly lines: Readonly<Record<string, HookLines>>
  readonly warnings: readonly string[]
}

/** A policy's requirements for the approvals of a run. */
export interface PolicyPorts {
  readonly requirements: readonly Requirement[]
  /** Records the requester's advance approval. Returns undefined if the policy does not accept it. */
  approveInAdvance(step: string, approval: Approval): Promise<Decision | undefined>
}

/** The approvals that the executor checks an action against. */
export interface RunApprovals {
  /** The lowest impact level (`HarmKind`) that requires approval. */
  readonly from: HarmKind
  readonly given: readonly Harm[]
}

/**
 * The point between steps that a run has reached. `step`: before an ordinary step. `always`: before an `always` step,
 * which cancellation does not stop. `ending`: before an `always` step at the end of the run, which is not delayed by a
 * pause or a long history either.
 */
export type Boundary = 'step' | 'always' | 'ending'

export interface ActionCall {
  readonly action: string
  /** The activity's display name, such as `etcd-1: stop etcd`. */
  readonly summary: string
  /** Unique within the run: the step's key, prefixed with its enclosing iterations, such as `move[etcd-1]/stop`. */
  readonly step: string
  /** Names the step's remote jobs instead of `step`. See `RunState.jobs`. */
  readonly job?: string
  readonly with: Readonly<Record<string, Json>>
  /**
   * The timeout for one attempt. The port retries only if the worker died. The interpreter handles all other retries.
   */
  readonly timeoutMs: number
  readonly gate?: GateCall
  /** True if the call is part of a rollback. */
  readonly undo: boolean
  /** The `quorum` of the enclosing runbook. With `lost`, the guard refuses the call while any quorum exists. */
  readonly quorum: Program['quorum']
  /** If set, cancellation does not stop the call. */
  readonly ignoresCancel?: true
  readonly overrides?: readonly Override[]
  readonly approvals?: RunApprovals
  /** Without a policy: the impacts that were approved. A guard may require one. */
  readonly approved?: readonly Harm[]
  readonly windows?: WindowFacts
}

/** An approval to override a guard for one call. `reason` was given at the start of the run. */
export interface Override {
  readonly guard: string
  readonly by: string
  readonly comment: string
  readonly reason: string
}

/** The guards that users can override in this run, and the reason. Both are given at the start of the run. */
export interface OverrideRequest {
  readonly guards: readonly string[]
  readonly reason: string
}

/** An override that was used, with the call and the guard's refusal. */
export interface OverrideUsed extends Override {
  readonly step: string
  readonly summary: string
  readonly refusal: string
  readonly atMs: number
}

export interface Notice {
  /** As in `ActionCall`. */
  readonly step: string
  readonly summary: string
  /** At most 4000 characters. */
  readonly text: string
  /** Channel names. Defaults to all channels. */
  readonly to?: readonly string[]
}

export interface NoticeResult {
  /** Names of the channels that accepted the notification. */
  readonly told: readonly string[]
  readonly failed: readonly { readonly channel: string; readonly reason: string }[]
}

export type GateCall = PollCondition

/**
 * The input of an activity: a call, and the run it belongs to. Requests from older runs have no `summary` or `quorum`,
 * which then means `kept`. `timeoutMs` defaults to the action's timeout. `approvals` is set under a policy, but a
 * worker that admits runs reads the approvals from the audit log instead.
 */
export interface ActionRequest extends Partial<Omit<ActionCall, 'action'>> {
  readonly run: RunIdentity
  readonly step: string
  readonly with: Values
  readonly undo: boolean
  /** As in `LoadedRun`. */
  readonly strictScripts?: true
  /** Set for a read whose result only a plan uses. */
  readonly isPlanned?: true
  /** Set for a custom action. */
  readonly pinned?: PinnedVersion
}

export interface RunIdentity {
  /** The workflow ID. */
  readonly id: string
  /** The run ID of the first execution, preserved across continue-as-new. Remote jobs are named after it. */
  readonly key: string
  readonly runbook: string
  /** The sha256 of the pinned program, in hex. */
  readonly hash: string
  /** The cluster whose lock the run holds. */
  readonly cluster?: string
  /** The lock of a run without a cluster. `label` is the name, or some of the hosts. */
  readonly lock?: { readonly kind: 'name' | 'hosts'; readonly label: string }
  /** Set for a backup that does not hold the cluster's lock: the waiting run that does. */
  readonly beside?: string
}

/** The part of a run's status that a diagnosis reads. */
export interface WaitingRun {
  readonly run: RunIdentity
  readonly by: string
  readonly startedMs: number
  readonly inputs: Values
  readonly view: RunView
  readonly paused?: { readonly sinceMs: number }
  readonly down?: readonly DownMember[]
  readonly sight?: ClusterStatus
  /** For a remedy: the ID of the run whose lock it has borrowed. */
  readonly under?: string
}

/** A run that repairs a cluster under the lock of a waiting run. */
export interface Borrower {
  readonly run: string
  readonly key: string
  readonly runbook: string
  readonly by: string
  readonly signer?: string
}

/** What such a run has left behind. Names are those of hosts and members. */
export interface FinishedRemedy extends Borrower {
  /** How it ended, in words. */
  readonly outcome: string
  readonly endedMs: number
  readonly changed: readonly string[]
  readonly replaced: readonly string[] | 'all'
  /** Set if its changes could not be read, so that everything counts as replaced. */
  readonly isUnknown?: true
  /** The members that the waiting run had stopped, and that no longer are. */
  readonly restarted: readonly string[]
  /** The state of the members afterwards, in words. */
  readonly standing: string
  /** The steps of the waiting run that had been attempted without success. */
  readonly tried: readonly string[]
}

/**
 * `failed`: the step did not take effect. `unknown`: it may have taken effect. `refused`: a guard or a check stopped it
 * before it started.
 */
export type FailureKind = 'failed' | 'unknown' | 'refused'

/** Why a step did not succeed. */
export interface StepProblem {
  readonly kind: FailureKind
  /** Describes what happened, where, and what to do next. */
  readonly message: string
  /** Identifies the cause of a refusal (a guard, a precondition or a `RefusalCode`), or an audit log outage. */
  readonly code?: string
}

export interface Failure extends StepProblem {
  readonly step: string
  readonly summary: string
  /** The engine's guard that refused the step. */
  readonly guard?: string
}

export type DecisionKind = (typeof answerNames)[number]

/** A decision is accepted only while it is offered (`RunStatus.view.waiting.offers`). */
export type UpdateName = DecisionKind | 'pause' | 'resume'

/** A pending question and the decisions available for it. */
export interface Waiting {
  /** The question's number in this run, starting at 1. Only older workers omit it. */
  readonly ask?: number
  /** The failure that needs a decision. If `approval` is set, this only states that approval is still pending. */
  readonly failure: Failure
  /** Set if no step failed and the run is asking for an approval, manual work or a value. */
  readonly approval?: Approval
  /** The request that an approval is for. Missing in an incident, and in the status from an older worker. */
  readonly requested?: RequestSummary
  /** Summaries of up to 100 changes that follow an approval. */
  readonly upcoming?: readonly string[]
  /** The decisions currently available. */
  readonly offers: readonly DecisionKind[]
  /** Why the other decisions are unavailable. */
  readonly withheld: Readonly<Partial<Record<DecisionKind, string>>>
  /** Human-readable sentences about who can decide, and under what conditions. */
  readonly terms?: readonly string[]
  /** The same terms in machine-readable form. Anyone can make a decision that is not listed here. */
  readonly deciders?: Readonly<Partial<Record<DecisionKind, Deciders>>>
  /** The run accepts only signed decisions. */
  readonly signedOnly?: true
  /** Set if answers must include the question number (`ask`). */
  readonly needsAsk?: true
  /** The data that an approval of this question is bound to. A signed answer repeats it. */
  readonly covers?: Covered
  readonly sinceMs: number
  readonly rollingBack: boolean
  /**
   * Summaries of the steps that a rollback would undo, in rollback order. Truncated after 100, with a final entry that
   * counts the omitted steps.
   */
  readonly takesBack: readonly string[]
  /** The changes that a rollback will make, in order. */
  readonly rollbackSteps?: readonly string[]
  /** Set if rejecting the question starts that rollback. */
  readonly rejectionRollsBack?: true
  /** Summary of the called runbook that a retry restarts, if retrying only the step would not help. */
  readonly anew?: string
  /** What has happened since the run last asked, such as a rollback that was withdrawn. */
  readonly note?: string
  /** Set if `retry` can reload the runbook, even if a plain `retry` is not offered. */
  readonly canReload?: true
  /** Set if a rollback failed before it had changed anything. */
  readonly rollbackFailed?: true
  /** The hosts and members that the first 100 steps of a rollback would change, as far as they are known. */
  readonly undoes?: readonly string[]
  /** The hosts and members that the waiting step names. */
  readonly failedOn?: readonly string[]
  /** The steps that a rollback would leave in place because of a remedy, with the reason. */
  readonly leftInPlace?: string
  /** Set while a remedy holds the lock. No decision is accepted until it has ended. */
  readonly lentTo?: Borrower
}

/** A corrected runbook that a waiting run can go on with. */
export interface Reload {
  /** The sha256 of the new program, inputs and inventory values. */
  readonly digest: string
  /** Lines that start with `+`, `-`, a space, or `@` for a heading. */
  readonly difference: readonly string[]
  readonly warnings: readonly string[]
  /** The parts of the run's state that refer to unfinished steps. */
  readonly state: Pick<RunState, 'tried' | 'jobs' | 'begun' | 'hooks'>
  /** Missing if the edit only has to be confirmed. */
  readonly approval?: Pick<Approval, 'required' | 'people' | 'notRequester'>
}

/** Who started a run, why, and with what. */
export interface RequestSummary {
  readonly runbook: string
  readonly cluster?: string
  readonly by: string
  readonly signer?: string
  readonly reason?: string
  /** The inputs that differ from their defaults, as text. */
  readonly inputs: Readonly<Record<string, string>>
  /**
   * Set by a client that has an audit log. `admission`: the request is from there. `contradicted`: so is this one, and
   * the run claims another. `unreadable`: the log did not respond.
   */
  readonly source?: 'admission' | 'contradicted' | 'unreadable'
}

/** A request for an approval, for manual work, or for a value. */
export interface Approval {
  /** The message from the runbook, with all values filled in. It starts with the consequences. */
  readonly message: string
  /** The same text as Markdown. Values are escaped. */
  readonly markdown: string
  /** The short form that users read first, also as Markdown. `message` then provides the details. */
  readonly brief?: string
  /** The source of `brief` and `message`, if the runbook declares consequences. */
  readonly consequences?: readonly Consequence[]
  /** Set for manual work. It is answered with `confirm`. */
  readonly manual?: true
  /** Set if the run asks for a value: the allowed values. It is answered with `answer`. */
  readonly answer?: InputSpec
  /** The roles allowed to answer. Any one of them is enough. */
  readonly by?: readonly string[]
  /** The number of distinct approvers required. Defaults to one. */
  readonly people?: number
  /** The user who started the run cannot approve. */
  readonly notRequester?: true
  /** The text that the user must type to confirm. */
  readonly typed?: string
  /** The time limit, as a duration and as a timestamp. */
  readonly expiresAfterMs?: number
  readonly expiresMs?: number
  /** The interval between reminders, if the runbook specifies one. */
  readonly remindMs?: number
  /** The approvals received so far, if more than one is required. */
  readonly given?: readonly Decision[]
  /** The guard to override. */
  readonly overrides?: string
  /**
   * Set if a maintenance window or a freeze holds back a step on these hosts. `isPause` unless the run was started as an
   * emergency.
   */
  readonly window?: { readonly hosts: readonly string[]; readonly isPause: boolean }
  /** The impact being approved, such as an outage or data loss. */
  readonly harm?: Harm
  /** The policy rules that apply to that impact. */
  readonly required?: readonly Requirement[]
  /** The run that an incident starts after the approval. */
  readonly starts?: { readonly runbook: string; readonly inputs: Json }
  /** Set if the question is whether to allow an unsigned start or a reload. It is answered with `confirm`. */
  readonly request?: true
  /** The `digest` of the corrected runbook that the question is about. */
  readonly reloads?: string
  /** As in `Reload`: the edit that a scheduled run has found at its time. */
  readonly difference?: readonly string[]
  /** Who has reloaded it, and so counts as the requester, and what it changes. */
  readonly edit?: Person & Pick<Reload, 'difference'>
}

/** The subject of an approval, as structured data. */
export type Covered = Pick<Approval, 'harm' | 'overrides' | 'starts' | 'request' | 'reloads'>

export interface Decision {
  readonly kind: DecisionKind
  readonly by: string
  /** The comment, for an approval. */
  readonly reason: string
  /** The signer who vouches for `by`. */
  readonly signer?: string
  /** An emergency approval, which is sufficient on its own. */
  readonly emergency?: true
  /** The validated value of an `answer`. */
  readonly value?: Json
  /** Set for a `retry` with a corrected runbook. */
  readonly reload?: Reload
}

export type StepStatus = (typeof stepStatuses)[number]

export interface StepView {
  readonly step: string
  readonly summary: string
  readonly status: StepStatus
  readonly depth: number
  /** An unnamed group or computation, whose summary is not meaningful to users. */
  readonly unnamed?: true
  /** Absent for a change or a question. `group` has a name, `flow` has none, and `item` is one turn of a loop. */
  readonly role?: 'phase' | 'group' | 'flow' | 'item' | 'check'
  /** Set if a condition or a list decides whether the step does anything. */
  readonly isConditional?: true
  readonly startedMs?: number
  readonly endedMs?: number
  /** How many loop iterations with this status the line represents. Only used in runs of more than 1,000 lines. */
  readonly folded?: number
  /** In a fleet: since when the cluster's run has been held up. `note` says why. */
  readonly blockedSinceMs?: number
  /** When the current wait ends. */
  readonly untilMs?: number
  readonly note?: string
}

export type RunPhase =
  | 'starting'
  | 'scheduled'
  | 'queued'
  | 'running'
  | 'paused'
  | 'waiting'
  | 'rollingBack'
  | 'done'
  | 'rolledBack'
  | 'aborted'
  | 'cancelled'
  | 'failed'

export interface RunView {
  readonly phase: RunPhase
  readonly steps: readonly StepView[]
  readonly waiting?: Waiting
  /** The overrides that were used so far, oldest first. */
  readonly overrides?: readonly OverrideUsed[]
  /** Set when the run finishes: members that it left down, and `always` steps that failed. Up to 10 of each. */
  readonly warnings?: readonly string[]
}

/** The state that a run carries across continue-as-new. Everything else is derived from it and the program. */
export interface RunState {
  /** Results by `ActionCall.step`, in order of completion. */
  readonly results: Readonly<Record<string, StepResult>>
  /** Steps that were attempted without success, with their worst failure. They may have partly taken effect. */
  readonly tried: Readonly<Record<string, 'failed' | 'unknown'>>
  /** The names of the remote jobs of failed steps that a reload has edited or moved. */
  readonly jobs?: Readonly<Record<string, string>>
  /** Failures that did not prompt for a decision. The key is the path of the rescued step or failed `always` step. */
  readonly failures?: Readonly<Record<string, Failure>>
  /** Paths of the steps that have started and have an `always`. */
  readonly begun?: readonly string[]
  /** Set during a rollback. */
  readonly rollback?: RollbackState
  /** The number of questions so far. */
  readonly asks?: number
  readonly overrides?: readonly OverrideUsed[]
  /** The impacts approved so far, such as an outage or data loss. */
  readonly approved?: readonly Harm[]
  /** The codes of the consequences that approvers have accepted. */
  readonly accepted?: readonly string[]
  /** The time at which the preconditions of all changes were met. Set to `over` once the first change has started. */
  readonly preflight?: number | 'over'
  readonly watch?: WatchState
  readonly hooks?: HookState
  readonly windows?: WindowFacts
}

/** A step that is refused before a run changes anything. */
export interface StepRefusal {
  readonly step: string
  readonly summary: string
  readonly why: string
  /** As in `StepProblem`. Missing if the step would fail rather than be refused, and in results of older workers. */
  readonly code?: string
}

/** A change that would be refused. `why` has the reasons of all its preconditions that are false or unknown. */
export interface UnmetPrecondition extends StepRefusal {
  /** The run might not need this change. */
  readonly optional: boolean
}

export interface RollbackState {
  readonly failure: Failure
  /** The decision to roll back. Missing if the runbook has `onFailure: rollback`. */
  readonly decision?: Decision
  /** Results of the undo steps, by `ActionCall.step`. */
  readonly undone: Readonly<Record<string, StepResult>>
}

export interface StepResult {
  readonly status: 'done' | 'rescued' | 'skipped' | 'notNeeded' | 'failed'
  readonly output?: Json
  readonly startedMs: number
  readonly endedMs: number
  readonly note?: string
  /**
   * Why the action left work undone. The step is displayed as skipped. Its status stays `done`, because it has an
   * output and may have changed something that a rollback must undo.
   */
  readonly skippedBecause?: string
}

/** A step whose action left work undone. */
export interface SkippedStep {
  readonly step: string
  readonly summary: string
  readonly reason: string
}

/** Input of the `quorate.probe` and `quorate.watch` activities, which run alongside the steps until cancelled. */
export interface MonitorRequest {
  readonly run: RunIdentity
  readonly cluster: string
  /** Also measures availability, which writes to the cluster. The activity returns the measurements. */
  readonly probe: boolean
  /** The measurements from the run's earlier executions. */
  readonly before?: Availability
}

/** Input of the `quorate.members` activity. */
export interface MembersRequest extends ObserveRequest {
  readonly run: RunIdentity
}

/** Input of the `quorate.commands` activity. */
export interface CommandsRequest {
  readonly run: RunIdentity
  readonly message: string
}

/** The heartbeat payload of `quorate.probe` and `quorate.watch`, sent about once a second. */
export interface MonitorDetails {
  /** When the members were observed. */
  readonly atMs: number
  readonly members?: readonly MemberStatus[]
  readonly availability?: Availability
}

/** The signature of the `quorateActivity` workflow, which runs one activity on external workers. */
export type ElsewhereWorkflow = (request: ElsewhereRequest) => Promise<Json>

/** Input of the `quorateActivity` workflow. */
export interface ElsewhereRequest {
  readonly activity: string
  readonly queue: string
  readonly input: Json
  readonly timeoutMs: number
}
