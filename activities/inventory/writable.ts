import { constants } from 'node:fs'
import { access, lstat, realpath, stat, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { type Answer, no, unknown, yes } from '../common/answer.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { readText, whyNotRewritable } from '../common/text-file.ts'

/**
 * Returns the path where a run saves the original version of a file. The copy is stored next to the file. For a
 * symlink, it is stored next to the link's target.
 */
export async function savedCopyPath(file: string, { run }: ActionContext): Promise<string> {
  return `${(await lstat(file)).isSymbolicLink() ? await realpath(file) : file}.quorate-${run.key}`
}

/** Checks whether the worker can change a file or, failing that, store the change in the audit log. Read-only. */
export async function canChange(file: string, { files }: ActionContext): Promise<Answer> {
  const replacing = await canReplace(file)
  if (replacing.is === 'yes' || files.shared === undefined) return replacing
  const keeping = await files.shared.canKeep()
  if (keeping.is === 'yes') return yes
  return {
    is: keeping.is,
    why: `${replacing.why} The change cannot be stored in the audit log either: ${keeping.why}`,
  }
}

/**
 * Checks whether to write a change to the file. Avoids writing a read-only file, even though root could, and one with
 * invalid bytes, which would be lost.
 */
export async function shouldWriteFile(file: string, { files }: ActionContext): Promise<boolean> {
  if ((await canReplace(file)) !== yes) return false
  const isSafe = ((await stat(file)).mode & 0o222) !== 0 && !whyNotRewritable(file, await readText(file))
  return isSafe || (await files.shared?.canKeep()) !== yes
}

/**
 * Checks whether `WorkerFiles.replace` can succeed. That method creates a copy and a new file in the same directory.
 */
async function canReplace(file: string): Promise<Answer> {
  try {
    const why = await obstacle(await realpath(file))
    return why === undefined
      ? yes
      : no(
          `The run needs to change ${file}, but the worker cannot write it: ${why}. Use a file in a directory that the worker can write to.`,
        )
  } catch (error) {
    if (errorCodeOf(error) === '') throw error
    return unknown(
      `Could not determine whether the worker can change ${file} (${errorCodeOf(error)}). Check that file.`,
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
