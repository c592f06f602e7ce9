import { createHash } from 'node:crypto'
import type { Capacity, Choice, ChoiceWord, Message } from '../message/message.ts'

/** The gateway's interface to a chat platform. Platform adapters know nothing about runs. */
export interface Platform {
  readonly name: 'matrix' | 'slack'
  /** The platform's out-of-the-box rate limit for posts, edits and choice changes. */
  readonly rate: Rate
  readonly capacity: Capacity
  /** Returns the IDs of the configured rooms. Throws like `post`. */
  rooms(): Promise<readonly string[]>
  /**
   * Passes events to the handlers until the signal aborts, reconnecting as needed. `since` is the last stored cursor.
   * Without a cursor, only new events are delivered. Throws `Misconfigured` if a retry cannot help, such as when the
   * token is invalid or the bot is not in the room.
   */
  listen(handlers: PlatformHandlers, since: string | undefined, signal: AbortSignal): Promise<void>
  /**
   * Posts a message and returns its ID. Posting again with the same `key` (at most 200 characters) does not create a
   * duplicate. Throws `Unavailable` if a retry may help, and `Misconfigured` otherwise.
   */
  post(posting: Posting): Promise<string>
  /** Replaces a message's text and choices. Throws like `post`. */
  edit(place: ChatPlace, id: string, message: Message): Promise<void>
  /** Returns the requests that set a message's choices, on platforms that store them separately. Throws like `post`. */
  choiceChanges?(place: ChatPlace, id: string, choices: readonly Choice[]): Promise<readonly ChoiceChange[]>
  /**
   * Opens a form for the user who sent an event. Returns false if the platform cannot open one for this event, or it is
   * too late to do so.
   */
  showForm?(event: ChatEvent, form: Form): Promise<boolean>
}

/** Allows `burst` requests at once, then one every `everyMs`. */
export interface Rate {
  readonly burst: number
  readonly everyMs: number
}

/** One request that adds or removes a choice. */
export interface ChoiceChange {
  readonly adds: boolean
  readonly send: () => Promise<void>
}

export interface Posting {
  readonly key: string
  readonly place: ChatPlace
  readonly message: Message
  /** An earlier attempt may have posted the message already. */
  readonly again: boolean
}

/** A room, or a thread in a room. A thread's ID is the ID of its first message. */
export interface ChatPlace {
  readonly room: string
  readonly thread?: string
  /** Names a thread that may not exist yet. The first message posted to the topic starts it. */
  readonly topic?: string
}

export const isSamePlace = (one: ChatPlace, other: ChatPlace): boolean =>
  one.room === other.room && one.thread === other.thread

/** True if `place` is the thread `here`, or anywhere in the room `here`. */
export const isHere = (place: ChatPlace, here: ChatPlace): boolean =>
  here.thread === undefined ? place.room === here.room : isSamePlace(place, here)

/** Returns a short key for a room or thread, however long the platform's IDs are. */
export const placeKey = ({ room, thread = '' }: ChatPlace): string =>
  createHash('sha256').update(`${room} ${thread}`).digest('hex').slice(0, 16)

/** The gateway's handlers for the events of a platform. */
export interface PlatformHandlers {
  /** Called once the platform is ready to deliver events. May be called again after a reconnect. */
  listening(): void
  /**
   * Stores all events up to `cursor`, in order. The platform can acknowledge them once this resolves. The gateway then
   * handles each event once, even if it is redelivered. Does not wait for the events to be handled.
   */
  hear(event: readonly ChatEvent[], cursor?: string): Promise<void>
  /** Checks the values of a form without side effects. Returns an error message for each invalid field. */
  check(draft: string, values: FormValues): Promise<Readonly<Record<string, string>>>
}

interface HeardBase {
  /** The platform's ID for the event. */
  readonly id: string
  readonly place: ChatPlace
  /** The sender's platform-authenticated ID, not their display name: `@ada:example.org`, `T012/U345`. */
  readonly by: { readonly id: string }
  /** According to the platform's clock. */
  readonly atMs: number
}

/** An event from the platform. */
export type ChatEvent =
  /**
   * A message that mentions the bot, is in one of the bot's threads, or is a single word such as "yes" or "approve".
   * Only an `addressed` message (a mention or slash command) can be a command; the mention is stripped. Other messages
   * can supply an input.
   */
  | (HeardBase & {
      readonly kind: 'text'
      readonly text: string
      readonly addressed: boolean
      /** The message mentions the bot, but not at the start. */
      readonly mentioned?: true
      readonly direct?: true
    })
  /** A click on a choice below one of the bot's messages. */
  | (HeardBase & { readonly kind: 'choice'; readonly message: string; readonly word: ChoiceWord })
  /** A submitted form in which `check` found no errors. */
  | (HeardBase & { readonly kind: 'form'; readonly draft: string; readonly values: FormValues })
  /**
   * A refused event, such as one from a guest. It is recorded but not acted on. `why` is a clause that follows
   * "because".
   */
  | (HeardBase & { readonly kind: 'refused'; readonly text: string; readonly why: string })

/** Returns what the user typed or clicked, for use in logs and replies. */
export function eventText(event: ChatEvent): string {
  switch (event.kind) {
    case 'text':
    case 'refused':
      return event.text.slice(0, LONGEST_TEXT)
    case 'choice':
      return `${event.word} (clicked)`
    case 'form':
      return 'a form'
  }
}

const LONGEST_TEXT = 500

/** Marks an event as refused if `why` is given. */
export function refusedFor(why: string | undefined, event: ChatEvent): ChatEvent {
  if (why === undefined) return event
  const { id, place, by, atMs } = event
  return { kind: 'refused', id, place, by, atMs, text: eventText(event), why }
}

/** Refusal reasons common to all platforms. */
export const refusalReasons = {
  edited: 'it is an edit of an earlier message (send a new message instead)',
  guest: 'this account is a guest',
} as const

/** Values by field name. Empty fields are omitted. */
export type FormValues = Readonly<Record<string, string>>

export interface Form {
  /** Returned along with the submitted values. */
  readonly draft: string
  readonly title: string
  readonly fields: readonly Field[]
}

export interface Field {
  readonly name: string
  readonly hint: string
  readonly required: boolean
  readonly value?: string | undefined
  /** The allowed values. If there are none, the field accepts any text. */
  readonly options?: readonly string[]
}

/** The platform is not responding or is rate-limiting requests. A retry may help. */
export class Unavailable extends Error {
  override readonly name = 'Unavailable'
  /** The retry delay requested by the platform. */
  readonly retryAfterMs: number | undefined

  constructor(message: string, options: { readonly retryAfterMs?: number; readonly cause?: unknown } = {}) {
    super(message, { cause: options.cause })
    this.retryAfterMs = options.retryAfterMs
  }
}

/** A configuration error that a retry cannot fix. The message says which setting to change. */
export class Misconfigured extends Error {
  override readonly name = 'Misconfigured'
}
