import { createReadStream } from 'node:fs'
import { createGunzip } from 'node:zlib'
import { orElse } from '../../dsl/util/attempt.ts'
import type { RawRecord } from '../record/archive.ts'
import { bundleLine, type BundleLine } from './bundle.ts'
import { thrownMessage } from '../record/failure.ts'
import { StoreError } from '../record/store.ts'
import { checkpointRow } from './verify-checkpoints.ts'
import { countOf } from '../../dsl/util/text.ts'

/**
 * Opens a bundle from an untrusted source. Throws `StoreError` when the file is not a bundle or is too large to be one.
 * Each method rereads the file line by line, so it is never held in memory in full.
 */
export async function openBundle(path: string): Promise<RawRecord> {
  let run = ''
  // Read the whole file, to detect damage before verification starts.
  for await (const line of linesOf(path)) if (line.kind === 'quorate-audit-bundle') run = line.run
  return {
    run,
    async *keys() {
      yield run
    },
    async *eventRows(asked) {
      if (asked !== run) return
      for await (const line of linesOf(path))
        if (line.kind === 'event') yield { text: line.text, hash: line.hash }
    },
    async *checkpointRows() {
      for await (const line of linesOf(path)) if (line.kind === 'checkpoint') yield checkpointRow(line)
    },
    async *blobRows() {
      for await (const line of linesOf(path))
        if (line.kind === 'blob')
          yield { sha256: line.sha256, gzip: 0, content: Buffer.from(line.base64, 'base64') }
    },
  }
}

/** Temporal limits a history to 50 MB; base64 adds a third. */
const MAX_LINE_LENGTH = 128 * 1024 ** 2
const MAX_BYTES = 16 * 1024 ** 3

async function* linesOf(path: string): AsyncGenerator<BundleLine> {
  let number = 0
  let ended = false
  for await (const text of textLines(path)) {
    number++
    const line = orElse(() => bundleLine.parse(JSON.parse(text)))
    if (line === undefined || (number === 1) !== (line.kind === 'quorate-audit-bundle'))
      throw bad(path, `line ${number} is invalid`)
    if (ended) throw bad(path, `line ${number} comes after the end marker`)
    if (line.kind === 'end') {
      ended = true
      if (line.lines !== number - 1)
        throw bad(
          path,
          `it has ${countOf(number - 1, 'line')} before the end marker instead of ${line.lines}`,
        )
    }
    yield line
  }
  if (!ended) throw bad(path, number === 0 ? 'it is empty' : 'the end marker is missing')
}

async function* textLines(path: string): AsyncGenerator<string> {
  const file = createReadStream(path)
  const plain = createGunzip({ chunkSize: 1024 ** 2 })
  file.once('error', (error) => plain.destroy(error))
  file.pipe(plain)
  const decoder = new TextDecoder('utf-8', { fatal: true })
  let parts: string[] = []
  let characters = 0
  let bytes = 0
  try {
    for await (const chunk of plain as AsyncIterable<Buffer>) {
      bytes += chunk.length
      if (bytes > MAX_BYTES) throw bad(path, `it contains more than ${MAX_BYTES} bytes`)
      const pieces = decoder.decode(chunk, { stream: true }).split('\n')
      const last = pieces.pop() ?? ''
      for (const piece of pieces) {
        yield [...parts, piece].join('')
        parts = []
        characters = 0
      }
      parts.push(last)
      characters += last.length
      if (characters > MAX_LINE_LENGTH) throw bad(path, `a line is longer than ${MAX_LINE_LENGTH} characters`)
    }
  } catch (error) {
    if (error instanceof StoreError) throw error
    throw bad(path, thrownMessage(error), error)
  } finally {
    file.destroy()
    plain.destroy()
  }
  if (characters > 0) throw bad(path, 'the last line is incomplete')
}

function bad(path: string, why: string, cause?: unknown): StoreError {
  return new StoreError(`${path} is not a valid bundle: ${why}.`, { cause })
}
