import { type Rate, Unavailable } from './platform.ts'

/**
 * The share of the burst that a request must leave to more urgent ones. `answer`: a person waits for it. `choice`: a
 * reaction that a person may click. `news`: a question or the end of a run. `note`: an answer added to its
 * plan. `status`: progress, and tidying up.
 */
const reserves = { answer: 0, choice: 0.3, news: 0.4, note: 0.5, status: 0.6 } as const

export type Urgency = keyof typeof reserves

export const moreUrgent = (one: Urgency, other: Urgency): Urgency =>
  reserves[one] <= reserves[other] ? one : other

/** The place of a request in the queue. Its owner may change it, and then calls `Pacer.wake`. */
export interface Ticket {
  urgency: Urgency
  notBeforeMs?: number
  /** The request is no longer needed. */
  dropped?: boolean
}

/**
 * Keeps requests within the rate of a platform, the most urgent first. It counts as the server does, with a token
 * bucket, so that tokens are left for an answer however much else waits.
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

  /** Sends one request in its turn. Returns undefined if the ticket was dropped. Rejects when the signal aborts. */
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

  /** The server's count prevails. A server that is down has counted nothing. */
  #refused({ retryAfterMs }: Unavailable): void {
    this.#refill()
    this.#tokens = retryAfterMs === undefined ? this.#tokens + 1 : 1 - retryAfterMs / this.#rate.everyMs
    this.wake()
  }
}
