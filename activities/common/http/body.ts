import { MIMEType } from 'node:util'
import { brotliDecompressSync, unzipSync } from 'node:zlib'
import type { Dispatcher } from 'undici'
import { orElse } from '../../../dsl/util/attempt.ts'

const longestBody = 1_048_576

/** By `Content-Encoding`: RFC 9110, 8.4.1. undici's own decompression is experimental, and prints a warning. */
const decompressors = new Map([
  ['gzip', unzipSync],
  ['deflate', unzipSync],
  ['br', brotliDecompressSync],
])

/** Returns a response's body as text. The message of an error is a sentence fragment. */
export async function readBody({ headers, body }: Dispatcher.ResponseData): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > longestBody) throw new Error('it is larger than 1 MiB')
    chunks.push(chunk)
  }
  const bytes = decompressed(Buffer.concat(chunks), String(headers['content-encoding'] ?? '').toLowerCase())
  // As in a browser, an unknown charset counts as none: https://xhr.spec.whatwg.org/#text-response.
  const decoder = orElse(
    () => new TextDecoder(new MIMEType(String(headers['content-type'])).params.get('charset') ?? 'utf-8'),
    new TextDecoder(),
  )
  // Without `stream`, Node 20 decodes Windows-1252 as Latin-1, which has no euro sign.
  return decoder.decode(bytes, { stream: true }) + decoder.decode()
}

function decompressed(bytes: Buffer, coding: string): Buffer {
  if (bytes.length === 0 || coding === '' || coding === 'identity') return bytes
  const decompress = decompressors.get(coding)
  if (decompress === undefined) throw new Error(`its Content-Encoding ${coding} is not supported`)
  try {
    return decompress(bytes, { maxOutputLength: longestBody })
  } catch (cause) {
    throw new Error(`its ${coding} data is damaged, or unpacks to more than 1 MiB`, { cause })
  }
}
