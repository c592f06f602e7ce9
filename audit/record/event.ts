import type { Alert } from '../../dsl/alerts/alert.ts'
import type { DecisionName } from '../../dsl/policy/decision-names.ts'
import type { RunTarget } from '../../dsl/policy/permit.ts'
import type { Requirement, StandingStart } from '../../dsl/policy/rules.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { StartTime } from '../../dsl/program/start-time.ts'
import type { Json } from '../../dsl/program/program.ts'

/**
 * The events in the audit log. Their names and fields are a contract with anyone who reads the log years later: new
 * ones can be added, but existing ones never change. This file contains only types.
 */

/**
 * Names that end in `.begun` are intents, which record that an operation is starting. Each outcome has its own name.
 */
export type EventName = keyof EventData

/** An event before the store assigns its sequence number. */
export type NewEvent = { readonly [Name in EventName]: EventOf<Name> }[EventName]

/** An event in the store. `seq` numbers the run's events from 1, without gaps. */
export type AuditEvent = NewEvent & { readonly v: 1; readonly seq: number }

interface EventOf<Name extends EventName> {
  /** The run's key (`RunIdentity.key`), which stays the same when the run continues as new. */
  readonly run: string
  /** The run's workflow ID, which is shown to users. */
  readonly workflow: string
  /** Unique within the run, and unchanged if the write is retried. Built from the step, attempt, ordinal and kind. */
  readonly id: string
  /** The writer's wall clock: ISO 8601, UTC, with milliseconds. */
  readonly at: string
  readonly name: Name
  /** `ActionRequest.step`, including its enclosing loop iterations. */
  readonly step?: string
  /** The action's human-readable title, such as `etcd-2: stop etcd on h2`. */
  readonly summary?: string
  readonly action?: string
  /** Temporal's attempt number. A value above 1 means that the previous attempt's worker died. */
  readonly attempt?: number
  /** The host's name in the inventory. */
  readonly host?: string
  readonly data: EventData[Name]
}

/** The data for each event, documented in `events-page.ts`. */
export interface EventData {
  readonly 'run.began': RunBegan
  readonly 'run.requested': RunAdmitted
  readonly 'run.admitted': RunAdmitted
  readonly 'run.reloaded': RunReloaded
  readonly 'run.rechecked': Pick<RunReloaded, 'ask' | 'admission'> & { readonly changes: readonly string[] }
  readonly 'run.refused': Pick<RunBegan, 'runbook' | 'inputs' | 'by' | 'signer' | 'reason'>
  readonly 'run.ended': RunEnded
  readonly 'run.cancelAsked': Evidence
  readonly 'run.planned': {
    readonly plan: string
    readonly fingerprint: Json
  }
  readonly 'recovery.decided': { readonly decision: Json }
  readonly 'run.measured': { readonly availability: Json }
  readonly 'action.begun': {
    readonly effect: 'read' | 'change' | 'disrupt' | 'destroy'
    readonly with: Json
    readonly undo: boolean
    readonly gate?: string
    readonly script?: string
  }
  readonly 'action.found': { readonly output: Json } & Timed
  readonly 'action.done': { readonly output: Json } & Timed & Polled
  readonly 'action.failed': Failed & Timed & Polled
  readonly 'action.unknown': Failed & Timed & Polled
  readonly 'action.refused': Failed & Timed & Polled & { readonly code?: string; readonly guard?: string }
  readonly 'action.cancelled': Failed & Timed & Polled
  readonly 'guard.passed': { readonly asked: Json }
  readonly 'guard.overridden': {
    readonly guard: string
    readonly refusal: string
    readonly by: string
    readonly comment: string
    readonly reason: string
  }
  readonly 'command.begun': CommandBegun
  readonly 'command.done': CommandEnded
  readonly 'command.failed': CommandEnded
  readonly 'command.unknown': CommandEnded
  readonly 'output.printed': {
    readonly execution: string
    readonly stream: 'stdout' | 'stderr'
    readonly from: number
    readonly lines: readonly string[]
    readonly sizes: readonly number[]
  }
  readonly 'etcd.begun': { readonly call: string; readonly request: Json }
  readonly 'etcd.done': { readonly call: string } & Timed
  readonly 'etcd.failed': { readonly call: string } & Failed & Timed
  readonly 'etcd.unknown': { readonly call: string } & Failed & Timed
  readonly 'person.asked': Evidence
  readonly 'person.decided': Evidence
  readonly 'person.refused': Evidence
  readonly 'person.unanswered': Evidence
  readonly 'decision.checked': DecisionChecked
  readonly 'history.copied': {
    readonly status: string
    readonly executions: readonly {
      readonly runId: string
      readonly events: number
      readonly blob: string
    }[]
    readonly compared?: true
  }
  readonly 'record.incomplete': { readonly missing: number }
  readonly 'record.interrupted': { readonly failure: string }
  readonly 'record.bypassed': {
    readonly reason: string
    readonly failure: string
    readonly held: number
  }
}

