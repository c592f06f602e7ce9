import type { Harm } from '../../dsl/program/harm.ts'
import type { Json } from '../../dsl/util/json.ts'
import type { Approval, DecisionKind, FailureKind, UpdateName } from './ports.ts'

/**
 * A run's question, decision or similar event, as recorded in the audit log. Entries are numbered from 1, and
 * times are ISO 8601 in UTC.
 */
export type EvidenceEntry = { readonly number: number; readonly at: string } & NewEntry

/** An entry before the journal numbers it. */
export type NewEntry = Question | DecisionEntry | Expired | CancelRequest

/** The run asked for a decision. */
interface Question extends Pick<Approval, 'brief' | 'by' | 'people' | 'notRequester' | 'harm'> {
  readonly kind: 'asked'
  readonly ask: number
  readonly step: string
  readonly summary: string
  /**
   * What is being asked about: an approval, manual work, a value, a guard override, an unsigned start, a corrected
   * runbook, or a failure.
   */
  readonly what: 'approval' | 'manual' | 'value' | 'override' | 'request' | 'reload' | FailureKind
  /** The question or failure message. At most 4000 characters. */
  readonly message: string
  readonly offers: readonly DecisionKind[]
  readonly expires?: string
  /** A description of the values that an `ask` allowed. */
  readonly allows?: string
}

/** An approval request expired because too few approvers responded. */
interface Expired {
  readonly kind: 'expired'
  readonly ask: number
  readonly message: string
}

/** A user sent a decision. */
export interface DecisionEntry {
  readonly kind: 'decision'
  /** `remedy`: the user has started the runbook in `value` under this run's lock. */
  readonly decision: UpdateName | 'cancel' | 'remedy'
  readonly outcome: 'accepted' | 'refused'
  /** Why the decision was refused. */
  readonly why?: string
  /** Set if the worker's owner can confirm the refused decision, with the fields that this needs. */
  readonly held?: { readonly typed?: string; readonly value?: Json; readonly reload?: true }
  /** The user, as reported by the client. */
  readonly by: string
  /** The identity of the client, from Temporal's history. */
  readonly identity?: string
  /** The name of the signer in the policy, or `owner`. Missing if the decision is not signed. */
  readonly signer?: string
  /** The roles that the signer vouches for. */
  readonly roles?: readonly string[]
  /** The user approved alone, using emergency access. */
  readonly emergency?: true
  /** Set if the requester approved through a run input such as `approved`. `harm` is the approved impact. */
  readonly inAdvance?: true
  readonly harm?: Harm
  /** The kind of client, as in `UpdateArgument`. */
  readonly door: string
  readonly comment: string
  /** The value of an `answer`, in human-readable form. */
  readonly value?: string
  /** The step and question that were pending at the time. */
  readonly step?: string
  readonly ask?: number
  /** The step, question and program that the update specified. */
  readonly named?: { readonly step?: string; readonly ask?: number; readonly hash?: string }
  /**
   * The update's ID in Temporal's history. Empty if the decision was refused by the chat bot or forwarded by an
   * incident.
   */
  readonly update: string
}

/** Cancellation of the run was requested. */
interface CancelRequest {
  readonly kind: 'cancel'
  /** Missing if the request did not identify a user, as with requests from the Temporal UI. */
  readonly by?: string
  readonly signer?: string
}
