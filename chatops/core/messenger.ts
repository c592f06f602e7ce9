import { isDeepStrictEqual } from 'node:util'
import { messageOf } from '../../dsl/util/text.ts'
import type { Message } from '../message/message.ts'
import type { Metrics } from './metrics.ts'
import { moreUrgent, Pacer, type Ticket, type Urgency } from './pacer.ts'
import { type ChatPlace, type Platform, type Rate, Unavailable } from './platform.ts'
import { retryWhileUnavailable } from './retry.ts'
import type { PlatformStore } from './store.ts'

export interface MessengerOptions {
  readonly platform: Platform
  readonly platformStore: PlatformStore
  readonly metrics: Metrics
  readonly log: (line: string) => void
  readonly signal: AbortSignal
  /** The minimum interval between edits of a status message. */
  readonly changeEveryMs: number
  /** Overrides the platform's rate limit. */
  readonly rate?: Rate | undefined
}

const TOPIC_KEPT_MS = 30 * 24 * 60 * 60_000

/**
 * Posts and edits messages within the platform's rate limit. Each request is retried independently while the platform
 * is unavailable. Rejects when the signal aborts.
 */
export class Messenger {
  readonly #options: MessengerOptions
  readonly #pacer: Pacer
  readonly #posting = new Map<string, Promise<string>>()
  /** In-flight posts that start a topic's thread. */
  readonly #beginning = new Map<string, Promise<string>>()
  readonly #edits = new Map<string, Edits>()
  readonly #choices = new Map<string, Choices>()

  constructor(options: MessengerOptions) {
    this.#options = options
    this.#pacer = new Pacer(options.rate ?? options.platform.rate, options.signal)
  }

