import { createHash, randomBytes } from 'node:crypto'
import { dirname } from 'node:path/posix'
import type { Readable } from 'node:stream'
import { atMost } from '../../../common/at-most.ts'
import { ActionError } from '../../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { pipeTo } from '../../../host/ssh/streams.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'
import type { Transform } from './age.ts'
import { digestFunction, durableFunctions, evenFunctions } from '../../../host/files/shell-functions.ts'
import type { BucketFiles, ReadableFiles } from './files.ts'
import { streamOf } from './unpack.ts'

export interface FileOnHost {
  readonly host: RemoteHost
  readonly path: string
}

/** A file transfer that is streamed through the worker's memory and never written to its disk. */
export interface Sending {
  readonly from: { readonly files: Pick<ReadableFiles, 'label' | 'read'>; readonly path: string }
  /** Expected SHA-256 of the source file, in hex. */
  readonly sha256?: string
  /** Expected SHA-256 of the written file, if it is known in advance. */
  readonly arrives?: string
  /** Transforms the data in transit, to encrypt it. */
  readonly through?: Transform
  /** Default: no limit. */
  readonly bytesPerSecond?: number
  readonly signal: AbortSignal
  /** Called with the number of bytes read so far. */
  readonly onProgress?: (readBytes: number) => void
}

/** The file that was written. */
export interface SentFile {
  readonly sizeBytes: number
  readonly sha256: string
}

/**
 * Sends a file to a host. The file is written under a temporary name with mode 0600 and renamed once both digests
 * match. Safe to retry after any interruption. Throws `ActionError` if a digest does not match.
 */
export async function sendFile(sending: Sending, to: FileOnHost): Promise<SentFile> {
  const part = `${to.path}.part-${randomBytes(6).toString('hex')}`
  await prepareTarget(to)
  try {
    const sent = await passOn(sending, async (open) => {
      const write = ['sh', '-c', `${evenFunctions}umask 077; write_evenly "$1"`, 'receive', part]
      const what = sending.from.files.label(sending.from.path)
      const { code, stderr } = await pipeTo(to.host, what, write, open, sending.signal)
      if (code !== 0)
        throw new ActionError(`Could not write ${to.path} on ${to.host.name}: ${redactedEnd(stderr, 500)}`)
    })
    await moveIntoPlace(to, part, sending.arrives ?? sent.sha256)
    return sent
  } catch (error) {
    // The disk may be full, so free the space that the partial file uses.
    await to.host.exec({ argv: ['rm', '-f', '--', part], privileged: true }).catch(() => {})
    throw error
  }
}

/** Uploads a file to a bucket and reads it back, because the store's digests cannot verify a multipart upload. */
export async function uploadToBucket(
  sending: Sending,
  bucket: BucketFiles,
  path: string,
  leftovers: string,
): Promise<SentFile> {
  const sent = await passOn(sending, (open) => bucket.upload(path, open(), leftovers))
  const found = await digestOfFile(bucket, path)
  if (found === sent.sha256) return sent
  throw new ActionError(
    `${bucket.label(path)} does not match the uploaded data (SHA-256 ${found}, expected ${sent.sha256}).`,
  )
}

/** Streams a file through the worker and returns its SHA-256. */
export async function digestOfFile(files: ReadableFiles, path: string): Promise<string> {
  const read = tally()
  for await (const chunk of files.read(path)) read.add(chunk)
  return read.hex()
}

/** Streams the source to `write`. Captures errors from the source, because the receiver only sees the stream end. */
async function passOn(sending: Sending, write: (open: () => Readable) => Promise<void>): Promise<SentFile> {
  const { from, through, onProgress, bytesPerSecond = 0 } = sending
  const read = tally(onProgress)
  const arrived = through ? tally() : read
  const broken: Error[] = []
  const streams: Readable[] = []
  const open = (): Readable => {
    const limited = atMost(bytesPerSecond, from.files.read(from.path))
    const whole = counted(limited, read, () => whyNotRead(sending, read))
    const passed = (through ? counted(through(whole), arrived) : whole).on('error', (error) =>
      broken.push(error),
    )
    streams.push(passed, whole)
    return passed
  }
  try {
    await write(open)
  } catch (error) {
    throw broken[0] ?? error
  } finally {
    for (const stream of streams) stream.on('error', () => {}).destroy()
  }
  if (broken[0]) throw broken[0]
  return { sizeBytes: arrived.bytes(), sha256: arrived.hex() }
}

type Tally = ReturnType<typeof tally>

function tally(onProgress?: (bytes: number) => void) {
  const hash = createHash('sha256')
  let bytes = 0
  let digest: string | undefined
  return {
    add(chunk: Buffer) {
      hash.update(chunk)
      bytes += chunk.length
      onProgress?.(bytes)
    },
    bytes: () => bytes,
    hex: () => (digest ??= hash.digest('hex')),
  }
}

/** Forwards a stream and counts its bytes. Fails at the end of the stream if `why` returns an error. */
function counted(read: AsyncIterable<Buffer>, tallied: Tally, why?: () => string | undefined): Readable {
  const chunks = async function* () {
    for await (const chunk of read) {
      tallied.add(chunk)
      yield chunk
    }
    const wrong = why?.()
    if (wrong !== undefined) throw new ActionError(wrong)
  }
  return streamOf(chunks())
}

function whyNotRead({ from, sha256 }: Sending, read: Tally): string | undefined {
  if (sha256 === undefined || read.hex() === sha256) return undefined
  return `${from.files.label(from.path)} was not read completely or has changed (SHA-256 ${read.hex()}, expected ${sha256}).`
}

/** Creates the directory and removes partial files from earlier attempts. */
async function prepareTarget({ host, path }: FileOnHost): Promise<void> {
  const { code, stderr } = await host.exec({
    argv: ['sh', '-c', prepareScript, 'ready', dirname(path), path],
    privileged: true,
  })
  if (code === 0) return
  throw new ActionError(`${dirname(path)} on ${host.name} is not writable: ${stderr.trim()}`)
}

async function moveIntoPlace({ host, path }: FileOnHost, part: string, sha256: string): Promise<void> {
  const argv = ['sh', '-c', moveScript, 'move', part, path, sha256]
  const exited = await host.exec({ argv, privileged: true, timeoutMs: 600_000 })
  if (exited.code === 0) return
  throw new ActionError(`Could not transfer ${path} to ${host.name}: ${whyFailed(exited)}.`)
}

/** Arguments: directory, final path. */
const prepareScript = `${durableFunctions}umask 077; make_directory "$1" && rm -f "$2".part-*`

/** Arguments: partial file, final path, SHA-256. */
const moveScript = String.raw`
${digestFunction}${durableFunctions}
trap 'rm -f "$1"' EXIT
seen=$(digest <"$1")
[ "$seen" = "$3" ] || { echo "its SHA-256 is $seen, expected $3" >&2; exit 85; }
commit "$1" "$2"
`
