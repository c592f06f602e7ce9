import { setTimeout as sleep } from 'node:timers/promises'

interface Waiting {
  readonly timeoutMs: number
  readonly everyMs?: number
  readonly signal: AbortSignal
  /** Creates the error to throw on timeout. Its message should say what failed to happen. */
  readonly overdue: () => Error
}

/** Polls `ask` until it returns a value. Stops if `ask` throws. */
export async function until<Value>(ask: () => Promise<Value | undefined>, waiting: Waiting): Promise<Value> {
  const endMs = Date.now() + waiting.timeoutMs
  for (;;) {
    const answer = await ask()
    if (answer !== undefined) return answer
    if (Date.now() > endMs) throw waiting.overdue()
    await sleep(waiting.everyMs ?? 200, undefined, { signal: waiting.signal })
  }
}
