import { setTimeout as sleep } from 'node:timers/promises'

/** Passes chunks on at no more than so many bytes a second. 0 is no limit. */
export async function* atMost<Chunk extends Uint8Array>(
  bytesPerSecond: number,
  chunks: AsyncIterable<Chunk>,
): AsyncGenerator<Chunk> {
  if (bytesPerSecond === 0) return yield* chunks
  let dueMs = performance.now()
  for await (const chunk of chunks) {
    const nowMs = performance.now()
    // A pause of the source is no credit for a burst.
    dueMs = Math.max(dueMs, nowMs - slackMs) + (chunk.length * 1000) / bytesPerSecond
    if (dueMs - nowMs > slackMs) await sleep(dueMs - nowMs)
    yield chunk
  }
}

const slackMs = 20
