import { setTimeout as sleep } from 'node:timers/promises'

/** How long a test waits for a condition. Only failing tests reach it, so it is far above what a busy machine needs. */
export const patienceMs = 120_000

/**
 * Polls until `holds` returns true. Throws after `timeoutMs` with `what` in the message, or as soon as `holds` throws.
 * Without `everyMs`, pauses four times as long as the last poll took, up to 500 ms.
 */
export async function until(
  what: string | (() => string),
  holds: () => boolean | Promise<boolean>,
  timeoutMs = patienceMs,
  everyMs?: number,
): Promise<void> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const pollMs = Date.now()
    if (await holds()) return
    if (Date.now() > deadline)
      throw new Error(`Waited ${timeoutMs} ms for ${typeof what === 'string' ? what : what()}.`)
    await sleep(everyMs ?? Math.max(10, Math.min(4 * (Date.now() - pollMs), 500)))
  }
}

/** Retries `ask` while it throws, as requests do in an election or under load. Rethrows after `timeoutMs`. */
export async function eventually<Value>(ask: () => Promise<Value>, timeoutMs = patienceMs): Promise<Value> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if (Date.now() > deadline) throw error
      await sleep(100)
    }
  }
}