  /** Posts at most one message per key, even across restarts, and returns its ID. */
  post(key: string, place: ChatPlace, message: Message, urgency: Urgency = 'answer'): Promise<string> {
    const pending =
      this.#posting.get(key) ??
      this.#postIn(place, (at) => this.#postOnce(key, at, message, urgency)).finally(() =>
        this.#posting.delete(key),
      )
    this.#posting.set(key, pending)
    return pending
  }

  /** Resolves a topic to its thread, if the thread has been started. */
  locate(place: ChatPlace): ChatPlace {
    const { room, topic } = place
    const thread = topic && this.#options.platformStore.kept('topic').get(`${room} ${topic}`)
    return thread ? { room, thread } : place
  }

  /**
   * Edits a message. If several edits are queued, only the last is sent. Resolves once this edit or a later one is
   * sent. Repeating the content of the last edit costs no request.
   */
  edit(place: ChatPlace, id: string, message: Message, urgency: Urgency = 'answer'): Promise<void> {
    const edits = this.#edits.get(id) ?? { next: undefined, sending: undefined, ticket: { urgency } }
    remember(this.#edits, id, edits)
    const isNew = !isDeepStrictEqual(edits.latest, message)
    if (!isNew && edits.next === undefined) return Promise.resolve()
    // New content inherits the urgency of the content that it replaces, unless that is already on its way.
    const isAlone = edits.next === undefined || (isNew && edits.next === edits.attempted)
    edits.ticket.urgency = isAlone ? urgency : moreUrgent(urgency, edits.ticket.urgency)
    if (urgency !== 'status') edits.ticket.notBeforeMs = 0
    if (isNew) edits.latest = edits.next = message
    this.#pacer.wake()
    edits.sending ??= this.#send(edits, place, id)
    return edits.sending
  }

  /**
   * Makes a message's choices clickable in the background. Also adds any choices that a previous process left missing.
   */
  showChoices(
    place: ChatPlace,
    id: string,
    choices: Message['choices'] = [],
    ofMessage: Urgency = 'news',
  ): void {
    const { platform, log, signal } = this.#options
    const words = choices.map(({ word }) => word).join()
    const before = this.#choices.get(id)
    if (platform.choiceChanges === undefined || before?.words === words) return
    if (before !== undefined) before.ticket.dropped = true
    this.#pacer.wake()
    const urgency = ofMessage === 'news' ? 'newsChoice' : 'choice'
    const ticket: Ticket = { urgency }
    const change = async (): Promise<void> => {
      await before?.changed
      const changes = await this.#persistently(async () => platform.choiceChanges?.(place, id, choices))
      for (const { adds, send } of changes ?? []) {
        ticket.urgency = adds ? urgency : 'cleanup'
        await this.#persistently(() => this.#pacer.send(ticket, send))
      }
    }
    const changed = change().catch((error: unknown) => {
      if (!signal.aborted) log(`Could not update the choices on a message: ${messageOf(error)}`)
    })
    remember(this.#choices, id, { words, ticket, changed })
  }

  async #postIn(place: ChatPlace, post: (at: ChatPlace) => Promise<string>): Promise<string> {
    const { room, topic } = place
    if (topic === undefined) return post(place)
    const key = `${room} ${topic}`
    while (this.#beginning.has(key)) await this.#beginning.get(key)?.catch(() => undefined)
    const at = this.locate(place)
    if (at.thread !== undefined) return post(at)
    const first = post({ room })
      .then((id) => {
        this.#options.platformStore.kept('topic').put(key, id, Date.now() + TOPIC_KEPT_MS)
        return id
      })
      .finally(() => this.#beginning.delete(key))
    this.#beginning.set(key, first)
    return first
  }

  async #postOnce(key: string, place: ChatPlace, message: Message, urgency: Urgency): Promise<string> {
    const { platform, platformStore, metrics } = this.#options
    const before = platformStore.posted(key)
    if (typeof before === 'object') return before.id
    let again = before === 'begun'
    const attempt = async (): Promise<string> => {
      platformStore.post(key)
      try {
        return await platform.post({ key, place, message, again })
      } catch (error) {
        // The attempt may have reached the platform, unless it was rate-limited.
        again ||= !(error instanceof Unavailable) || error.retryAfterMs === undefined
        throw error
      }
    }
    const id = (await this.#persistently(() => this.#pacer.send({ urgency }, attempt))) ?? ''
    platformStore.post(key, id)
    metrics.said('post')
    if (message.choices === undefined) remember(this.#choices, id, { words: '', ticket: { urgency } })
    else this.showChoices(place, id, message.choices, urgency)
    return id
  }

  async #send(edits: Edits, place: ChatPlace, id: string): Promise<void> {
    const { platform, metrics, changeEveryMs } = this.#options
    const attempt = async (): Promise<void> => {
      const message = edits.next
      if (message === undefined) return
      edits.attempted = message
      await platform.edit(place, id, message).finally(() => (edits.attempted = undefined))
      if (edits.next === message) edits.next = undefined
      this.showChoices(place, id, message.choices, edits.ticket.urgency)
    }
    try {
      while (edits.next !== undefined) {
        await this.#persistently(() => this.#pacer.send(edits.ticket, attempt))
        metrics.said('edit')
        const isUrgent = edits.next !== undefined && edits.ticket.urgency !== 'status'
        edits.ticket.notBeforeMs = isUrgent ? 0 : Date.now() + changeEveryMs
      }
    } finally {
      // Clear this immediately, because the next edit may arrive before the caller sees the promise settle.
      edits.sending = undefined
    }
  }

  #persistently<Result>(request: () => Promise<Result>): Promise<Result> {
    const { signal, log, metrics } = this.#options
    return retryWhileUnavailable({ signal, log, onUnavailable: () => metrics.away() }, request)
  }
}

/** The edits of one message. */
interface Edits {
  /** The latest content that has not been sent yet. */
  next: Message | undefined
  /** The latest content, sent or not. */
  latest?: Message
  /** The content of the request in flight. */
  attempted?: Message | undefined
  sending: Promise<void> | undefined
  readonly ticket: Ticket
}

/** A message's current or pending choices. */
interface Choices {
  readonly words: string
  readonly ticket: Ticket
  readonly changed?: Promise<void>
}

const MOST_REMEMBERED = 10_000

/** Stores a value and evicts the oldest entry if the map is full. */
function remember<Value>(values: Map<string, Value>, id: string, value: Value): void {
  values.delete(id)
  values.set(id, value)
  if (values.size > MOST_REMEMBERED) values.delete(values.keys().next().value ?? '')
}
