import timers from 'node:timers/promises'

/** Simulated time. It stands still while any code can run, and then jumps to the next timer. */

interface Timer {
  readonly atMs: number
  readonly fire: () => void
}

const epochMs = Date.UTC(2027, 2, 1, 2)
const yieldToEventLoop = globalThis.setImmediate
const pending = new Set<Timer>()
/** `performance.now()` never goes back, because the product's caches outlive a story. */
let [elapsedMs, beganMs] = [0, 0]

export const nowMs = (): number => epochMs + elapsedMs - beganMs

export function pass(ms: number): void {
  elapsedMs += ms
}

function schedule(fire: () => void, ms = 0) {
  const timer = { atMs: elapsedMs + ms, fire, unref: () => timer }
  pending.add(timer)
  return timer
}

function sleep(ms = 0, value?: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason)
    const abort = () => {
      pending.delete(timer)
      reject(signal?.reason)
    }
    const timer = schedule(() => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    }, ms)
    signal?.addEventListener('abort', abort, { once: true })
  })
}

/** Replaces the clocks and timers of this thread. Intervals never fire, because they only send heartbeats. */
export function installClock(): void {
  const clear = (timer: Timer) => pending.delete(timer)
  Object.assign(timers, { setTimeout: sleep, setImmediate: () => sleep() })
  Object.assign(globalThis, {
    setTimeout: schedule,
    setImmediate: (fire: () => void) => schedule(fire),
    setInterval: () => undefined,
    clearTimeout: clear,
    clearInterval: clear,
    Date: class extends Date {
      static override now = nowMs
      constructor(...given: unknown[]) {
        super(...((given.length === 0 ? [nowMs()] : given) as [number]))
      }
    },
  })
  performance.now = () => elapsedMs
}

/** Runs `work` from the epoch on. Throws if it waits for anything but a timer. */
export async function inSimulatedTime<Value>(work: () => Promise<Value>): Promise<Value> {
  pending.clear()
  beganMs = elapsedMs
  const result = work()
  const state = { hasEnded: false }
  const end = () => (state.hasEnded = true)
  result.then(end, end)
  for (;;) {
    await new Promise((resolve) => void yieldToEventLoop(resolve))
    if (state.hasEnded) return result
    let next: Timer | undefined
    for (const timer of pending) if (!next || timer.atMs < next.atMs) next = timer
    if (!next) throw new Error('The story waits for something that cannot happen.')
    pending.delete(next)
    elapsedMs = Math.max(elapsedMs, next.atMs)
    next.fire()
  }
}
