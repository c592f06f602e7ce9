import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'

/** Downloads over HTTP. Once a server has failed to respond, further requests to it fail immediately. */
export type Downloader = ReturnType<typeof createDownloader>

export interface DownloaderOptions {
  /** How long to wait for the response to start. */
  readonly answerTimeoutMs?: number
  /** The maximum pause while reading the response. */
  readonly stallTimeoutMs?: number
  readonly limitBytes?: number
}

export function createDownloader(options: DownloaderOptions = {}) {
  const { answerTimeoutMs = 5_000, stallTimeoutMs = 30_000, limitBytes = 512 * 1024 * 1024 } = options
  const silentServers = new Map<string, string>()
  return {
    /** Returns the response body. Throws a short error on a timeout, an HTTP error or an oversized body. */
    async bytes(url: string): Promise<Uint8Array> {
      const { origin, host } = new URL(url)
      const known = silentServers.get(origin)
      if (known !== undefined) throw new Error(known)
      const control = new AbortController()
      const timer = setTimeout(() => control.abort(), answerTimeoutMs)
      try {
        const response = await fetch(url, { signal: control.signal }).catch((error: unknown) => {
          const reason = `no response from ${host} (${reasonOf(error, answerTimeoutMs)})`
          silentServers.set(origin, reason)
          throw new Error(reason)
        })
        if (!response.ok) throw new Error(`${host} returned ${response.status} for ${url}`)
        clearTimeout(timer)
        return await readBody(response, host, stallTimeoutMs, limitBytes)
      } finally {
        clearTimeout(timer)
        control.abort()
      }
    },
  }
}

/** Throws unless the bytes have the expected SHA-256 or SHA-512, in hex. */
export function assertDigest(bytes: Uint8Array, expected: string, what: string): void {
  const bits = expected.length === 128 ? 512 : 256
  const actual = createHash(`sha${bits}`).update(bytes).digest('hex')
  if (actual === expected.toLowerCase()) return
  throw new Error(`${what} was rejected: its SHA-${bits} is ${actual}, not ${expected}`)
}

async function readBody(response: Response, host: string, stallTimeoutMs: number, limitBytes: number) {
  if (response.body === null) return new Uint8Array()
  const body = Readable.fromWeb(response.body)
  const giveUp = () => body.destroy(new Error(`${host} sent nothing for ${stallTimeoutMs / 1000} s`))
  const stall = setTimeout(giveUp, stallTimeoutMs)
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  try {
    for await (const chunk of body as AsyncIterable<Uint8Array>) {
      stall.refresh()
      sizeBytes += chunk.length
      if (sizeBytes > limitBytes) throw new Error(`${host} sent more than ${limitBytes} bytes`)
      chunks.push(chunk)
    }
  } finally {
    clearTimeout(stall)
  }
  return Buffer.concat(chunks)
}

/** Explains a failed `fetch`. The real reason, such as "ECONNREFUSED", is in the error's `cause`. */
function reasonOf(error: unknown, answerTimeoutMs: number): string {
  if (property(error, 'name') === 'AbortError') return `timeout after ${answerTimeoutMs / 1000} s`
  const cause = property(error, 'cause')
  return String(property(cause, 'code') ?? property(cause, 'message') ?? property(error, 'message') ?? error)
}

function property(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
}
