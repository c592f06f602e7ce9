/** Waits for `work`, but throws as soon as the signal aborts, by default its reason. The work itself continues. */
export function unlessAborted<Value>(
  work: Promise<Value>,
  signal: AbortSignal | undefined,
  errorOf = (): unknown => signal?.reason,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(errorOf())
    if (signal?.aborted) abort()
    signal?.addEventListener('abort', abort, { once: true })
    void work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort))
  })
}
