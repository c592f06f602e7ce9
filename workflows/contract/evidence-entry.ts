import type { Harm } from '../../dsl/program/harm.ts'
import type { DecisionKind, FailureKind, UpdateName } from './ports.ts'

/** A question, a decision or a similar event of a run, as it is recorded. Times are ISO 8601 in UTC. */
export type EvidenceEntry = Numbered & NewEntry

/** An entry before the journal numbers it. */
export type NewEntry = Question | DecisionEntry | Expired | CancelRequest

interface Numbered {
  /** Counts from 1, without gaps. */
  readonly number: number
  readonly at: string
}

/** The run asked people. */
interface Question {
  readonly kind: 'asked'
  readonly ask: number
  readonly step: string
  readonly summary: string
  /** The subject: an approval, manual work, a value, the override of a guard, an unsigned start, or a failure of this kind. */
  readonly what: 'approval' | 'manual' | 'value' | 'override' | 'request' | FailureKind
  /** The question or the failure. At most 4000 characters. */
  readonly message: string
  /** What people were shown first, if that was shorter. */
  readonly brief?: string
  readonly offers: readonly DecisionKind[]
  /** The terms of an approval, as in `Approval`. */
  readonly by?: readonly string[]
  readonly people?: number
  readonly notRequester?: true
  readonly expires?: string
  /** The values that an `ask` allowed, in sentences. */
  readonly allows?: string
  /** The harm that an approval covers. */
  readonly harm?: Harm
}

/** An approval expired, because too few people answered. */
interface Expired {
  readonly kind: 'expired'
  readonly ask: number
  readonly message: string
}

/** A person sent a decision. */
export interface DecisionEntry {
  readonly kind: 'decision'
  readonly decision: UpdateName | 'cancel'
  readonly outcome: 'accepted' | 'refused'
  /** Why the decision was refused. */
  readonly why?: string
  /** The person, as named by the client. */
  readonly by: string
  /** The identity of the client, from Temporal's history. */
  readonly identity?: string
  /** The name of the signer in the policy. Missing if the decision is not signed. */
  readonly signer?: string
  /** The roles that the signer vouches for. */
  readonly roles?: readonly string[]
  /** The person approved alone, with emergency access. */
  readonly emergency?: true
  /** The requester approved with an input of the run, such as `approved`. `harm` is what that covers. */
  readonly inAdvance?: true
  readonly harm?: Harm
  /** The kind of client, as in `UpdateArgument`. */
  readonly door: string
  readonly comment: string
  /** The value of an `answer`, as people write it. */
  readonly value?: string
  /** The step and the question that waited then. */
  readonly step?: string
  readonly ask?: number
  /** The step, question and program that the update named. */
  readonly named?: { readonly step?: string; readonly ask?: number; readonly hash?: string }
  /** The id of the update in Temporal's history. "" if the chat bot refused it, or an incident passed it on. */
  readonly update: string
}

/** The run was asked to cancel. */
interface CancelRequest {
  readonly kind: 'cancel'
  /** Missing if the request named nobody, as one from the Temporal UI. */
  readonly by?: string
  readonly signer?: string
}
