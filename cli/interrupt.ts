import { once } from 'node:events'

/**
 * Runs `work` with a signal that aborts on Ctrl-C, `kill` or a closed terminal, so that the command can clean up before
 * it exits. `abort` is needed in raw mode, where the terminal delivers Ctrl-C as a keypress.
 */
export async function withInterrupt<Value>(
  work: (signal: AbortSignal, abort: () => void) => Promise<Value>,
): Promise<Value> {
  const controller = new AbortController()
  const abort = (): void => controller.abort()
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  for (const signal of signals) process.on(signal, abort)
  try {
    return await work(controller.signal, abort)
  } finally {
    for (const signal of signals) process.off(signal, abort)
  }
}

export const untilInterrupted = (): Promise<unknown> => withInterrupt((signal) => once(signal, 'abort'))
