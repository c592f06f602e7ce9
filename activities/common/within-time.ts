import { setMaxListeners } from 'node:events'
import { unlessAborted } from './unless-aborted.ts'

interface Limits {
  readonly ms: number
  readonly signal: AbortSignal
}

/**
 * Runs a function with a timeout. When the timeout expires or the outer signal aborts, aborts the function's signal and
 * throws without waiting for the function to return.
 */
export async function withinTime<Value>(
  { ms, signal: outer }: Limits,
  run: (signal: AbortSignal) => Promise<Value>,
  overdue: () => Error,
): Promise<Value> {
  const own = new AbortController()
  // Every call to a member adds a listener. That is not a leak, so disable Node's listener limit warning.
  setMaxListeners(0, own.signal)
  const abort = () => own.abort(outer.reason)
  if (outer.aborted) abort()
  outer.addEventListener('abort', abort, { once: true })
  const timer = setTimeout(() => own.abort(overdue()), ms)
  try {
    return await unlessAborted(run(own.signal), own.signal)
  } finally {
    clearTimeout(timer)
    outer.removeEventListener('abort', abort)
  }
}
