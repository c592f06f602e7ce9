import { constants } from 'node:fs'
import { access, lstat, realpath, stat, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { type Answer, no, unknown, yes } from '../common/answer.ts'
import type { ActionContext } from '../engine/action/action.ts'

/** Where a run keeps a file as it was before: beside the file, or beside the target of a link. */
export async function copyOf(file: string, { run }: ActionContext): Promise<string> {
  return `${(await lstat(file)).isSymbolicLink() ? await realpath(file) : file}.quorate-${run.key}`
}

/** Answers whether the worker can change a file, or else keep the change in the record. Changes nothing. */
export async function canChange(file: string, { files }: ActionContext): Promise<Answer> {
  const replacing = await canReplace(file)
  if (replacing.is === 'yes' || files.shared === undefined) return replacing
  const keeping = await files.shared.canKeep()
  if (keeping.is === 'yes') return yes
  return { is: keeping.is, why: `${replacing.why} The record cannot keep the change instead: ${keeping.why}` }
}

/** True if a change goes into the file. Root could write a file without any write permission, which nobody means. */
export async function isToWrite(file: string, { files }: ActionContext): Promise<boolean> {
  if ((await canReplace(file)) !== yes) return false
  return ((await stat(file)).mode & 0o222) !== 0 || (await files.shared?.canKeep()) !== yes
}

/** Answers whether `WorkerFiles.replace` can work: it puts a copy and a new file beside the file. */
async function canReplace(file: string): Promise<Answer> {
  try {
    const why = await obstacle(await realpath(file))
    return why === undefined
      ? yes
      : no(
          `The run must change ${file}, and the worker cannot: ${why}. Give the worker a file in a directory that it may write to.`,
        )
  } catch (error) {
    if (errorCodeOf(error) === '') throw error
    return unknown(
      `It is unknown whether the worker can change ${file} (${errorCodeOf(error)}). Check that file.`,
    )
  }
}

async function obstacle(file: string): Promise<string | undefined> {
  const directory = dirname(file)
  const denied = (await whyDenied(directory, 'its directory')) ?? (await whyDenied(file, 'the file'))
  if (denied !== undefined) return denied
  const [own, space] = await Promise.all([stat(file), statfs(directory)])
  const blocks = (process.getuid?.() ?? 0) === 0 ? space.bfree : space.bavail
  const isFull = space.blocks > 0 && blocks < 2 * Math.ceil((own.size + 1024) / space.bsize)
  return isFull ? 'its file system is full' : undefined
}

async function whyDenied(path: string, what: string): Promise<string | undefined> {
  try {
    await access(path, constants.W_OK)
    return undefined
  } catch (error) {
    const code = errorCodeOf(error)
    if (code === 'EROFS') return 'its file system is read-only'
    if (code === 'EACCES' || code === 'EPERM') return `${what} is read-only`
    throw error
  }
}
