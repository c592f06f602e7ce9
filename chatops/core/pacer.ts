import { type Rate, Unavailable } from './platform.ts'

/** The kinds of requests, most urgent first, each with the share of the token bucket that it must leave unused. */
const reserves = {
  /** The acknowledgement of a decision. */
  decision: 0,
  /** The change of a run's state that follows a decision. */
  progress: 0,
  /** A message that a user is waiting for: a reply, or the question or result of a run that the room is attending to. */
  answer: 0.1,
  /** A reaction on such a message, which a user can click. */
  choice: 0.1,
  /** A run's current steps. These take at most every other token, so that they cannot hold up the rest. */
  status: 0.2,
  newsChoice: 0.3,
  /** A message that nobody has asked for. */
  news: 0.4,
  /** A change that repeats what the room already shows, or removes a reaction. */
  cleanup: 0.7,
} as const

export type Urgency = keyof typeof reserves

const rankOf = (urgency: Urgency): number => Object.keys(reserves).indexOf(urgency)

export const moreUrgent = (one: Urgency, other: Urgency): Urgency =>
  rankOf(one) <= rankOf(other) ? one : other

/** A queued request. The caller can modify the ticket, but must then call `Pacer.wake`. */
export interface Ticket {
  urgency: Urgency
  notBeforeMs?: number
  /** The request is no longer needed. */
  dropped?: boolean
}

/**
 * Keeps requests within a platform's rate limit, sending the most urgent first. The pacer mirrors the server's token
 * bucket, so that tokens remain for a reply and a decision no matter how much else is queued.
 */
export class Pacer {
  readonly #rate: Rate
  readonly #signal: AbortSignal
  #waiting: { readonly ticket: Ticket; readonly resolve: () => void }[] = []
  #tokens: number
  #countedMs = Date.now()
  #nextStatusMs = 0
  #timer: NodeJS.Timeout | undefined

  constructor(rate: Rate, signal: AbortSignal) {
    this.#rate = rate
    this.#signal = signal
    this.#tokens = rate.burst
    signal.addEventListener('abort', () => this.wake(), { once: true })
  }

  /** Queues and sends one request. Returns undefined if the ticket was dropped. Rejects when the signal aborts. */
  async send<Answer>(ticket: Ticket, request: () => Promise<Answer>): Promise<Answer | undefined> {
    await new Promise<void>((resolve) => {
      this.#waiting.push({ ticket, resolve })
      this.wake()
    })
    this.#signal.throwIfAborted()
    if (ticket.dropped === true) return undefined
    try {
      return await request()
    } catch (error) {
      if (error instanceof Unavailable) this.#refused(error)
      throw error
    }
  }

  wake(): void {
    clearTimeout(this.#timer)
    this.#refill()
    const { burst, everyMs } = this.#rate
    let nextMs = Infinity
    this.#waiting = this.#waiting
      .toSorted((a, b) => rankOf(a.ticket.urgency) - rankOf(b.ticket.urgency))
      .filter(({ ticket: { urgency, notBeforeMs = 0, dropped = false }, resolve }) => {
        const lacking = Math.min(burst, 1 + Math.round(burst * reserves[urgency])) - this.#tokens
        const fromMs = Math.max(notBeforeMs, urgency === 'status' ? this.#nextStatusMs : 0)
        const waitMs = dropped || this.#signal.aborted ? 0 : Math.max(lacking * everyMs, fromMs - Date.now())
        if (waitMs > 0) nextMs = Math.min(nextMs, waitMs)
        else {
          if (!dropped) this.#tokens--
          if (!dropped && urgency === 'status') this.#nextStatusMs = Date.now() + 2 * everyMs
          resolve()
        }
        return waitMs > 0
      })
    if (nextMs < Infinity) this.#timer = setTimeout(() => this.wake(), Math.ceil(nextMs))
  }

  #refill(): void {
    const { burst, everyMs } = this.#rate
    const nowMs = Date.now()
    this.#tokens = Math.min(burst, this.#tokens + Math.max(0, nowMs - this.#countedMs) / everyMs)
    this.#countedMs = nowMs
  }

  /** Adjusts the bucket to match the server's `retryAfterMs`. If the server was down, the token is refunded. */
  #refused({ retryAfterMs }: Unavailable): void {
    this.#refill()
    this.#tokens = retryAfterMs === undefined ? this.#tokens + 1 : 1 - retryAfterMs / this.#rate.everyMs
    this.wake()
  }
}
