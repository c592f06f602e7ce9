import type { RunIdentity } from './ports.ts'

/**
 * The reason for a notice. `step`: a `notify` step. `answered`: the wait is over. `failed`: every end but `done`.
 */
export type NoticeEvent = 'step' | 'waiting' | 'reminder' | 'answered' | 'failed' | 'done'

/** Input of the activity `quorate.notify`, which returns a `NoticeResult`. */
export interface NotifyRequest {
  readonly run: RunIdentity
  /** The step that sends the notice, waits or has failed. "" if there is none. */
  readonly step: string
  readonly text: string
  /** Names of channels. By default all channels that want the event. */
  readonly to?: readonly string[]
  /** Missing for `step`. */
  readonly event?: Exclude<NoticeEvent, 'step'>
  /** Tells this notice from the others of the run. By default the step. */
  readonly name?: string
  /** A problem that outlasts a run, and has one alert. */
  readonly problem?: { readonly key: string; readonly isOver: boolean }
}

/** How a run tells people about itself. */
export interface Announcing {
  /** The events that a channel wanted when the run began. */
  readonly events: readonly NoticeEvent[]
  /** The time until the first reminder. */
  readonly remindAfterMs: number
}

/** The argument of the signal `refused`: a decision that the chat bot did not pass on. */
export interface RefusedInChat {
  readonly decision: string
  readonly by: string
  /** The account in the chat: `matrix:@ada:example.org`. */
  readonly identity: string
  readonly door: string
  readonly why: string
}
