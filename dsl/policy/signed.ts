import { runOptionsKey } from '../program/run-options.ts'
import { canonicalText } from '../util/canonical.ts'
import { type Json, mapIn } from '../util/json.ts'
import type { DecisionName } from './decision-names.ts'
import type { ParsedCalendar } from './calendar.ts'

/** A signature over the `signedText` of a statement. */
export interface Signature {
  /** The name of the signer in the policy. */
  readonly signer: string
  /** The time of signing. */
  readonly atMs: number
  /** The roles that the signer vouches for. */
  readonly roles?: readonly string[]
  /** Ed25519, base64. */
  readonly value: string
}

/** A signed statement. Each kind has its own format, so a signature is valid for only one purpose. */
export interface SignedStatement {
  readonly format: 'quorate-decision/1' | 'quorate-start/1' | 'quorate-alert/1' | 'quorate-session/1'
}

/** Returns the text that the client signs and the worker verifies: canonical JSON in ASCII. */
export const signedText = (
  statement: SignedStatement,
  { signer, atMs, roles }: Omit<Signature, 'value'>,
): string =>
  canonicalText({ ...statement, signer, atMs, ...(roles && { roles }) }).replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

export interface SignedDecision {
  /** The workflow ID, and the run ID of the first execution. */
  readonly run: { readonly id: string; readonly key: string }
  readonly decision: DecisionName | 'cancel'
  /** The ID of the update. Temporal accepts each ID only once, which prevents replays. */
  readonly update: string
  /** The update argument. Empty fields are not signed. */
  readonly argument: object
}

export function decisionStatement({ run, decision, update, argument }: SignedDecision): SignedStatement {
  const fields = Object.entries(argument).filter(
    ([name, value]) =>
      !['signature', 'owner'].includes(name) && value !== undefined && value !== null && value !== '',
  )
  const signed = { run: { id: run.id, key: run.key }, decision, update, argument: Object.fromEntries(fields) }
  return { format: 'quorate-decision/1', ...signed }
}

/** Identifies the workers that a start request or an alert is intended for. */
export interface Audience {
  readonly namespace: string
  readonly taskQueue: string
}

/** A schedule as signed by its creator. */
export interface SignedSchedule {
  readonly name: string
  readonly by: string
  readonly everyMs?: number | undefined
  readonly cron?: readonly string[] | undefined
  /** The meaning of `cron`. Schedules from 0.3.0 lack it. */
  readonly calendar?: ParsedCalendar | undefined
}

export interface SignedStart {
  /** The workflow ID, or the name of a schedule. */
  readonly id: string
  readonly kind: 'run' | 'plan' | 'fleet'
  /** Empty for a fleet run, which specifies the runbook in its inputs. */
  readonly runbook: string
  readonly inputs: Json
  readonly by: string
  readonly override?: readonly string[] | undefined
  readonly schedule?: SignedSchedule | undefined
  /** The start time, as the requester wrote it. */
  readonly at?: string | undefined
}

export const scheduleRequester = ({ name, by }: SignedSchedule): string => `schedule ${name}, made by ${by}`

/** Starts the Temporal ID of each of Quorate's schedules. */
export const schedulePrefix = 'quorate/'

export const isSchedule = (requester: string): boolean => requester.startsWith('schedule ')

export function startStatement({ namespace, taskQueue }: Audience, start: SignedStart): SignedStatement {
  const { id, kind, runbook, by, override = [], schedule, at } = start
  const { [runOptionsKey]: _options, ...inputs } = mapIn(start.inputs)
  const signed = { id, kind, runbook, inputs, by, override: [...new Set(override)].toSorted(), schedule }
  return {
    format: 'quorate-start/1',
    ...{ namespace, taskQueue },
    ...signed,
    ...(at !== undefined && { at }),
  }
}

/** The requester of the snapshots that a continuous backup takes. */
export const backupRequester = 'continuous backup'

/** The requester of the runs that fence a left-out host. */
export const fenceRequester = 'a worker'

/** The name under which the alert receiver signs. */
export const alertSender = 'alert'

export function alertStatement(
  { namespace, taskQueue }: Audience,
  cluster: string,
  { id, name, firedMs }: { readonly id: string; readonly name: string; readonly firedMs: number },
): SignedStatement {
  return { format: 'quorate-alert/1', ...{ namespace, taskQueue, cluster, id, name, firedMs } }
}

/** The `proof` memo attached to a start request. */
export interface StartProof {
  /** A signature from one of the policy's signers. */
  readonly signature?: Signature | undefined
  /** A signature from the owner of a worker. */
  readonly owner?: Signature | undefined
  /** Set if a worker started the run and recorded that in the audit database. */
  readonly ticket?: true | undefined
  readonly schedule?: SignedSchedule | undefined
}
