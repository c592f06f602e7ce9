import type { Harm } from '../../dsl/program/harm.ts'
import type { Assurance } from '../../dsl/policy/person.ts'
import type { Availability } from '../../views/availability.ts'
import type { MemberDifference } from '../../dsl/inventory/cluster-model.ts'
import type { Recovery } from '../../views/recovery.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { EventData, Output, RunAdmitted, RunBegan, RunOutcome } from '../record/event.ts'
import type { Verification } from '../record/store.ts'
import type { Integrity } from '../verify/integrity.ts'
import type { Incomplete } from '../verify/missing-steps.ts'
import type { MemberState, RestoredData } from '../record/reader.ts'

/**
 * A report as plain JSON, built only from a run's events. Times are in milliseconds since the Unix epoch, according to
 * the clock of the process that wrote the event. Durations are in milliseconds.
 */
export interface Report {
  readonly v: 1
  /** If this is `modified` or `missing`, everything except `verification` may be forged. */
  readonly integrity?: Integrity
  readonly doubts?: readonly DoubtfulSource[] | undefined
  /** The members that the run left out of service, or last saw unhealthy. */
  readonly down: readonly MemberLeftDown[]
  /** The inputs, with units for durations. */
  readonly typedInputs?: Json
  readonly restored?: RestoredData | undefined
  readonly answer: RunSummaryFacts
  /** Set if the audit log lacks steps. The report then has no `recovery` or `cluster`, and its lists are partial. */
  readonly incomplete?: Incomplete | undefined
  /** Set if the run found that the cluster had lost quorum. */
  readonly recovery?: Recovery | undefined
  /** Set for an incident. */
  readonly incident?: IncidentTimes | undefined
  /** Failed attempts. The failure that ended the run comes first, and the rest are in chronological order. */
  readonly troubles: readonly Trouble[]
  /** The steps in the order they started. */
  readonly steps: readonly StepReport[]
  /** The number of steps beyond the report's limit. */
  readonly stepsLeftOut: number
  readonly decisions: readonly DecisionReport[]
  /** The corrected runbooks that the run went on with. `answer` has the first program. */
  readonly reloads?: readonly (EventData['run.reloaded'] & { readonly atMs: number })[]
  /** The checks of a scheduled run at its time. */
  readonly rechecks?: readonly (Pick<EventData['run.rechecked'], 'changes'> & { readonly atMs: number })[]
  readonly guards: readonly GuardReport[]
  readonly margin: readonly MarginPoint[]
  readonly cluster?: ClusterChange | undefined
  /** Operations that started but have no recorded outcome. */
  readonly unfinished: readonly Unfinished[]
  /** Periods in which changes were allowed even though the audit log could not be written. */
  readonly bypassed: readonly Bypassed[]
  /** Attempts that were started because the previous attempt's worker died. */
  readonly repeated: readonly Repeated[]
  /** Temporal's own history, if it was copied to the audit log. */
  readonly history?: EventData['history.copied'] | undefined
  /** Null means unknown, because the record is incomplete. */
  readonly counts: {
    readonly events: number
    readonly commands: number | null
    readonly etcdCalls: number | null
  }
  readonly verification?: Verification | undefined
}

/** Another run that a recovery's figures draw on, and that is not intact. One that was tampered with is not used. */
export interface DoubtfulSource {
  readonly run: string
  readonly workflow: string
  readonly integrity: Integrity
}

export interface MemberLeftDown {
  readonly host: string
  readonly member?: string | undefined
  /** False if the run has changed members since it last inspected them. */
  readonly isObserved: boolean
}

/** When each stage of an incident was first reached. `firedMs` comes from the clock of the alert's sender. */
export interface IncidentTimes {
  readonly firedMs: number
  readonly receivedMs: number
  readonly diagnosedMs?: number
  readonly askedMs?: number
  readonly consentMs?: number
  /** The time of the last diagnosis, if it found the cluster healthy. */
  readonly healthyMs?: number
}

export interface RunSummaryFacts extends Partial<RunBegan> {
  /** The run's key. */
  readonly run: string
  readonly workflow: string
  readonly startedMs: number
  /** When a scheduled run's wait ended. */
  readonly launchedMs?: number
  /** Set if the run only makes a plan, even if it has not finished or has failed. */
  readonly isPlan?: true
  /** The time of the last event, if the end of the run was not recorded. */
  readonly endedMs: number
  /** `open` means that the end of the run has not been recorded. */
  readonly outcome: RunOutcome | 'open'
  readonly message: string
  /** The runbook's sentence on what is now true, or "". */
  readonly summary: string
  readonly outputs?: Json | undefined
  /** Sentences about data that was lost, destroyed or may have changed. */
  readonly lost: readonly string[]
  readonly availability?: Availability | undefined
  /** How well the identity in `by` is verified. */
  readonly assurance: Assurance
  /** Set if a worker has admitted the run, or an administrator has adopted it. */
  readonly admission?: RunAdmitted | undefined
  readonly cancelAsked: boolean
  /** The hex sha256 of the plan that the run executed. */
  readonly plan?: string | undefined
}

