import { randomUUID } from 'node:crypto'
import {
  closeSync,
  existsSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { open, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { errorCodeOf } from '../dsl/util/text.ts'

/**
 * Changes files on this machine. When a function returns, its change survives a power failure. The functions other than
 * `createFileFrom` are synchronous, so nothing else in the process sees a file half-written. `durable-functions.sh` does the same on hosts.
 */

type Content = string | Uint8Array

interface FileOptions {
  /** The mode of a new file, before the umask applies. Default 0o666. */
  readonly mode?: number
  /** Changes the new file before it gets its name, for example to set its owner. */
  readonly prepare?: (descriptor: number) => void
}

/** Creates a directory and its parents. */
export function makeDirectory(path: string, mode = 0o777): void {
  if (existsSync(path)) return
  const parent = dirname(resolve(path))
  makeDirectory(parent, mode)
  mkdirSync(path, { recursive: true, mode })
  flushDirectory(parent)
}

/** Creates or replaces a file. A power failure leaves either the old or the new content. */
export const replaceFile = (path: string, content: Content, options: FileOptions = {}): void =>
  throughDraft(path, content, options, renameSync)

/** Like `replaceFile`, for content of any size, and so not synchronous. Only the owner can read the file. */
export async function replaceFromStream(path: string, content: AsyncIterable<Content>): Promise<void> {
  const draft = `${path}.part`
  try {
    await writeFile(draft, content, { mode: 0o600, flush: true })
    await rename(draft, path)
  } finally {
    await rm(draft, { force: true })
  }
  flushDirectory(dirname(path))
}

/** Creates a file with its whole content. Throws an error with the code `EEXIST` if it exists. */
export const createFile = (path: string, content: Content, options: FileOptions = {}): void =>
  throughDraft(path, content, options, (draft) => {
    if (!tryLink(draft, path)) write(path, 'wx', content, options)
  })

/** Like `createFile`, for content of any size. If `content` throws, nothing is created. */
export async function createFileFrom(
  path: string,
  content: AsyncIterable<Uint8Array>,
  { mode }: Pick<FileOptions, 'mode'>,
): Promise<void> {
  const draft = draftOf(path)
  const file = await open(draft, 'wx', mode)
  try {
    await writeFile(file, content)
    await file.sync()
    if (!tryLink(draft, path)) {
      // Take the name first, because a rename would replace another file.
      write(path, 'wx', '', {})
      renameSync(draft, path)
    }
  } finally {
    await file.close()
    rmSync(draft, { force: true })
  }
  flushDirectory(dirname(path))
}

/** Returns false without hard links, as on FAT and some shared folders. Source: link(2), EPERM. */
function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to)
    return true
  } catch (error) {
    if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(errorCodeOf(error))) throw error
    return false
  }
}

/** Writes a file in place, which preserves its links, owner and mounts. A power failure meanwhile can damage it. */
export function overwriteFile(path: string, content: Content, options: FileOptions = {}): void {
  write(path, 'w', content, options)
  flushDirectory(dirname(path))
}

/** Appends to a file, creating it if necessary. */
export function appendToFile(path: string, content: Content, options: FileOptions = {}): void {
  write(path, 'a', content, options)
  flushDirectory(dirname(path))
}

/** Removes a file if it exists. */
export function removeFile(path: string): void {
  if (!existsSync(path)) return
  rmSync(path, { force: true })
  flushDirectory(dirname(path))
}

/**
 * Flushes the names in a directory, which flushing a file does not do. Some file systems cannot, and a directory
 * without read permission cannot be opened. Source: fsync(2).
 */
export function flushDirectory(path: string): void {
  try {
    withOpen(path, 'r', undefined, fsyncSync)
  } catch (error) {
    if (!['EINVAL', 'ENOTSUP', 'EACCES', 'EISDIR', 'EPERM'].includes(errorCodeOf(error))) throw error
  }
}

/** True for the name of a temporary file, which a power failure can leave behind. */
export const isDraft = (name: string): boolean => name.startsWith(DRAFT)

const DRAFT = '.quorate-new-'

/** Several processes may share the directory. */
const draftOf = (path: string): string => `${dirname(path)}/${DRAFT}${randomUUID()}`

function throughDraft(
  path: string,
  content: Content,
  options: FileOptions,
  name: (draft: string, path: string) => void,
): void {
  const draft = draftOf(path)
  try {
    write(draft, 'wx', content, options)
    name(draft, path)
  } finally {
    rmSync(draft, { force: true })
  }
  flushDirectory(dirname(path))
}

function write(
  path: string,
  flags: 'w' | 'wx' | 'a',
  content: Content,
  { mode, prepare }: FileOptions,
): void {
  // Truncate afterwards, so that the file is never empty and a full disk has the old blocks to write to.
  const keepsBlocks = flags === 'w' && statSync(path, { throwIfNoEntry: false })?.isFile() === true
  withOpen(path, keepsBlocks ? 'r+' : flags, mode, (descriptor) => {
    writeFileSync(descriptor, content)
    if (keepsBlocks) ftruncateSync(descriptor, Buffer.byteLength(content))
    prepare?.(descriptor)
    // A pipe or terminal, such as /dev/stdout, cannot be flushed.
    if (fstatSync(descriptor).isFile()) fsyncSync(descriptor)
  })
}

function withOpen(
  path: string,
  flags: string,
  mode: number | undefined,
  use: (descriptor: number) => void,
): void {
  const descriptor = openSync(path, flags, mode)
  try {
    use(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
