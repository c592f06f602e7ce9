import type { Json } from '../../dsl/program/program.ts'
import type { PlanPin } from '../../workflows/contract/run-api.ts'
import type { Message } from '../message/message.ts'
import type { ChatPlace } from './platform.ts'
import type { Line } from '../../views/run/lines.ts'

/**
 * The state that a gateway persists between events, by kind and key. The kinds and fields are part of the storage
 * format.
 */
export interface Collections {
  /** Requests with missing inputs, keyed by the ID of the event that started them. */
  readonly draft: Draft
  /** Plans awaiting confirmation, by the key of the message that shows them. */
  readonly offer: PlanOffer
  /** Questions asked by runs, by the key of the message that shows them. */
  readonly asking: PostedQuestion
  /** Questions that are closed, by the same key, so that a late answer can be told the first. */
  readonly asked: PostedQuestion
  /** Runs that are shown in a thread, by run and thread. */
  readonly followed: FollowedRun
  /** The finish times of runs whose results have been posted, keyed by run. */
  readonly shown: number
  /** The last run that finished in a thread, by `placeKey`. */
  readonly finished: string
  /** The time of the gateway's latest start, under the key "". */
  readonly started: number
  /** The thread ID of each topic, by room and topic. */
  readonly topic: string
  /** Answered questions that are the root message of a topic thread, by message ID. */
  readonly root: readonly Line[]
}

/** A request to run or plan a runbook. */
export interface RunRequest {
  readonly kind: 'run' | 'plan'
  readonly runbook: string
  readonly inputs: Readonly<Record<string, string>>
  readonly reason?: string
  /** The start time, as typed. */
  readonly at?: string
  /** The operator, and the account that they used. */
  readonly by: string
  readonly account: string
  readonly place: ChatPlace
}

export interface Draft extends RunRequest {
  /** The input that the bot last asked for. Empty if it showed a form. */
  readonly asked: string
}

export interface PlanOffer {
  readonly wish: RunRequest
  /** The message that shows the plan. */
  readonly shown: Message
  readonly given: Readonly<Record<string, Json>>
  readonly hash: string
  readonly plan: PlanPin
  /** The waiting run under whose lock the plan would run. */
  readonly under?: string
  /** The ID of the event that confirmed or declined the plan. */
  readonly answered?: string
}

/** A question that a run asked in a room. An answer is only valid for this question and this version of the runbook. */
export interface PostedQuestion {
  readonly run: string
  readonly step: string
  readonly ask: number
  readonly hash: string
  readonly place: ChatPlace
  /** When the question was shown. An old question cannot be answered. */
  readonly shownMs: number
  /** The message title, which remains after the question is answered. */
  readonly title: string
  /** The question text, which also remains. Absent in older stores. */
  readonly asked?: readonly Line[]
}

export interface FollowedRun {
  readonly run: string
  /** The thread that shows the run. */
  readonly place: ChatPlace
  /** The ID of the run's status message. Incidents have none. */
  readonly status?: string
  /** The account that is mentioned when the run fails. */
  readonly account?: string
  /** Set for read-only runs. Their result replaces the status message instead of being posted separately. */
  readonly looks?: true | undefined
}
