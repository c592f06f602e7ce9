import { HostSilent } from './login.ts'

const keptMs = 30_000
/** Longer than a round trip around the world. */
const momentMs = 500

/**
 * Remembers hosts that were silent for a whole login timeout, and gives them only a moment to accept the next
 * connection. Every step of a diagnosis, plan or recovery would otherwise wait for the same dead host again. Each call
 * still asks the host, so one that is back is found at once.
 */
export class SilentHosts {
  readonly #known = new Map<string, { readonly sinceMs: number; readonly error: HostSilent }>()

  /** `logIn` receives the timeout for the TCP connection, if that is shorter than usual. */
  async reach<Result>(name: string, logIn: (reachTimeoutMs?: number) => Promise<Result>): Promise<Result> {
    const startMs = performance.now()
    const last = this.#known.get(name)
    const known = last && startMs - last.sinceMs < keptMs ? last : undefined
    this.#known.delete(name)
    try {
      return await logIn(known && momentMs)
    } catch (error) {
      if (!(error instanceof HostSilent)) throw error
      const tookMs = performance.now() - startMs
      if (known === undefined) {
        if (tookMs > 2 * momentMs) this.#known.set(name, { sinceMs: performance.now(), error })
        throw error
      }
      // A timeout that fires late means that this process was stalled, which says nothing about the host.
      if (tookMs > 2 * momentMs) return this.reach(name, logIn)
      this.#known.set(name, known)
      throw tookMs < momentMs / 2 ? error : known.error
    }
  }
}
