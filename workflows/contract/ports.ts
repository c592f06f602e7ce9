import type { Availability } from '../../views/availability.ts'
import type { Deciders } from '../../dsl/policy/deciders.ts'
import type { answerNames } from '../../dsl/policy/decision-names.ts'
import type { Requirement } from '../../dsl/policy/rules.ts'
import type { Harm, HarmKind } from '../../dsl/program/harm.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import type { FoundOpening, OpeningRequest } from '../../dsl/expression/waited-time.ts'
import type { Expression, Json, Program } from '../../dsl/program/program.ts'

/**
 * The interface between the interpreter and its surroundings. In production it is implemented with Temporal, in tests
 * and the tests of runbooks with answers from a file. This file holds types only, because activities import it too.
 */
export interface Ports {
  /** Settles as `work` does, but only while no other branch runs, and in the order of the calls. */
  readonly inTurn?: (<Value>(work: () => Promise<Value>) => Promise<Value>) | undefined
  /** Set in runs that are older than the limits of loops. They go through every step, as their histories did. */
  readonly unlimited?: true | undefined
  /** Called before each step. Returns a promise to wait for if the run has to let other runs go on. */
  readonly breathe?: (() => Promise<void> | undefined) | undefined
  /** Missing without a policy, and in runs that are older than approvals as data. */
  readonly policy?: PolicyPorts | undefined
  /** Performs an action, or polls it as a gate. Throws `StepFailure` if it does not succeed. */
  call(call: ActionCall): Promise<Json>
  /** Sends a notice to people. It never throws. The answer says which channels took the notice. */
  tell(notice: Notice): Promise<NoticeResult>
  /** Waits, for a `wait` step or before a retry. A cancel ends the wait, unless it is `ignoresCancel`. */
  sleep(ms: number, summary: string, ignoresCancel?: boolean): Promise<void>
  /** Says when a wait for a time ends, and keeps the answer for replays. Without it, the interpreter computes that. */
  findOpening?(request: OpeningRequest, summary: string, ignoresCancel: boolean): Promise<FoundOpening>
  /** The run's clock, in milliseconds since 1970. */
  now(): number
  /** Waits until people decide. Throws `StepFailure` if the approval expires (`Waiting.approval.expiresMs`). */
  decide(waiting: Waiting): Promise<Decision>
  /**
   * Called before each step. It waits while the run is paused, and throws `RunCancelled` if the run was asked to
   * cancel. If the history is long, it ends this execution, and the run continues as new from `state`. With `beside`,
   * it never does so, because other steps may be running.
   */
  boundary(state: () => RunState, before: Boundary, beside?: boolean): Promise<void>
  /** Checks the preconditions of all changes, and returns those that would be refused. Missing if there are none. */
  preflight?: ((results: RunState['results']) => Promise<readonly UnmetPrecondition[]>) | undefined
  /** True if the run has to continue as new. The next boundary does that, once no step is running. */
  mustContinueAsNew?(): boolean
  /**
   * Shows the state of the run. Called after every change. In a long run, `view.steps` is folded and is computed when
   * it is read. `allSteps` never folds.
   */
  report(view: RunView, allSteps: () => readonly StepView[]): void
}

/** The demands of a policy on the approvals of a run. */
export interface PolicyPorts {
  readonly requirements: readonly Requirement[]
  /** Records that the requester approves in advance. Returns nothing if the policy does not accept that. */
  approveInAdvance(step: string, approval: Approval): Promise<Decision | undefined>
}

/** The approvals that the executor checks an action against. */
export interface RunApprovals {
  /** The least harm that needs an approval. */
  readonly from: HarmKind
  readonly given: readonly Harm[]
}

/**
 * `step`: before an ordinary step. `always`: before a step in `always`, which a cancel does not stop. `ending`: the
 * same, in a run that has ended otherwise. Neither a pause nor a long history holds it up.
 */
export type Boundary = 'step' | 'always' | 'ending'

export interface ActionCall {
  readonly action: string
  /** The name of the activity for people: `etcd-1: stop etcd`. */
  readonly summary: string
  /** Unique in the run. It is the step's key, with the iterations around the step: `move[etcd-1]/stop`. */
  readonly step: string
  readonly with: Readonly<Record<string, Json>>
  /** The timeout of one try. The port repeats a try only if its worker died. The interpreter does all other retries. */
  readonly timeoutMs: number
  readonly gate?: GateCall
  /** True if the call is part of a rollback. */
  readonly undo: boolean
  /** The `quorum` of the runbook around the step. With `lost`, the guard refuses the call while any quorum lives. */
  readonly quorum: Program['quorum']
  /** A cancel does not stop the call. */
  readonly ignoresCancel?: true
  readonly overrides?: readonly Override[]
  readonly approvals?: RunApprovals
}

