export interface Interrupt {
  readonly signal: AbortSignal
  /** Aborts the signal. Needed in raw mode, where the terminal delivers Ctrl-C as a keypress. */
  readonly abort: () => void
  /** Restores the default Ctrl-C behavior. */
  readonly release: () => void
}

/** Aborts the signal on Ctrl-C, `kill` or a closed terminal, so that the command can clean up before it exits. */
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

/** Rejects when the signal aborts. The work itself continues until the process exits. */
export function interruptible<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  return new Promise((resolve, reject) => {
    const interrupted = (): void => reject(new Error('Interrupted.'))
    if (signal.aborted) interrupted()
    signal.addEventListener('abort', interrupted, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', interrupted))
  })
}
