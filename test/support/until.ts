import { setTimeout as sleep } from 'node:timers/promises'

/** How long a test waits for a condition. It only bounds a test that fails, so it is far above what a busy machine needs. */
export const patienceMs = 120_000

/**
 * Polls until `holds` returns true. Throws after `timeoutMs` with `what` in the message, and at once if `holds` throws.
 * Without `everyMs`, the pause is four times as long as the last poll, and at most 500 ms.
 */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  timeoutMs = patienceMs,
  everyMs?: number,
): Promise<void> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const pollMs = Date.now()
    if (await holds()) return
    if (Date.now() > deadline) throw new Error(`Waited ${timeoutMs} ms for ${what}.`)
    await sleep(everyMs ?? Math.max(10, Math.min(4 * (Date.now() - pollMs), 500)))
  }
}

/** Repeats `ask` while it throws, as a request does during an election or under load. After `timeoutMs`, throws its last error. */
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
