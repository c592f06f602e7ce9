import { constants, open, readdir } from 'node:fs/promises'
import { dirname } from 'node:path/posix'
import { Readable } from 'node:stream'
import { makeDirectory, removeFile, replaceFile, replaceFromStream } from '../../../../disk/durable.ts'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { errorCodeOf, messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { measureSize } from '../../../host/inspect/room.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { pipeTo, streamOutput } from '../../../host/ssh/streams.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'

/**
 * Files on a host, in a bucket or on the worker's machine. Calls throw `ActionError` if the location is unreachable.
 */
export interface ReadableFiles {
  /** Describes a path for use in a message: "/srv/a.db on h1". */
  label(path: string): string
  /** Undefined if there is no such file. */
  size(path: string): Promise<number | undefined>
  /** Throws if the file cannot be read completely. */
  read(path: string): AsyncIterable<Buffer>
}

export interface StoredFiles extends ReadableFiles {
  /** Yields the names of the files and subdirectories that sort after `after`, in order. */
  list(directory: string, after?: string): AsyncIterable<string>
  /** Writes a small file atomically, creating its directory if necessary. */
  put(path: string, content: Buffer): Promise<void>
  /** Explains why the listings so far may be incomplete. */
  whyIncomplete?(): Promise<string | undefined>
  /** Removes files. Returns false if a file is locked, in which case some of the other files may also remain. */
  remove(directory: string, names: readonly string[]): Promise<boolean>
}

export interface BucketFiles extends StoredFiles {
  /** Writes a stream of any size. First aborts any incomplete uploads whose keys start with `leftovers`. */
  upload(path: string, content: Readable, leftovers: string): Promise<void>
}

declare module '../../../engine/action/action.ts' {
  interface SystemClients {
    /** Returns a backup bucket that the inventory defines for a cluster. `place` is `@NAME` or `@worker`. */
    bucket(cluster: string, place: string, signal: AbortSignal): BucketFiles
  }
}

export type DestinationContext = Pick<ActionContext, 'host' | 'bucket' | 'signal'>

/** Returns the files in a backup destination. `place` is a host name, `@NAME` for a bucket, or `@worker`. */
export const filesAt = (context: DestinationContext, cluster: string, place: string): StoredFiles =>
  isNoHost(place)
    ? context.bucket(cluster, place, context.signal)
    : hostFiles(context.host(place), context.signal)

/** Like `filesAt`, for a caller that only reads. */
export const readableAt = (context: DestinationContext, cluster: string, place: string): ReadableFiles =>
  place === workersMachine ? workerFiles : filesAt(context, cluster, place)

/** Joins a directory and a name. The root of a bucket is the directory "". */
export const pathIn = (directory: string, name: string): string =>
  directory === '' ? name : `${directory}/${name}`

export const directoryOf = (path: string): string => (path.includes('/') ? dirname(path) : '')

/** Reads a file into memory. Throws `ActionError` if it is larger than `mostBytes`. */
export async function readWhole(files: ReadableFiles, path: string, mostBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of files.read(path)) {
    bytes += chunk.length
    if (bytes > mostBytes) throw new ActionError(`${files.label(path)} is larger than ${mostBytes} bytes.`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

async function sendTo(
  host: RemoteHost,
  path: string,
  [script, verb]: readonly [string, string],
  read: () => Readable,
  signal: AbortSignal,
) {
  const label = `${path} on ${host.name}`
  const exited = await pipeTo(host, label, ['sh', '-c', script, 'files', path], read, signal)
  if (exited.code !== 0) throw new ActionError(`${label} could not be ${verb}: ${whyFailed(exited)}.`)
}

/** Like `StoredFiles.put`, for content of any size. */
export const putStream = (host: RemoteHost, path: string, read: () => Readable, signal: AbortSignal) =>
  sendTo(host, path, [putScript, 'written'], read, signal)

export function hostFiles(host: RemoteHost, signal: AbortSignal): StoredFiles {
  const label = (path: string): string => `${path} on ${host.name}`
  return {
    label,
    size: (path) => measureSize(host, path),
    read: (path) => streamOutput(host, ['cat', '--', path], label(path), signal),
    async *list(directory, after = '') {
      let rest = ''
      const argv = ['sh', '-c', listScript, 'list', directory, after]
      for await (const chunk of streamOutput(host, argv, label(directory), signal)) {
        const lines = `${rest}${chunk.toString('latin1')}`.split('\n')
        rest = lines.pop() ?? ''
        yield* lines
      }
    },
    put: (path, content) => putStream(host, path, () => Readable.from([content]), signal),
    async remove(directory, names) {
      const lines = Buffer.from(names.map((name) => `${name}\n`).join(''))
      await sendTo(host, directory, [removeScript, 'cleared'], () => Readable.from([lines]), signal)
      return true
    },
  }
}

/** Arguments: directory, name to start after. */
const listScript = String.raw`
existing=$1
until [ -e "$existing" ]; do existing=$(dirname -- "$existing"); done
[ -d "$existing" ] || { echo "$existing is not a directory" >&2; exit 1; }
[ -x "$existing" ] || { echo "permission denied for $existing" >&2; exit 1; }
[ "$existing" = "$1" ] || exit 0
names=$(LC_ALL=C ls -- "$1") || exit 1
printf '%s\n' "$names" | LC_ALL=C awk -v after="x$2" '"x" $0 > after'
`

/** Argument: path. Writes to a hidden temporary file first, so that `ls` never lists a partial file. */
const putScript = String.raw`${durableFunctions}
umask 077
directory=$(dirname "$1") && make_directory "$directory" && part=$directory/.part-$$ || exit 1
trap 'rm -f "$part"' EXIT
cat >"$part" && commit "$part" "$1"
`

/** Argument: directory, which is also removed if it ends up empty. Stdin: file names without a path. */
const removeScript = String.raw`${durableFunctions}
[ -e "$1" ] || exit 0
cd -- "$1" || exit 1
xargs rm -f -- && { cd / && rmdir -- "$1" 2>/dev/null; flush_entry "$1"; }
`

export const workerFiles: BucketFiles = {
  label: (path) => `${path} on the worker's machine`,
  async size(path) {
    const file = await openOwn(path).catch((error: unknown) => {
      if (error instanceof Error && errorCodeOf(error.cause) === 'ENOENT') return undefined
      throw error
    })
    try {
      const found = await file?.stat()
      return found?.isFile() ? found.size : undefined
    } finally {
      await file?.close()
    }
  },
  async *read(path) {
    const file = await openOwn(path)
    try {
      yield* file.createReadStream()
    } catch (cause) {
      throw unreadable(path, cause)
    }
  },
  async *list(directory, after = '') {
    const names = await readdir(directory).catch((cause: unknown) => {
      if (errorCodeOf(cause) === 'ENOENT') return []
      throw unreadable(directory, cause)
    })
    yield* names.filter((name) => name > after).toSorted()
  },
  put: (path, content) => changeOwn(path, () => replaceFile(path, content, { mode: 0o600 })),
  upload: (path, content, leftovers) =>
    changeOwn(path, async () => {
      const paths = (await readdir(dirname(path))).map((name) => pathIn(dirname(path), name))
      for (const part of paths) if (part.startsWith(leftovers) && part.endsWith('.part')) removeFile(part)
      await replaceFromStream(path, content)
    }),
  async remove(directory, names) {
    for (const path of names.map((name) => pathIn(directory, name)))
      await changeOwn(path, () => removeFile(path))
    return true
  },
}

async function changeOwn(path: string, change: () => Promise<void> | void): Promise<void> {
  try {
    makeDirectory(dirname(path), 0o700)
    await change()
  } catch (cause) {
    const why = errorCodeOf(cause) || messageOf(cause)
    throw new ActionError(`${workerFiles.label(path)} cannot be written (${why}).`, { cause })
  }
}

/** Opens with O_NONBLOCK, because opening a named pipe would otherwise block until there is a writer. */
const openOwn = (path: string) =>
  open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch((cause: unknown) => {
    throw unreadable(path, cause)
  })

const unreadable = (path: string, cause: unknown): ActionError =>
  new ActionError(`${workerFiles.label(path)} cannot be read (${errorCodeOf(cause) || messageOf(cause)}).`, {
    cause,
  })
