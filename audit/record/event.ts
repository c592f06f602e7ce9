import type { Alert } from '../../dsl/alerts/alert.ts'
import type { DecisionName } from '../../dsl/policy/decision-names.ts'
import type { RunTarget } from '../../dsl/policy/permit.ts'
import type { Requirement, StandingStart } from '../../dsl/policy/rules.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { Json } from '../../dsl/program/program.ts'

/**
 * The events of the audit record. Names and fields are a contract with everybody who reads a record years later: new
 * ones may be added, existing ones never change. This file holds types and names only.
 */

/** An intent ends in `.begun`. Each way it can end has a name of its own. */
export const eventNames = [
  'run.began',
  'run.requested',
  'run.admitted',
  'run.refused',
  'run.ended',
  'run.cancelAsked',
  'run.planned',
  'run.measured',
  'action.begun',
  'action.found',
  'action.done',
  'action.failed',
  'action.unknown',
  'action.refused',
  'action.cancelled',
  'guard.passed',
  'guard.overridden',
  'command.begun',
  'command.done',
  'command.failed',
  'command.unknown',
  'etcd.begun',
  'etcd.done',
  'etcd.failed',
  'etcd.unknown',
  'person.asked',
  'person.decided',
  'person.refused',
  'person.unanswered',
  'decision.checked',
  'history.copied',
  'record.bypassed',
] as const

export type EventName = (typeof eventNames)[number]

/** An event before the store numbers it. */
export type NewEvent = { readonly [Name in EventName]: EventOf<Name> }[EventName]

/** An event in the store. `seq` counts the events of the run from 1, without gaps. */
export type AuditEvent = NewEvent & { readonly v: 1; readonly seq: number }

interface EventOf<Name extends EventName> {
  /** The run's key (`RunIdentity.key`): it stays the same when the run continues as new. */
  readonly run: string
  /** The run's workflow ID, which people see. */
  readonly workflow: string
  /** Unique in the run, and the same when the event is written again: step, attempt, ordinal and kind. */
  readonly id: string
  /** The writer's wall clock: ISO 8601, UTC, with milliseconds. */
  readonly at: string
  readonly name: Name
  /** `ActionRequest.step`, including the iterations around it. */
  readonly step?: string
  /** The action's title for people: `etcd-2: stop etcd on h2`. */
  readonly summary?: string
  readonly action?: string
  /** Temporal's attempt number. Above 1, the attempt repeats one whose worker died. */
  readonly attempt?: number
  /** The host's name in the inventory. */
  readonly host?: string
  readonly data: EventData[Name]
}

/** The data of each event. `events-page.ts` explains them all. */
export interface EventData {
  readonly 'run.began': RunBegan
  readonly 'run.requested': RunAdmitted
  readonly 'run.admitted': RunAdmitted
  readonly 'run.refused': Pick<RunBegan, 'runbook' | 'inputs' | 'by' | 'reason'>
  readonly 'run.ended': RunEnded
  readonly 'run.cancelAsked': Evidence
  readonly 'run.planned': {
    readonly plan: string
    readonly fingerprint: Json
  }
  readonly 'run.measured': { readonly availability: Json }
  readonly 'action.begun': {
    readonly effect: 'read' | 'change' | 'disrupt' | 'destroy'
    readonly with: Json
    readonly undo: boolean
    readonly gate?: string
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
  }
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
  readonly cluster?: string
  readonly lock?: {
    readonly name?: string
    readonly hosts?: readonly string[]
    readonly clusters?: readonly string[]
  }
  readonly policy?: Json
  readonly recovers?: true
  readonly alerts?: readonly Alert[]
}

export interface RunAdmitted {
  readonly kind: 'run' | 'plan' | 'fleet' | 'incident'
  readonly by: string
  readonly signer?: string | undefined
  readonly roles?: readonly string[] | undefined
  readonly standing?: StandingStart | undefined
  readonly claimedBy?: string | undefined
  readonly rule?: string | undefined
  readonly parent?: string
  readonly adoptedBy?: string
  readonly target: RunTarget
  readonly overrides: readonly string[]
  readonly requirements: readonly Requirement[]
  readonly digest?: string
}

export interface DecisionChecked {
  readonly decision: DecisionName
  readonly by: string
  readonly signer?: string | undefined
  readonly roles?: readonly string[] | undefined
  readonly update: string
  readonly step?: string | undefined
  readonly harm?: Harm | undefined
  readonly overrides?: string | undefined
  readonly starts?: string | undefined
  readonly emergency?: true | undefined
}

export type RunOutcome =
  | 'done'
  | 'failed'
  | 'aborted'
  | 'rolledBack'
  | 'cancelled'
  /** Somebody terminated the run in Temporal. Nothing was rolled back. */
  | 'terminated'
  | 'timedOut'
  /** The run made a plan and changed nothing. */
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
  /** Short output as a whole, otherwise its beginning. Empty when the output was the cluster's data. */
  readonly head: string
  /** The end of long output. */
  readonly tail: string
  /** Digest of the blob with the whole output, when `head` and `tail` leave something out. */
  readonly blob?: string
  /** Bytes dropped from the beginning, when the command printed more than Quorate reads. */
  readonly lost?: number
}
