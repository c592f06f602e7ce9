import { setTimeout as sleep } from 'node:timers/promises'

/** How long a test waits for a condition. Only failing tests reach it, so it is far above what a busy machine needs. */
export const patienceMs = 120_000

/** The same for a run to reach a step or a question. With a dead host, that takes 90 s on an idle machine. */
export const runPatienceMs = 5 * patienceMs

/**
 * Polls until `holds` returns true. Throws after `timeoutMs` with `what` in the message, or as soon as `holds` throws.
 * Without `everyMs`, polls less often the longer it has waited and the longer a poll takes.
 */
export async function until(
  what: string | (() => string),
  holds: () => boolean | Promise<boolean>,
  timeoutMs = patienceMs,
  everyMs?: number,
): Promise<void> {
  const beganMs = Date.now()
  for (;;) {
    const pollMs = Date.now()
    if (await holds()) return
    if (Date.now() > beganMs + timeoutMs)
      throw new Error(`Waited ${timeoutMs} ms for ${typeof what === 'string' ? what : what()}.`)
    await sleep(everyMs ?? Math.max(10, Math.min(4 * (Date.now() - pollMs), 500), pauseAfter(beganMs)))
  }
}

/** Retries `ask` while it throws, as requests do in an election or under load. Rethrows after `timeoutMs`. */
export async function eventually<Value>(ask: () => Promise<Value>, timeoutMs = patienceMs): Promise<Value> {
  const beganMs = Date.now()
  for (;;) {
    try {
      return await ask()
    } catch (error) {
      if (Date.now() > beganMs + timeoutMs) throw error
      await sleep(Math.max(100, pauseAfter(beganMs)))
    }
  }
}

const pauseAfter = (beganMs: number): number => Math.min((Date.now() - beganMs) / 20, 500)
