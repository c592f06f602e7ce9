import type { Json } from '../../dsl/program/program.ts'
import type { PlanPin } from '../../workflows/contract/run-api.ts'
import type { Message } from '../message/message.ts'
import type { ChatPlace } from './platform.ts'
import type { Line } from '../../views/run/lines.ts'

/** The data that a gateway stores between two events, by kind and key. Kinds and fields are part of the store's format. */
export interface Collections {
  /** Requests with missing inputs, by the id of the event that began them. */
  readonly draft: Draft
  /** Plans that wait for a yes or no, by the key of the message that shows them. */
  readonly offer: PlanOffer
  /** Questions of runs, by the key of the message that shows them. */
  readonly asking: PostedQuestion
  /** Runs that are shown in a thread, by run and thread. */
  readonly followed: FollowedRun
  /** The times at which runs ended whose end was shown, by run. */
  readonly shown: number
  /** The ids of the threads of topics, by room and topic. */
  readonly topic: string
  /** The answered questions that are the first messages of such threads, by the id of the message. */
  readonly root: readonly Line[]
}

/** A request to run or plan a runbook. */
export interface RunRequest {
  readonly kind: 'run' | 'plan'
  readonly runbook: string
  readonly inputs: Readonly<Record<string, string>>
  readonly reason?: string
  /** The operator, and the account that they used. */
  readonly by: string
  readonly account: string
  readonly place: ChatPlace
}

export interface Draft extends RunRequest {
  /** The input that the bot asked for last. Empty when it showed a form. */
  readonly asked: string
}

export interface PlanOffer {
  readonly wish: RunRequest
  /** The message that shows the plan. */
  readonly shown: Message
  readonly given: Readonly<Record<string, Json>>
  readonly hash: string
  readonly plan: PlanPin
  /** The id of the event that answered it. */
  readonly answered?: string
}

/** A question that a run asked in a room. An answer counts only for this question of this program. */
export interface PostedQuestion {
  readonly run: string
  readonly step: string
  readonly ask: number
  readonly hash: string
  readonly place: ChatPlace
  /** When the question was shown. An old question cannot be answered. */
  readonly shownMs: number
  /** The title of the message, which stays when the question is answered. */
  readonly title: string
  /** What was asked, which stays too. Missing in older stores. */
  readonly asked?: readonly Line[]
}

export interface FollowedRun {
  readonly run: string
  /** The thread that shows the run. */
  readonly place: ChatPlace
  /** The id of the message that shows the run's status. An incident has none. */
  readonly status?: string
  /** The account that is mentioned when the run fails. */
  readonly account?: string
  /** The run only reads: its result replaces the status message, in place of a new message. */
  readonly looks?: true | undefined
}
