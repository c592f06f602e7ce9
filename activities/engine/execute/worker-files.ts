import { fchmodSync, fchownSync, type Stats } from 'node:fs'
import { readFile, realpath, stat } from 'node:fs/promises'
import type { WorkerFiles } from '../action/action.ts'
import { ActionError } from '../../common/failure.ts'
import { decoded, encodedLike, whyNotRewritable } from '../../common/text-file.ts'
import { createFile, overwriteFile, replaceFile } from '../../../disk/durable.ts'
import { errorCodeOf } from '../../../dsl/util/text.ts'

/** Writes real files. Planning uses `previewFiles` instead. */
export const workerFiles: WorkerFiles = {
  async replace(given, text, copy) {
    const file = await realpath(given)
    const [stats, former] = [await stat(file), await readFile(file)]
    const why = whyNotRewritable(given, decoded(former))
    if (why !== undefined) throw new ActionError(why)
    copyOnce(copy, former, stats)
    const content = encodedLike(former, text)
    if (stats.nlink > 1 || !renameOver(file, content, stats)) overwriteFile(file, content)
  },
}

function copyOnce(copy: string, content: Buffer, { mode }: Stats): void {
  try {
    createFile(copy, content, { mode: 0o600, prepare: (descriptor) => fchmodSync(descriptor, mode & 0o7777) })
  } catch (error) {
    if (errorCodeOf(error) !== 'EEXIST') throw error
  }
}

/**
 * Replaces the file atomically. Returns false if the worker cannot set the owner or the file is a mount point. Source:
 * chown(2), rename(2).
 */
function renameOver(file: string, content: Buffer, { uid, gid, mode }: Stats): boolean {
  const prepare = (descriptor: number): void => {
    fchownSync(descriptor, uid, gid)
    fchmodSync(descriptor, mode & 0o7777)
  }
  try {
    replaceFile(file, content, { mode: 0o600, prepare })
    return true
  } catch (error) {
    if (['EPERM', 'EINVAL', 'ENOTSUP', 'EBUSY'].includes(errorCodeOf(error))) return false
    throw error
  }
}
