import type { Harm } from '../../dsl/program/harm.ts'
import type { Assurance } from '../../dsl/policy/person.ts'
import type { Availability } from '../../views/availability.ts'
import type { MemberDifference } from '../../dsl/inventory/cluster-model.ts'
import type { Recovery } from '../../views/recovery.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { EventData, Output, RunAdmitted, RunBegan, RunOutcome } from '../record/event.ts'
import type { Verification } from '../record/store.ts'

/**
 * A report as plain JSON, built only from a run's events. Times are milliseconds since 1970 by the clock of the event's writer.
 * Durations are milliseconds.
 */
export interface Report {
  readonly v: 1
  readonly answer: RunSummaryFacts
  /** Set if the run found the quorum lost. */
  readonly recovery?: Recovery | undefined
  /** Set for an incident. */
  readonly incident?: IncidentTimes | undefined
  /** Failed attempts in their order, but the failure that ended the run comes first. */
  readonly troubles: readonly Trouble[]
  /** The steps in the order they started. */
  readonly steps: readonly StepReport[]
  /** The number of steps beyond the report's limit. */
  readonly stepsLeftOut: number
  readonly decisions: readonly DecisionReport[]
  readonly guards: readonly GuardReport[]
  readonly margin: readonly MarginPoint[]
  readonly cluster?: ClusterChange | undefined
  /** Intents without an outcome on record. */
  readonly unfinished: readonly Unfinished[]
  /** Periods in which effects were allowed although the record could not be written. */
  readonly bypassed: readonly Bypassed[]
  /** Attempts that repeated one whose worker died. */
  readonly repeated: readonly Repeated[]
  /** Temporal's own history, if it was copied into the record. */
  readonly history?: EventData['history.copied'] | undefined
  readonly counts: { readonly events: number; readonly commands: number; readonly etcdCalls: number }
  readonly verification?: Verification | undefined
}

/** The first time of each kind. `firedMs` is by the clock of the alert's sender. */
export interface IncidentTimes {
  readonly firedMs: number
  readonly receivedMs: number
  readonly diagnosedMs?: number
  readonly askedMs?: number
  readonly consentMs?: number
  /** The time of the last diagnosis, if that found the cluster healthy. */
  readonly healthyMs?: number
}

export interface RunSummaryFacts extends Partial<RunBegan> {
  /** The run's key. */
  readonly run: string
  readonly workflow: string
  readonly startedMs: number
  /** The time of the last event, if no end is on record. */
  readonly endedMs: number
  /** `open` means that no end is on record. */
  readonly outcome: RunOutcome | 'open'
  readonly message: string
  readonly outputs?: Json | undefined
  /** Sentences about data that was lost, destroyed or may have changed. */
  readonly lost: readonly string[]
  readonly availability?: Availability | undefined
  /** How far `by` is proven. */
  readonly assurance: Assurance
  /** Set if a worker has admitted the run, or an administrator has adopted it. */
  readonly admission?: RunAdmitted | undefined
  readonly cancelAsked: boolean
  /** sha256 of the plan that the run followed, hex. */
  readonly plan?: string | undefined
}

export type TryStatus =
  | 'done'
  /** The effect was already in place. */
  | 'found'
  | 'failed'
  | 'unknown'
  | 'refused'
  | 'cancelled'
  /** No outcome is on record. */
  | 'unfinished'
  /** The worker died, and the next attempt repeated it. */
  | 'repeated'

export interface StepReport {
  readonly step: string
  /** The title for people: `etcd-2: stop etcd on h2`. */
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

/** An attempt of a step: the first one, a retry, or a repetition after a worker died. */
export interface Try {
  /** The number of its first event. */
  readonly seq: number
  readonly attempt: number
  readonly host?: string | undefined
  readonly startedMs: number
  readonly endedMs?: number
  /** The duration by the monotonic clock. */
  readonly ms?: number
  readonly status: TryStatus
  readonly message?: string
  readonly with?: Json
  readonly output?: Json
  /** The number of polls of a gate. */
  readonly polls?: number
  readonly calls: readonly Call[]
  /** The number of calls beyond the report's limit. */
  readonly callsLeftOut: number
}

/** A command on a host, or a call of etcd's API. */
export interface Call {
  readonly seq: number
  readonly kind: 'command' | 'etcd'
  readonly host?: string | undefined
  readonly startedMs: number
  readonly endedMs?: number
  readonly ms?: number
  readonly status: 'done' | 'failed' | 'unknown' | 'unfinished'
  /** For a command: `argv`, `job`, `code`, `signal` and the outputs. */
  readonly argv?: readonly string[]
  readonly job?: boolean
  readonly code?: number
  readonly signal?: string
  readonly stdout?: Output
  readonly stderr?: Output
  /** For a call of etcd's API: `call` and `request`. */
  readonly call?: string
  readonly request?: Json | undefined
  /** The error message. */
  readonly message?: string
}

export interface Trouble {
  readonly step: string
  readonly summary?: string | undefined
  readonly action: string
  readonly host?: string | undefined
  readonly atMs: number
  readonly status: 'failed' | 'unknown' | 'refused' | 'unfinished'
  readonly message: string
  /** A person's decision about the failure. */
  readonly decided?: string
  /** The status of the next attempt. */
  readonly later?: TryStatus | undefined
  /** This failure ended the run. */
  readonly last: boolean
}

export interface DecisionReport {
  /** The number of the question. Missing for a decision without one, such as `pause`. */
  readonly ask?: number | undefined
  readonly step?: string | undefined
  readonly summary?: string
  readonly what?: string
  readonly message?: string
  readonly roles?: readonly string[] | undefined
  readonly people?: number | undefined
  /** The values that the question allowed, in sentences. */
  readonly allows?: string | undefined
  /** The harm that an approval covers. */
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
  /** The person approved alone, with emergency access. */
  readonly emergency?: true | undefined
  /** The requester approved with an input of the run. */
  readonly inAdvance?: true | undefined
  readonly comment: string
  /** The reason for a refusal. */
  readonly why?: string | undefined
}

export interface GuardReport {
  readonly atMs: number
  readonly step: string
  readonly verdict: 'passed' | 'overridden' | 'refused'
  readonly guard?: string
  /** The request to the guard, or its refusal. */
  readonly said: string
  readonly by?: string
  readonly comment?: string
  readonly reason?: string
}

export interface MarginPoint {
  readonly atMs: number
  readonly step: string
  readonly voters: number
  readonly quorum: number
  readonly margin: number
}

export interface MemberState {
  readonly name: string
  readonly host: string
  readonly version: string
  readonly learner: boolean
  readonly leads: boolean
  /** It is known to answer clients. */
  readonly serves: boolean
  /** It did not answer, so nobody knows whether it serves. */
  readonly unknown?: boolean
  readonly healthy: boolean
  readonly why: string
}

export interface ObservedCluster {
  readonly atMs: number
  readonly step: string
  readonly clusterId?: string
  readonly members: readonly MemberState[]
}

/** The first and the last look at the cluster. */
export interface ClusterChange {
  readonly before: ObservedCluster
  readonly after: ObservedCluster
  readonly differences: readonly MemberDifference[]
  /** The numbers of changes to the members before the first look, and after the last. */
  readonly changesBefore: number
  readonly changesAfter: number
}

export interface Unfinished {
  readonly seq: number
  readonly atMs: number
  readonly step: string
  readonly host?: string | undefined
  /** The action, command or etcd call as text. */
  readonly what: string
}

export type Bypassed = { readonly atMs: number } & EventData['record.bypassed']

export interface Repeated {
  readonly atMs: number
  readonly step: string
  readonly attempt: number
}
