import { createWriteStream } from 'node:fs'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { z } from 'zod'
import { blobsOf } from '../record/columns.ts'
import { thrownMessage } from '../record/failure.ts'
import { type Store, StoreError } from '../record/store.ts'
import { tamperedText, type TamperedRun } from './integrity.ts'
import { flushDirectory } from '../../disk/durable.ts'

/**
 * Writes a run's complete audit log to a file that can be verified without the store: gzipped JSON lines, see
 * `BundleLine`. Throws `StoreError` on failure, including when the run does not exist or the file already exists.
 */
export async function writeBundle(store: Store, run: string, path: string): Promise<void> {
  const bundle = await bundleStream(store, run)
  try {
    await pipeline(bundle, createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true }))
    flushDirectory(dirname(path))
  } catch (error) {
    if (error instanceof StoreError) throw error
    throw new StoreError(`Cannot write the bundle ${path}: ${thrownMessage(error)}.`, { cause: error })
  }
}

/** Returns the bundle as a stream. Throws if the run does not exist; later errors destroy the stream. */
export async function bundleStream(store: Store, run: string): Promise<Readable> {
  const lines = contentLines(store, run)
  const first = await lines.next()
  if (first.done === true) throw new StoreError(`Run ${run} is not in the audit log.`)
  const packed = createGzip()
  // An error also destroys `packed`, where the reader sees it.
  pipeline(Readable.from(bundleText(run, first.value, lines)), packed).catch(() => undefined)
  return packed
}

/** A bundle holds no columns and no other run's checkpoints, so one of a tampered run could pass verification. */
export const noBundleText = ({ workflow, integrity }: TamperedRun): string =>
  `${tamperedText(workflow, integrity)} A bundle might not show that, so none was written. Keep a copy of the whole log, and run \`quorate audit verify\`.`

const hashed = { text: z.string(), hash: z.string() }

/**
 * One line of a bundle. The order is header, checkpoints, events, end. A blob precedes the first event that uses it.
 */
export const bundleLine = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('quorate-audit-bundle'), v: z.literal(1), run: z.string() }),
  z.strictObject({ kind: z.literal('checkpoint'), ...hashed, signature: z.string(), publicKey: z.string() }),
  z.strictObject({ kind: z.literal('blob'), sha256: z.string(), base64: z.string() }),
  z.strictObject({ kind: z.literal('event'), ...hashed }),
  // `lines` is the number of preceding lines. A truncated file has no `end` line.
  z.strictObject({ kind: z.literal('end'), lines: z.number() }),
])

export type BundleLine = z.output<typeof bundleLine>

async function* bundleText(run: string, first: BundleLine, more: AsyncIterable<BundleLine>) {
  let lines = 0
  const written = (line: BundleLine): string => {
    lines++
    return `${JSON.stringify(line)}\n`
  }
  yield written({ kind: 'quorate-audit-bundle', v: 1, run })
  yield written(first)
  for await (const line of more) yield written(line)
  yield written({ kind: 'end', lines })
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
