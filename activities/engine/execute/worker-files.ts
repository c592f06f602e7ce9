import { randomUUID } from 'node:crypto'
import { closeSync, constants, fsyncSync, ftruncateSync, openSync, type Stats, writeFileSync } from 'node:fs'
import { copyFile, open, readFile, realpath, rename, rm, stat } from 'node:fs/promises'
import type { WorkerFiles } from '../action/action.ts'
import { encodedLike } from '../../common/text-file.ts'
import { errorCodeOf } from '../../../dsl/util/text.ts'

/** Writes real files. Planning uses `previewFiles` instead. */
export const workerFiles: WorkerFiles = {
  async replace(given, text, copy) {
    const file = await realpath(given)
    await copyOnce(file, copy)
    const [stats, content] = [await stat(file), encodedLike(await readFile(file), text)]
    if (stats.nlink > 1 || !(await renameOver(file, content, stats))) overwrite(file, content)
  },
}

async function copyOnce(file: string, copy: string): Promise<void> {
  try {
    await copyFile(file, copy, constants.COPYFILE_EXCL)
  } catch (error) {
    if (errorCodeOf(error) !== 'EEXIST') throw error
  }
}

/**
 * Replaces the file atomically. Returns false if the worker cannot set the owner or the file is a mount point. Source:
 * chown(2), rename(2).
 */
async function renameOver(file: string, content: Buffer, { uid, gid, mode }: Stats): Promise<boolean> {
  // Several workers may share the directory.
  const next = `${file}.quorate-new-${randomUUID()}`
  const handle = await open(next, 'wx', 0o600)
  try {
    await handle.writeFile(content)
    await handle.chown(uid, gid)
    await handle.chmod(mode & 0o7777)
    await handle.sync()
    await rename(next, file)
    return true
  } catch (error) {
    if (['EPERM', 'EINVAL', 'ENOTSUP', 'EBUSY'].includes(errorCodeOf(error))) return false
    throw error
  } finally {
    await handle.close()
    await rm(next, { force: true })
  }
}

/** Overwrites the file synchronously, so that no other step in this worker can read it half-written. */
function overwrite(file: string, content: Buffer): void {
  const descriptor = openSync(file, 'r+')
  try {
    writeFileSync(descriptor, content)
    ftruncateSync(descriptor, content.length)
    fsyncSync(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
