import type { Notice, RunIdentity } from './ports.ts'
import type { DownMember } from '../../dsl/inventory/down-members.ts'

/**
 * The reason for a notification. `step`: a `notify` step. `answered`: the run is no longer waiting. `failed`: any
 * outcome other than `done`.
 */
export type NoticeEvent = 'step' | 'waiting' | 'reminder' | 'answered' | 'failed' | 'done'

/**
 * Input of the `quorate.notify` activity, which returns a `NoticeResult`. `step` is the step that is sending the
 * notification, is waiting or has failed, or empty if there is none. `to` defaults to the event's subscribers.
 */
export interface NotifyRequest extends Omit<Notice, 'summary'> {
  readonly run: RunIdentity
  /** Missing for `step`. */
  readonly event?: Exclude<NoticeEvent, 'step'>
  /** Distinguishes this notification from others in the same run. Defaults to the step. */
  readonly name?: string
  /** The members that the run has left out of service. The notification starts with them. */
  readonly down?: readonly DownMember[]
  /** A problem that spans several runs and has a single alert. */
  readonly problem?: { readonly key: string; readonly isOver: boolean }
}

/** Settings for a run's automatic notifications. */
export interface Announcing {
  /** The events that any channel was subscribed to when the run started. */
  readonly events: readonly NoticeEvent[]
  /** The time until the first reminder. */
  readonly remindAfterMs: number
}

/** Argument of the `refused` signal: a decision that the chat bot did not forward. */
export interface RefusedInChat {
  readonly decision: string
  readonly by: string
  /** The chat account, such as `matrix:@ada:example.org`. */
  readonly identity: string
  readonly door: string
  readonly why: string
}
