import { createHash } from 'node:crypto'

/** Downloads over HTTP. Once a server has failed to respond, further requests to it fail immediately. */
export interface Downloader {
  /** Returns the response body. Throws a short error on a timeout, an HTTP error or an oversized body. */
  bytes(url: string): Promise<Uint8Array>
}

export interface DownloaderOptions {
  /** How long to wait for the response to start. */
  readonly answerTimeoutMs?: number
  /** The maximum pause while reading the response. */
  readonly stallTimeoutMs?: number
  readonly limitBytes?: number
}

export function createDownloader(options: DownloaderOptions = {}): Downloader {
  const { answerTimeoutMs = 5_000, stallTimeoutMs = 30_000, limitBytes = 512 * 1024 * 1024 } = options
  const silentServers = new Map<string, string>()
  return {
    async bytes(url) {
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
        return await readBody(response, { timer, stallTimeoutMs, limitBytes, host })
      } finally {
        clearTimeout(timer)
        control.abort()
      }
    },
  }
}

/** Throws unless the bytes have the expected SHA-256, in hex. */
export function assertSha256(bytes: Uint8Array, expected: string, what: string): void {
  const actual = createHash('sha256').update(bytes).digest('hex')
  if (actual === expected.toLowerCase()) return
  throw new Error(`${what} was rejected: its SHA-256 is ${actual}, not ${expected}`)
}

interface BodyLimits {
  readonly timer: NodeJS.Timeout
  readonly stallTimeoutMs: number
  readonly limitBytes: number
  readonly host: string
}

async function readBody(response: Response, limits: BodyLimits): Promise<Uint8Array> {
  clearTimeout(limits.timer)
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  const reader = response.body?.getReader()
  if (reader === undefined) return new Uint8Array()
  for (;;) {
    const { done, value } = await withinStallTimeout(reader.read(), limits)
    if (done) break
    sizeBytes += value.length
    if (sizeBytes > limits.limitBytes)
      throw new Error(`${limits.host} sent more than ${limits.limitBytes} bytes`)
    chunks.push(value)
  }
  return Buffer.concat(chunks)
}

async function withinStallTimeout<T>(part: Promise<T>, { stallTimeoutMs, host }: BodyLimits): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const stalled = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(
      () => reject(new Error(`${host} sent nothing for ${stallTimeoutMs / 1000} s`)),
      stallTimeoutMs,
    )
  })
  try {
    return await Promise.race([part, stalled])
  } finally {
    clearTimeout(timer)
  }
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
