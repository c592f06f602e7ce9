import { createHash } from 'node:crypto'
import type { Choice, ChoiceWord, Message } from '../message/message.ts'

/** A chat platform as the gateway uses it. The adapter of a platform knows nothing about runs. */
export interface Platform {
  readonly name: 'matrix' | 'slack'
  /** The rate at which the platform accepts posts, edits and changes of choices, as it is installed. */
  readonly rate: Rate
  /** Returns the ids of the rooms in the settings. Throws as `post`. */
  rooms(): Promise<readonly string[]>
  /**
   * Passes events to the handlers until the signal aborts, and reconnects as often as needed.
   * `since` is the last cursor that was stored. Without one, only events from now on count.
   * Throws `Misconfigured` when a retry cannot help: the token is invalid, or the bot is not in the room.
   */
  listen(handlers: PlatformHandlers, since: string | undefined, signal: AbortSignal): Promise<void>
  /**
   * Posts a message and returns its id. Posting again with the same `key` (at most 200 characters) creates no second
   * message. Throws `Unavailable` when a retry may help, and `Misconfigured` when it cannot.
   */
  post(posting: Posting): Promise<string>
  /** Replaces the text and the choices of a message. Throws as `post`. */
  edit(place: ChatPlace, id: string, message: Message): Promise<void>
  /** For a platform on which choices are not part of a message: returns the requests that set them. Throws as `post`. */
  choiceChanges?(place: ChatPlace, id: string, choices: readonly Choice[]): Promise<readonly ChoiceChange[]>
  /**
   * Opens a form for the person who sent an event. Returns false when the platform cannot open one for this event,
   * or can no longer.
   */
  showForm?(event: ChatEvent, form: Form): Promise<boolean>
}

/** `burst` requests at once, and then one every `everyMs`. */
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

/** A room, or a thread in it. A thread has the id of its first message. */
export interface ChatPlace {
  readonly room: string
  readonly thread?: string
  /** Names a thread that may not exist yet. The first message that is posted here begins it. */
  readonly topic?: string
}

export const isSamePlace = (one: ChatPlace, other: ChatPlace): boolean =>
  one.room === other.room && one.thread === other.thread

/** True if `place` is the thread `here`, or anywhere in the room `here`. */
export const isHere = (place: ChatPlace, here: ChatPlace): boolean =>
  here.thread === undefined ? place.room === here.room : isSamePlace(place, here)

/** A short key for a place, however long the platform's ids are. */
export const placeKey = ({ room, thread = '' }: ChatPlace): string =>
  createHash('sha256').update(`${room} ${thread}`).digest('hex').slice(0, 16)

/** The gateway's handlers for the events of a platform. */
export interface PlatformHandlers {
  /** Called when events arrive from now on. After a reconnection it may be called again. */
  listening(): void
  /**
   * Stores all events up to `cursor`, in order. The platform may acknowledge them once this resolves. The gateway
   * then handles each event once, also when it is delivered again. This does not wait for the handling.
   */
  hear(event: readonly ChatEvent[], cursor?: string): Promise<void>
  /** Checks the values of a form without side effects. Returns an error message for each invalid field. */
  check(draft: string, values: FormValues): Promise<Readonly<Record<string, string>>>
}

interface HeardBase {
  /** The platform's id of the event. */
  readonly id: string
  readonly place: ChatPlace
  /** The account by the id that the platform vouches for, not by its display name: `@ada:example.org`, `T012/U345`. */
  readonly by: { readonly id: string }
  /** By the platform's clock. */
  readonly atMs: number
}

/** An event from the platform. */
export type ChatEvent =
  /**
   * A text that mentions the bot, any text in a thread that belongs to the bot, or an answer word. Only an `addressed`
   * text, with a mention or a slash command, can be a command; the mention is removed. Any other can give an input.
   */
  | (HeardBase & {
      readonly kind: 'text'
      readonly text: string
      readonly addressed: boolean
      /** It names the bot, but not at its beginning. */
      readonly mentioned?: true
      /** It is a direct message. */
      readonly direct?: true
    })
  /** A click on a choice below one of the bot's messages. */
  | (HeardBase & { readonly kind: 'choice'; readonly message: string; readonly word: ChoiceWord })
  /** A submitted form in which `check` found no errors. */
  | (HeardBase & { readonly kind: 'form'; readonly draft: string; readonly values: FormValues })
  /** An event that is only recorded, for example from a guest. `why` is a clause that follows "because". */
  | (HeardBase & { readonly kind: 'refused'; readonly text: string; readonly why: string })

/** The text or the choice of the person, for records and answers. */
export function eventText(event: ChatEvent): string {
  switch (event.kind) {
    case 'text':
    case 'refused':
      return event.text.slice(0, LONGEST_TEXT)
    case 'choice':
      return `${event.word} (by a click)`
    case 'form':
      return 'a form'
  }
}

const LONGEST_TEXT = 500

/** Turns an event into a refused one if there is a reason to refuse it. */
export function refusedFor(why: string | undefined, event: ChatEvent): ChatEvent {
  if (why === undefined) return event
  const { id, place, by, atMs } = event
  return { kind: 'refused', id, place, by, atMs, text: eventText(event), why }
}

/** Reasons to refuse an event that every platform has. */
export const refusalReasons = {
  edited: 'this is an edit of an earlier message: send a new one',
  guest: 'this account is a guest',
} as const

/** Values by field. Empty fields are missing. */
export type FormValues = Readonly<Record<string, string>>

export interface Form {
  /** Comes back with the submitted values. */
  readonly draft: string
  readonly title: string
  readonly fields: readonly Field[]
}

export interface Field {
  readonly name: string
  readonly hint: string
  readonly required: boolean
  readonly value?: string | undefined
  /** The only values that the field accepts. Without any it accepts every text. */
  readonly options?: readonly string[]
}

/** The platform does not answer, or limits the rate of requests. A retry may help. */
export class Unavailable extends Error {
  override readonly name = 'Unavailable'
  /** The delay that the platform asked for. */
  readonly retryAfterMs: number | undefined

  constructor(message: string, options: { readonly retryAfterMs?: number; readonly cause?: unknown } = {}) {
    super(message, { cause: options.cause })
    this.retryAfterMs = options.retryAfterMs
  }
}

/** A setting has to be changed first. The message says which. */
export class Misconfigured extends Error {
  override readonly name = 'Misconfigured'
}