/** An approval to override a guard for one call. `reason` was given at the start of the run. */
export interface Override {
  readonly guard: string
  readonly by: string
  readonly comment: string
  readonly reason: string
}

/** The guards that people may override in this run, and the reason. Both are given at the start of the run. */
export interface OverrideRequest {
  readonly guards: readonly string[]
  readonly reason: string
}

/** An override that was used, with the call and the refusal of the guard. */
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
  /** Names of channels. All channels by default. */
  readonly to?: readonly string[]
}

/** The result of a notice. */
export interface NoticeResult {
  /** Names of the channels that took the notice. */
  readonly told: readonly string[]
  readonly failed: readonly { readonly channel: string; readonly reason: string }[]
}

export interface GateCall {
  readonly until: Expression
  /** The variables that `until` reads, without `gate` itself. */
  readonly scope: Readonly<Record<string, Json>>
  readonly everyMs: number
  readonly stableMs: number
  readonly timeoutMs: number
}

/** The input of an activity: a call, and the run it belongs to. */
export interface ActionRequest {
  readonly run: RunIdentity
  readonly step: string
  /** As in `ActionCall`. Missing in requests of older runs. */
  readonly summary?: string
  readonly with: Readonly<Record<string, Json>>
  readonly gate?: GateCall
  readonly undo: boolean
  /** As in `ActionCall`. Missing in requests of older runs, which mean `kept`. */
  readonly quorum?: Program['quorum']
  /** The timeout of this try. By default the timeout of the action. */
  readonly timeoutMs?: number
  readonly overrides?: readonly Override[]
  /** Set under a policy. A worker that admits runs reads the approvals from the audit log instead. */
  readonly approvals?: RunApprovals
}

export interface RunIdentity {
  /** The workflow id. */
  readonly id: string
  /** The run id of the first execution. It stays when the run continues as new. Remote jobs are named by it. */
  readonly key: string
  readonly runbook: string
  /** The sha256 of the pinned program, in hex. */
  readonly hash: string
  /** The cluster whose lock the run holds. */
  readonly cluster?: string
  /** The lock of a run without a cluster. `label` is the name, or some of the hosts. */
  readonly lock?: { readonly kind: 'name' | 'hosts'; readonly label: string }
}

/**
 * `failed`: the step did not take effect. `unknown`: it may have taken effect. `refused`: a guard or a check stopped it
 * before it began.
 */
export type FailureKind = 'failed' | 'unknown' | 'refused'

