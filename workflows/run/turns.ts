import { condition } from '@temporalio/workflow'

/**
 * When several branches are ready at once, resumes them one by one in the order in which they started waiting. Each
 * runs until it waits again. This makes the order of their activities independent of how many promises they await.
 */
export class Turns {
  readonly #ready = new Map<number, () => void>()
  #tickets = 0
  #dispatching = false

  /** Settles with the result of `work` once it is the caller's turn. */
  readonly after = async <Value>(work: () => Promise<Value>): Promise<Value> => {
    const ticket = this.#tickets++
    try {
      return await work()
    } finally {
      await new Promise<void>((resolve) => {
        this.#ready.set(ticket, resolve)
        if (!this.#dispatching) void this.#dispatch()
      })
    }
  }

  async #dispatch(): Promise<void> {
    this.#dispatching = true
    while (this.#ready.size > 0) {
      await untilAllWait()
      const first = Math.min(...this.#ready.keys())
      this.#ready.get(first)?.()
      this.#ready.delete(first)
    }
    this.#dispatching = false
  }
}

/**
 * Resolves once all other workflow code is blocked. The SDK checks a condition when it is created, and then only when
 * all code is blocked. Source: Temporal's TypeScript SDK 1.24, `condition` and `tryUnblockConditionsAndMicrotasks`.
 */
export function untilAllWait(): Promise<void> {
  let isMade = false
  const waited = condition(() => isMade)
  isMade = true
  return waited
}
