import events from 'node:events'

/** Node's abort signals take a fifth of a story's time. These have only what the product uses. */

class Signal {
  aborted = false
  reason: unknown
  readonly #listeners = new Set<() => void>()

  static any(signals: readonly Signal[]): Signal {
    const joined = new Signal()
    for (const one of signals)
      if (one.aborted) joined.abort(one.reason)
      else one.addEventListener('abort', () => joined.abort(one.reason))
    return joined
  }

  static timeout(ms: number): Signal {
    const signal = new Signal()
    setTimeout(() => signal.abort(new DOMException('The time is up.', 'TimeoutError')), ms)
    return signal
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.add(listener)
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener)
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason
  }

  abort(reason: unknown): void {
    if (this.aborted) return
    this.aborted = true
    this.reason = reason
    for (const listener of this.#listeners) listener()
  }
}

const withoutReason = new DOMException('This operation was aborted', 'AbortError')

class Controller {
  readonly signal = new Signal()

  abort(reason: unknown = withoutReason): void {
    this.signal.abort(reason)
  }
}

export function installSignals(): void {
  Object.assign(globalThis, { AbortSignal: Signal, AbortController: Controller })
  Object.assign(events, { setMaxListeners() {} })
}
