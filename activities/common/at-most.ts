import { setTimeout as sleep } from 'node:timers/promises'

/** Throttles a stream of chunks to `bytesPerSecond`. 0 means unlimited. */
export async function* atMost<Chunk extends Uint8Array>(
  bytesPerSecond: number,
  chunks: AsyncIterable<Chunk>,
): AsyncGenerator<Chunk> {
  if (bytesPerSecond === 0) return yield* chunks
  let dueMs = performance.now()
  for await (const chunk of chunks) {
    const nowMs = performance.now()
    // Time that the source spends idle does not earn credit for a later burst.
    dueMs = Math.max(dueMs, nowMs - slackMs) + (chunk.length * 1000) / bytesPerSecond
    if (dueMs - nowMs > slackMs) await sleep(dueMs - nowMs)
    yield chunk
  }
}

const slackMs = 20
