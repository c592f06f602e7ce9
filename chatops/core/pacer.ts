import { type Rate, Unavailable } from './platform.ts'

/**
 * For each urgency, the fraction of the token bucket that must be left for more urgent requests. `answer`: a reply that
 * a user is waiting for. `choice`: a reaction that a user can click. `news`: a question or a run's result. `note`: a
 * user's answer appended to a plan message. `status`: progress updates and cleanup.
 */
const reserves = { answer: 0, choice: 0.3, news: 0.4, note: 0.5, status: 0.6 } as const

export type Urgency = keyof typeof reserves

export const moreUrgent = (one: Urgency, other: Urgency): Urgency =>
  reserves[one] <= reserves[other] ? one : other

/** A queued request. The caller can modify the ticket, but must then call `Pacer.wake`. */
export interface Ticket {
  urgency: Urgency
  notBeforeMs?: number
  /** The request is no longer needed. */
  dropped?: boolean
}

/**
 * Keeps requests within a platform's rate limit, sending the most urgent first. The pacer mirrors the server's token
 * bucket, so that tokens remain for a reply no matter how much else is queued.
 */
export class Pacer {
  readonly #rate: Rate
  readonly #signal: AbortSignal
  #waiting: { readonly ticket: Ticket; readonly resolve: () => void }[] = []
  #tokens: number
  #countedMs = Date.now()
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
      .toSorted((a, b) => reserves[a.ticket.urgency] - reserves[b.ticket.urgency])
      .filter(({ ticket: { urgency, notBeforeMs = 0, dropped = false }, resolve }) => {
        const lacking = 1 + Math.floor(burst * reserves[urgency]) - this.#tokens
        const waitMs =
          dropped || this.#signal.aborted ? 0 : Math.max(lacking * everyMs, notBeforeMs - Date.now())
        if (waitMs > 0) nextMs = Math.min(nextMs, waitMs)
        else {
          if (!dropped) this.#tokens--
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
