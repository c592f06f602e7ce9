import { setTimeout as sleep } from 'node:timers/promises'

/** Polls until `holds` returns true. Returns false if the time runs out or `hasFailed` returns true first. */
export async function pollUntil(
  holds: () => boolean | Promise<boolean>,
  timeoutMs: number,
  pauseMs: number,
  hasFailed = (): boolean => false,
): Promise<boolean> {
  const deadline = Date.now() + timeoutMs
  while (!(await holds())) {
    if (hasFailed() || Date.now() > deadline) return false
    await sleep(pauseMs)
  }
  return true
}

/** Retries `call` while it throws. Rethrows the last error after `timeoutMs`. */
export async function retryFor(call: () => unknown, timeoutMs: number, pauseMs: number): Promise<void> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    try {
      await call()
      return
    } catch (error) {
      if (Date.now() > deadline) throw error
      await sleep(pauseMs)
    }
  }
}

/** Returns true if the server at a base URL passes its health check within two seconds. */
export const isHealthy = (url: string): Promise<boolean> =>
  fetch(`${url}/health`, { signal: AbortSignal.timeout(2_000) }).then(
    ({ ok }) => ok,
    () => false,
  )