export type TryStatus =
  | 'done'
  /** The effect was already in place. */
  | 'found'
  /** The action ended without an error, but left work undone. `message` has the reason. */
  | 'skipped'
  | 'failed'
  | 'unknown'
  | 'refused'
  /** The step did not start, because the run had to ask for approval first. */
  | 'asked'
  | 'cancelled'
  /** No outcome was recorded. */
  | 'unfinished'
  /** The worker died and the step was retried. */
  | 'repeated'

export interface StepReport {
  readonly step: string
  /** The human-readable title, such as `etcd-2: stop etcd on h2`. */
  readonly summary?: string
  readonly action: string
  readonly effect?: string
  readonly undo: boolean
  /** The condition that a gate polled for. */
  readonly gate?: string
  /** The status of the last attempt. */
  readonly status: TryStatus
  readonly tries: readonly Try[]
}

/** The fields that attempts and calls have in common. */
interface Operation {
  /** The sequence number of the operation's first event. */
  readonly seq: number
  readonly host?: string | undefined
  readonly startedMs: number
  readonly endedMs?: number
  /** The duration measured with the monotonic clock. */
  readonly ms?: number
  /** The error message. */
  readonly message?: string
}

/** An attempt of a step: the first attempt, a retry after a failure, or a retry after a worker died. */
export interface Try extends Operation {
  readonly attempt: number
  readonly status: TryStatus
  readonly with?: Json
  readonly output?: Json
  /** The number of polls of a gate. */
  readonly polls?: number
  readonly calls: readonly Call[]
  /** The number of calls beyond the report's limit. */
  readonly callsLeftOut: number
}

/** A command on a host, or an etcd API call. */
export interface Call extends Operation {
  readonly kind: 'command' | 'etcd'
  readonly status: 'done' | 'failed' | 'unknown' | 'unfinished'
  /** For a command: `argv`, `job`, `code`, `signal` and the outputs. */
  readonly argv?: readonly string[]
  readonly job?: boolean
  readonly code?: number
  readonly signal?: string
  readonly stdout?: Output
  readonly stderr?: Output
  /** For an etcd API call: `call` and `request`. */
  readonly call?: string
  readonly request?: Json | undefined
}

export interface Trouble extends InStep {
  readonly summary?: string | undefined
  readonly action: string
  readonly host?: string | undefined
  readonly status: 'failed' | 'unknown' | 'refused' | 'unfinished'
  readonly message: string
  /** A user's decision about the failure. */
  readonly decided?: string
  /** The status of the next attempt. */
  readonly later?: TryStatus | undefined
  /** This failure ended the run. */
  readonly last: boolean
}

export interface DecisionReport {
  /** The number of the question. Absent for a decision that does not answer a question, such as `pause`. */
  readonly ask?: number | undefined
  readonly step?: string | undefined
  readonly summary?: string
  readonly what?: string
  readonly message?: string
  readonly roles?: readonly string[] | undefined
  readonly people?: number | undefined
  /** A description of the values that the question accepted. */
  readonly allows?: string | undefined
  /** The impact that an approval accepts, such as an outage or data loss. */
  readonly harm?: Harm | undefined
  readonly askedMs?: number
  /** The time of the last accepted answer, or of the timeout. */
  readonly settledMs?: number
  readonly answers: readonly AnswerOfPerson[]
  /** The message after a timeout. */
  readonly unanswered?: string
}

export interface AnswerOfPerson {
  readonly atMs: number
  readonly decision: string
  /** The value of an `answer`. */
  readonly value?: string | undefined
  readonly accepted: boolean
  readonly by: string
  /** The client that sent the answer, such as `cli`. */
  readonly door: string
  readonly identity?: string | undefined
  /** The signer, if the answer was signed. */
  readonly signer?: string | undefined
  readonly assurance: Assurance
  /** The user approved alone, using emergency access. */
  readonly emergency?: true | undefined
  /** The requester approved in advance, through one of the run's inputs. */
  readonly inAdvance?: true | undefined
  readonly comment: string
  /** The reason for a refusal. */
  readonly why?: string | undefined
}

/** When something happened, and in which step. */
export interface InStep {
  readonly atMs: number
  readonly step: string
}

export interface GuardReport extends InStep {
  readonly verdict: 'passed' | 'overridden' | 'refused'
  readonly guard?: string
  /** The request that was sent to the guard, or the guard's refusal. */
  readonly said: string
  readonly by?: string
  readonly comment?: string
  readonly reason?: string
}

export interface MarginPoint extends InStep {
  readonly voters: number
  readonly quorum: number
  readonly margin: number
}

export interface ObservedCluster extends InStep {
  readonly clusterId?: string
  readonly members: readonly MemberState[]
}

/** The first and last observations of the cluster. */
export interface ClusterChange {
  readonly before: ObservedCluster
  readonly after: ObservedCluster
  readonly differences: readonly MemberDifference[]
  /**
   * The number of actions that changed members before the first observation. `changesAfter` counts those after the
   * last, including a recheck that found that quorum had returned.
   */
  readonly changesBefore: number
  readonly changesAfter: number
}

export interface Unfinished extends InStep {
  readonly seq: number
  readonly host?: string | undefined
  /** The action, command or etcd call as text. */
  readonly what: string
}

export type Bypassed = { readonly atMs: number } & EventData['record.bypassed']

export interface Repeated extends InStep {
  readonly attempt: number
}