/** Why a step does not succeed. */
export interface StepProblem {
  readonly kind: FailureKind
  /** Says what happened, where, and what to do next. */
  readonly message: string
  /** Names the reason of a refusal: its guard, its precondition, or a `RefusalCode`. */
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

/** A question to people, and the decisions they can take. */
export interface Waiting {
  /** The number of the question in this run, from 1. Missing only from older workers. */
  readonly ask?: number
  /** The failure that people decide on. With an `approval`, it says that nobody has approved yet. */
  readonly failure: Failure
  /** Set if no step failed, and the run asks for an approval, for manual work or for a value. */
  readonly approval?: Approval
  /** The decisions that are possible now. */
  readonly offers: readonly DecisionKind[]
  /** Why the other decisions are not possible. */
  readonly withheld: Readonly<Partial<Record<DecisionKind, string>>>
  /** Sentences about who may decide, and on what terms. */
  readonly terms?: readonly string[]
  /** The same for programs. Everybody may take a decision that is missing here. */
  readonly deciders?: Readonly<Partial<Record<DecisionKind, Deciders>>>
  /** The run accepts only signed decisions. */
  readonly signedOnly?: true
  /** The run accepts only answers with `ask`. */
  readonly needsAsk?: true
  /** The data that an approval of this question is bound to. A signed answer repeats it. */
  readonly covers?: Covered
  readonly sinceMs: number
  readonly rollingBack: boolean
  /** Summaries of the steps that a rollback would undo, in its order. Above 100, the last one counts the rest. */
  readonly takesBack: readonly string[]
  /** Summary of the called runbook that a retry starts again, if retrying the step alone is of no use. */
  readonly anew?: string
  /** Why an earlier rollback was withdrawn. */
  readonly note?: string
}

/** A request for an approval, for manual work, or for a value. */
export interface Approval {
  /** The text of the runbook with all values filled in. At most 4000 characters. */
  readonly message: string
  /** The same text as Markdown. Values are escaped. */
  readonly markdown: string
  /** What people read first, as such Markdown. The message is then the evidence. */
  readonly brief?: string
  /** Set for manual work. It is answered with `confirm`. */
  readonly manual?: true
  /** Set if a value is asked for: the values that are allowed. It is answered with `answer`. */
  readonly answer?: InputSpec
  /** Roles that may answer. One of them is enough. */
  readonly by?: readonly string[]
  /** The number of different people who have to approve. One by default. */
  readonly people?: number
  /** The person who started the run may not approve. */
  readonly notRequester?: true
  /** The text that people have to type to confirm. */
  readonly typed?: string
  /** The time limit, as a duration and as a time. */
  readonly expiresAfterMs?: number
  readonly expiresMs?: number
  /** The time between two reminders, if the runbook says it. */
  readonly remindMs?: number
  /** The approvals so far, if it takes more than one. */
  readonly given?: readonly Decision[]
  /** The guard to override. */
  readonly overrides?: string
  /** The harm that the approval covers. */
  readonly harm?: Harm
  /** The rules of the policy that apply to this harm. */
  readonly required?: readonly Requirement[]
  /** The run that an incident starts after the approval. */
  readonly starts?: { readonly runbook: string; readonly inputs: Json }
  /** Set if the question is whether an unsigned start may run. It is answered with `confirm`. */
  readonly request?: true
}

/** The subject of an approval, as data. */
export type Covered = Pick<Approval, 'harm' | 'overrides' | 'starts' | 'request'>

export interface Decision {
  readonly kind: DecisionKind
  readonly by: string
  /** The comment, for an approval. */
  readonly reason: string
  /** The signer who vouches for `by`. */
  readonly signer?: string
  /** The approval counts alone. */
  readonly emergency?: true
  /** The checked value of an `answer`. */
  readonly value?: Json
}

export type StepStatus =
  | 'pending'
  | 'running'
  | 'done'
  | 'rescued'
  | 'skipped'
  | 'notNeeded'
  | 'failed'
  | 'waiting'
  | 'asking'
  | 'undone'

export interface StepView {
  readonly step: string
  readonly summary: string
  readonly status: StepStatus
  readonly depth: number
  /** A group or a computation without a name. Its summary says nothing to people. */
  readonly unnamed?: true
  readonly startedMs?: number
  readonly endedMs?: number
  /** The line stands for this number of iterations with its status. Only runs of more than 1,000 lines have such. */
  readonly folded?: number
  /** The end of a running wait. */
  readonly untilMs?: number
  readonly note?: string
}

export type RunPhase =
  | 'starting'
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
  /** At the end: a sentence for each `always` step that failed, at most 10. */
  readonly warnings?: readonly string[]
}

/** The state that a run keeps when it continues as new. Everything else follows from the program and these results. */
export interface RunState {
  /** Results by `ActionCall.step`, in the order in which the steps ended. */
  readonly results: Readonly<Record<string, StepResult>>
  /** Steps that were tried and did not succeed, with their worst failure. Their effect may be there in part. */
  readonly tried: Readonly<Record<string, 'failed' | 'unknown'>>
  /** Failures that were not put to people, by the path of the rescued step or of the failed `always` step. */
  readonly failures?: Readonly<Record<string, Failure>>
  /** Paths of the steps that have begun and have an `always`. */
  readonly begun?: readonly string[]
  /** Set during a rollback. */
  readonly rollback?: RollbackState
  /** The number of questions so far. */
  readonly asks?: number
  readonly overrides?: readonly OverrideUsed[]
  /** The harms that people have approved so far. */
  readonly approved?: readonly Harm[]
  /** The time at which the preconditions of all changes were met, or `over` once the first change has begun. */
  readonly preflight?: number | 'over'
}

/** A change that would be refused. */
export interface UnmetPrecondition {
  readonly step: string
  readonly summary: string
  /** The reasons of all its preconditions that are false or unknown. */
  readonly why: string
  /** The name of the one that decides. Missing only from older workers. */
  readonly code?: string
  /** The run may do without the change. */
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
}

/** Input of the activities `quorate.probe` and `quorate.watch`. They run beside the steps until they are cancelled. */
export interface MonitorRequest {
  readonly run: RunIdentity
  readonly cluster: string
  /** Also measure the availability, which writes to the cluster. The figures are the result of the activity. */
  readonly probe: boolean
  /** The figures of the run's former executions. */
  readonly before?: Availability
}

/** The heartbeat of these activities, about once a second. */
export interface MonitorDetails {
  /** When the members were seen. */
  readonly atMs: number
  readonly members?: readonly MemberStatus[]
  readonly availability?: Availability
}

/** Runs one activity of other workers. */
export type ElsewhereWorkflow = (request: ElsewhereRequest) => Promise<Json>

/** The input of the workflow `quorateActivity`. */
export interface ElsewhereRequest {
  readonly activity: string
  readonly queue: string
  readonly input: Json
  readonly timeoutMs: number
}
