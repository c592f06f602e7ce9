import { createReadStream } from 'node:fs'
import { createGunzip } from 'node:zlib'
import type { RawRecord } from '../record/archive.ts'
import type { BundleLine } from './bundle.ts'
import { messageOf } from '../record/failure.ts'
import { StoreError } from '../record/store.ts'
import { checkpointRow } from './verify-checkpoints.ts'

/**
 * Opens a bundle from an untrusted source. Throws `StoreError` when the file is not a bundle or is too large to be one.
 * Each method rereads the file line by line, so it is never held in memory in full.
 */
export async function openBundle(path: string): Promise<RawRecord> {
  const run = await checkFile(path)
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

/** Reads the whole file to detect damage before verification starts. Returns the run named in the header. */
async function checkFile(path: string): Promise<string> {
  let run = ''
  for await (const line of linesOf(path)) if (line.kind === 'quorate-audit-bundle') run = line.run
  return run
}

/** Temporal limits a history to 50 MB; base64 adds a third. */
const MAX_LINE_LENGTH = 128 * 1024 ** 2
const MAX_BYTES = 16 * 1024 ** 3

async function* linesOf(path: string): AsyncGenerator<BundleLine> {
  let number = 0
  let ended = false
  for await (const text of textLines(path)) {
    number++
    const line = parse(text)
    if (line === undefined || (number === 1) !== (line.kind === 'quorate-audit-bundle'))
      throw bad(path, `line ${number} is invalid`)
    if (ended) throw bad(path, `line ${number} comes after the end marker`)
    if (line.kind === 'end') {
      ended = true
      if (line.lines !== number - 1)
        throw bad(path, `it has ${number - 1} lines before the end marker instead of ${line.lines}`)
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
    throw bad(path, messageOf(error), error)
  } finally {
    file.destroy()
    plain.destroy()
  }
  if (characters > 0) throw bad(path, 'the last line is incomplete')
}

function bad(path: string, why: string, cause?: unknown): StoreError {
  return new StoreError(`${path} is not a valid bundle: ${why}.`, { cause })
}

function parse(text: string): BundleLine | undefined {
  try {
    const line: unknown = JSON.parse(text)
    return isLine(line) ? line : undefined
  } catch {
    return undefined
  }
}

const fields: Readonly<Record<BundleLine['kind'], Readonly<Record<string, 'string' | 'number'>>>> = {
  'quorate-audit-bundle': { v: 'number', run: 'string' },
  checkpoint: { text: 'string', hash: 'string', signature: 'string', publicKey: 'string' },
  blob: { sha256: 'string', base64: 'string' },
  event: { text: 'string', hash: 'string' },
  end: { lines: 'number' },
}

/** Accepts a line only if it has exactly the fields defined for its kind. */
function isLine(line: unknown): line is BundleLine {
  if (typeof line !== 'object' || line === null || !('kind' in line) || typeof line.kind !== 'string')
    return false
  const [, expected] = Object.entries(fields).find(([kind]) => kind === line.kind) ?? []
  if (expected === undefined) return false
  const { kind: _kind, ...given } = line
  if ('v' in given && given.v !== 1) return false
  return (
    Object.keys(given).length === Object.keys(expected).length &&
    Object.entries(given).every(([name, value]) => typeof value === expected[name])
  )
}
