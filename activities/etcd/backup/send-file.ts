import { createHash, randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { dirname } from 'node:path/posix'
import { Readable } from 'node:stream'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { pipeBetween, pipeTo } from '../../host/ssh/streams.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import type { Transform } from './age.ts'
import { digestFunction } from '../../host/files/shell-functions.ts'

export interface FileOnHost {
  readonly host: RemoteHost
  readonly path: string
}

export interface Sending {
  /** Without a host, it is a file on the worker's machine. */
  readonly from: { readonly host?: RemoteHost; readonly path: string }
  readonly to: FileOnHost
  /** Expected SHA-256 of the source file, in hex. */
  readonly sha256?: string
  /** Expected SHA-256 of the written file, if it is known in advance. */
  readonly arrives?: string
  /** Changes the data on its way through the worker: encrypts or decrypts it. */
  readonly through?: Transform
  readonly signal: AbortSignal
  /** Gets the number of bytes read so far. */
  readonly onProgress?: (readBytes: number) => void
}

/** The file that was written. */
export interface SentFile {
  readonly sizeBytes: number
  readonly sha256: string
  /** SHA-256 of the source file. */
  readonly readSha256: string
}

/**
 * Sends a file from one host to another through the worker's memory; the worker's disk never holds it. The file is
 * written under a temporary name with mode 0600, and renamed once both digests match. The call can be repeated after
 * any interruption. Throws `ActionError` if a digest does not match.
 */
export async function sendFile(sending: Sending): Promise<SentFile> {
  const { to } = sending
  const part = `${to.path}.part-${randomBytes(6).toString('hex')}`
  await prepareTarget(to)
  try {
    const sent = await sendInto(part, sending)
    await moveIntoPlace(to, part, sending.arrives ?? sent.sha256)
    return sent
  } catch (error) {
    // The disk may be full, and the partial file would keep it full.
    await to.host.exec({ argv: ['rm', '-f', '--', part], privileged: true }).catch(() => {})
    throw error
  }
}

/** Writes the file under the name `part`. Keeps the worker's own errors, because the receiver only sees the stream end. */
async function sendInto(part: string, sending: Sending): Promise<SentFile> {
  const { from, to, through = (read) => read, signal, onProgress } = sending
  const [read, arrived] = [tally(onProgress), tally()]
  const broken: Error[] = []
  const write = ['sh', '-c', 'umask 077; cat >"$1"', 'receive', part]
  const passed = (source: Readable): Readable => {
    const whole = counted(source, read, () => whyNotRead(sending, read))
    return counted(through(whole), arrived).on('error', (error) => broken.push(error))
  }
  const piping = from.host
    ? pipeBetween({
        from: from.host,
        to: to.host,
        signal,
        read: ['cat', '--', from.path],
        write,
        through: passed,
      })
    : pipeTo(to.host, `${from.path} of the worker`, write, () => passed(readOwn(from.path)), signal)
  const exited = await piping.catch((error: unknown) => {
    throw broken[0] ?? error
  })
  if (broken[0]) throw broken[0]
  if (exited.code !== 0)
    throw new ActionError(
      `${to.path} on ${to.host.name} could not be written: ${redactedEnd(exited.stderr, 500)}`,
    )
  return { sizeBytes: arrived.bytes(), sha256: arrived.hex(), readSha256: read.hex() }
}

function readOwn(path: string): Readable {
  const chunks = async function* () {
    try {
      yield* createReadStream(path)
    } catch (cause) {
      throw new ActionError(`${path} on the worker's machine cannot be read: ${messageOf(cause)}.`, { cause })
    }
  }
  return Readable.from(chunks(), { objectMode: false })
}

interface Tally {
  add(chunk: Buffer): void
  bytes(): number
  hex(): string
}

function tally(onProgress?: (bytes: number) => void): Tally {
  const hash = createHash('sha256')
  let bytes = 0
  let digest: string | undefined
  return {
    add(chunk) {
      hash.update(chunk)
      bytes += chunk.length
      onProgress?.(bytes)
    },
    bytes: () => bytes,
    hex: () => (digest ??= hash.digest('hex')),
  }
}

/** Passes a stream on and counts it. Fails at the end of the stream if `why` returns an error. */
function counted(read: Readable, tallied: Tally, why?: () => string | undefined): Readable {
  const chunks = async function* () {
    for await (const chunk of read) {
      const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk)
      tallied.add(bytes)
      yield bytes
    }
    const wrong = why?.()
    if (wrong !== undefined) throw new ActionError(wrong)
  }
  return Readable.from(chunks(), { objectMode: false })
}

function whyNotRead({ from, sha256 }: Sending, read: Tally): string | undefined {
  if (sha256 === undefined || read.hex() === sha256) return undefined
  return `${from.path} on ${from.host?.name ?? "the worker's machine"} was not read in full, or it has changed (SHA-256 ${read.hex()}, expected ${sha256}).`
}

/** Creates the directory and removes the partial files of earlier tries. */
async function prepareTarget({ host, path }: FileOnHost): Promise<void> {
  const { code, stderr } = await host.exec({
    argv: ['sh', '-c', 'umask 077; mkdir -p "$1" && rm -f "$2".part-*', 'ready', dirname(path), path],
    privileged: true,
  })
  if (code === 0) return
  throw new ActionError(`${dirname(path)} on ${host.name} cannot be written to: ${stderr.trim()}`)
}

async function moveIntoPlace({ host, path }: FileOnHost, part: string, sha256: string): Promise<void> {
  const argv = ['sh', '-c', moveScript, 'move', part, path, sha256]
  const exited = await host.exec({ argv, privileged: true, timeoutMs: 600_000 })
  if (exited.code === 0) return
  throw new ActionError(`${path} on ${host.name} did not arrive: ${whyFailed(exited)}.`)
}

/** Arguments: partial file, final path, SHA-256. */
const moveScript = String.raw`
${digestFunction}
trap 'rm -f "$1"' EXIT
sync "$1" 2>/dev/null || sync
seen=$(digest <"$1")
[ "$seen" = "$3" ] || { echo "its SHA-256 is $seen, expected $3" >&2; exit 85; }
mv "$1" "$2" && { sync "$(dirname "$2")" 2>/dev/null || sync; }
`
