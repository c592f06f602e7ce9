import { createWriteStream } from 'node:fs'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { blobsOf } from '../record/columns.ts'
import { messageOf } from '../record/failure.ts'
import { type Store, type StoredCheckpoint, type StoredEvent, StoreError } from '../record/store.ts'

/**
 * Writes a run's complete audit log to a file that can be verified without the store: gzipped JSON lines, see
 * `BundleLine`. Throws `StoreError` on failure, including when the run does not exist or the file already exists.
 */
export async function writeBundle(store: Store, run: string, path: string): Promise<void> {
  const bundle = await bundleStream(store, run)
  try {
    await pipeline(bundle, createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true }))
  } catch (error) {
    if (error instanceof StoreError) throw error
    throw new StoreError(`Cannot write the bundle ${path}: ${messageOf(error)}.`, { cause: error })
  }
}

/** Returns the bundle as a stream. Throws if the run does not exist; later errors destroy the stream. */
export async function bundleStream(store: Store, run: string): Promise<Readable> {
  const lines = bundleLines(store, run)
  const first = await lines.next()
  if (first.done === true) throw new StoreError(`Run ${run} is not in the audit log.`)
  const packed = createGzip()
  // An error also destroys `packed`, where the reader sees it.
  pipeline(Readable.from(asText(first.value, lines)), packed).catch(() => undefined)
  return packed
}

/**
 * One line of a bundle. The order is header, checkpoints, events, end. A blob precedes the first event that uses it.
 */
export type BundleLine =
  | { readonly kind: 'quorate-audit-bundle'; readonly v: 1; readonly run: string }
  | ({ readonly kind: 'checkpoint' } & Omit<StoredCheckpoint, 'checkpoint'>)
  | { readonly kind: 'blob'; readonly sha256: string; readonly base64: string }
  | ({ readonly kind: 'event' } & Omit<StoredEvent, 'event'>)
  /** `lines` is the number of preceding lines. A truncated file has no `end` line. */
  | { readonly kind: 'end'; readonly lines: number }

async function* bundleLines(store: Store, run: string): AsyncGenerator<BundleLine> {
  let lines = 0
  for await (const line of contentLines(store, run)) {
    if (lines === 0) {
      yield { kind: 'quorate-audit-bundle', v: 1, run }
      lines++
    }
    yield line
    lines++
  }
  if (lines > 0) yield { kind: 'end', lines }
}

async function* contentLines(store: Store, run: string): AsyncGenerator<BundleLine> {
  const written = new Set<string>()
  for await (const { text, hash, signature, publicKey } of store.checkpoints(run))
    yield { kind: 'checkpoint', text, hash, signature, publicKey }
  for await (const { event, text, hash } of store.events(run)) {
    for (const digest of blobsOf(event)) {
      if (written.has(digest)) continue
      written.add(digest)
      const content = await store.blob(digest)
      if (content === undefined)
        throw new StoreError(
          `The blob ${digest} of event ${event.seq} is missing. Run \`quorate audit verify\`.`,
        )
      yield { kind: 'blob', sha256: digest, base64: Buffer.from(content).toString('base64') }
    }
    yield { kind: 'event', text, hash }
  }
}

async function* asText(first: BundleLine, more: AsyncIterable<BundleLine>): AsyncGenerator<string> {
  yield `${JSON.stringify(first)}\n`
  for await (const line of more) yield `${JSON.stringify(line)}\n`
}
