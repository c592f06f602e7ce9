import { condition } from '@temporalio/workflow'

/**
 * Lets branches that can go on at the same moment do so one after another, in the order in which they began to wait. Each
 * runs until it waits again. So the order of their activities does not depend on the number of promises on their way.
 */
export class Turns {
  readonly #ready = new Map<number, () => void>()
  #tickets = 0
  #dispatching = false

  /** Settles as `work` does, when it is the caller's turn. */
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
 * The SDK checks a condition when it is made, and next when all other code of the workflow waits.
 * Source: Temporal's TypeScript SDK 1.24, `condition` and `tryUnblockConditionsAndMicrotasks`.
 */
export function untilAllWait(): Promise<void> {
  let isMade = false
  const waited = condition(() => isMade)
  isMade = true
  return waited
}
