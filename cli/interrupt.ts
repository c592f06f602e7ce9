export interface Interrupt {
  readonly signal: AbortSignal
  /** Aborts the signal. Needed for a terminal in raw mode, which sends Ctrl-C as a key. */
  readonly abort: () => void
  /** Restores the default effect of Ctrl-C. */
  readonly release: () => void
}

/** Aborts the signal on Ctrl-C, `kill` or a closed terminal, so that the command can clean up before it ends. */
export function onInterrupt(): Interrupt {
  const controller = new AbortController()
  const abort = (): void => controller.abort()
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  for (const signal of signals) process.on(signal, abort)
  return {
    signal: controller.signal,
    abort,
    release: () => signals.forEach((signal) => process.off(signal, abort)),
  }
}

/** Rejects when the signal aborts. The work itself continues and ends with this process. */
export function interruptible<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const interrupted = (): void => reject(new Error('Interrupted.'))
    if (signal.aborted) interrupted()
    signal.addEventListener('abort', interrupted, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', interrupted))
  })
}