export interface RunBegan {
  readonly runbook: string
  readonly title: string
  readonly hash: string
  readonly program: string
  readonly inputs: Json
  readonly inventory?: Json
  readonly by: string
  readonly signer?: string
  readonly reason?: string
  /** Set if the client is an AI assistant. */
  readonly via?: 'assistant'
  readonly cluster?: string
  readonly lock?: {
    readonly name?: string
    readonly hosts?: readonly string[]
    readonly clusters?: readonly string[]
  }
  readonly policy?: Json
  readonly recovers?: true
  readonly alerts?: readonly Alert[]
  readonly scheduled?: StartTime
}

export interface RunAdmitted {
  readonly kind: 'run' | 'plan' | 'fleet' | 'incident'
  readonly by: string
  readonly signer?: string | undefined
  readonly roles?: readonly string[] | undefined
  readonly standing?: StandingStart | undefined
  readonly creator?: string | undefined
  readonly claimedBy?: string | undefined
  readonly rule?: string | undefined
  readonly parent?: string
  readonly adoptedBy?: string
  readonly unsigned?: 'routine' | 'lab' | undefined
  readonly target: RunTarget
  readonly overrides: readonly string[]
  readonly requirements: readonly Requirement[]
  readonly digest?: string
}

export interface RunReloaded extends Pick<RunBegan, 'by' | 'hash' | 'program' | 'inputs' | 'inventory'> {
  readonly signer?: string | undefined
  readonly ask: number
  /** Set if a scheduled run found the edit at its time. `by` is then only its requester. */
  readonly isFound?: true
  readonly difference: readonly string[]
  readonly admission?: Pick<RunAdmitted, 'target' | 'requirements' | 'digest'>
}

export interface DecisionChecked {
  readonly decision: DecisionName
  readonly by: string
  readonly signer?: string | undefined
  readonly signerKey?: string | undefined
  readonly roles?: readonly string[] | undefined
  readonly update: string
  readonly step?: string | undefined
  readonly harm?: Harm | undefined
  readonly overrides?: string | undefined
  readonly starts?: string | undefined
  readonly reloads?: string | undefined
  readonly emergency?: true | undefined
}

export type RunOutcome =
  | 'done'
  | 'failed'
  | 'aborted'
  | 'rolledBack'
  | 'cancelled'
  /** The run was terminated in Temporal. Nothing was rolled back. */
  | 'terminated'
  | 'timedOut'
  /** The run created a plan and changed nothing. */
  | 'planned'

export interface RunEnded {
  readonly outcome: RunOutcome
  readonly message: string
  readonly outputs: Json
  readonly startedMs: number
  readonly endedMs: number
  readonly availability?: Json
  readonly code?: string
}

interface Timed {
  readonly ms: number
}

interface Failed {
  readonly message: string
}

interface Polled {
  readonly polls?: number
  readonly writableAt?: string
}

interface Evidence {
  readonly entry: Json
}

interface CommandBegun {
  readonly kind: 'exec' | 'job'
  readonly argv: readonly string[]
  readonly key?: string
}

interface CommandEnded extends CommandBegun, Timed {
  readonly code?: number
  readonly signal?: string
  readonly stdout: Output
  readonly stderr: Output
  readonly error?: string
}

/** The output of a command. It is redacted before it is counted, hashed and stored. */
export interface Output {
  readonly bytes: number
  readonly sha256: string
  /** The start of the output, or the entire output if it is short. Empty if the output was cluster data. */
  readonly head: string
  /** The end of long output. */
  readonly tail: string
  /** The digest of the blob with the full output, if `head` and `tail` do not cover all of it. */
  readonly blob?: string
  /** The number of bytes dropped from the start of the output because it exceeded the size that Quorate reads. */
  readonly lost?: number
}
