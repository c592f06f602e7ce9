import { constants } from 'node:fs'
import { access, readFile, realpath, stat, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { type Answer, no, unknown, yes } from '../common/answer.ts'

/**
 * Answers whether the worker can replace a file as `WorkerFiles.replace` does: with a copy and a new file beside it, and a
 * rename. Changes nothing.
 */
export async function canReplace(file: string): Promise<Answer> {
  try {
    const why = await obstacle(file)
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
  const [own, parent, space] = await Promise.all([stat(file), stat(directory), statfs(directory)])
  const user = process.getuid?.() ?? 0
  if ((parent.mode & sticky) !== 0 && ![0, own.uid, parent.uid].includes(user))
    return 'only its owner may replace a file in that directory'
  if (await isMountPoint(await realpath(file))) return 'the file itself is a mount point'
  const blocks = user === 0 ? space.bfree : space.bavail
  const isFull = space.blocks > 0 && blocks < 2 * Math.ceil((own.size + 1024) / space.bsize)
  return isFull ? 'its file system is full' : undefined
}

const sticky = 0o1000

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

/** A file that is mounted into a container cannot be renamed over. Source: rename(2), EBUSY; proc_pid_mountinfo(5). */
async function isMountPoint(path: string): Promise<boolean> {
  if (process.platform !== 'linux') return false
  const lines = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n')
  const unescaped = (text = '') =>
    text.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)))
  return lines.some((line) => unescaped(line.split(' ')[4]) === path)
}
