import { constants } from 'node:fs'
import { copyFile, readFile, rename, writeFile } from 'node:fs/promises'
import type { WorkerFiles } from '../action/action.ts'
import { encodedLike } from '../../common/text-file.ts'
import { errorCodeOf } from '../../../dsl/util/text.ts'

/** Writes real files. `previewFiles` replaces it in a plan. */
export const workerFiles: WorkerFiles = {
  async replace(file, text, copy) {
    await copyOnce(file, copy)
    const next = `${file}.quorate-new`
    await writeFile(next, encodedLike(await readFile(file), text))
    await rename(next, file)
  },
}

async function copyOnce(file: string, copy: string): Promise<void> {
  try {
    await copyFile(file, copy, constants.COPYFILE_EXCL)
  } catch (error) {
    if (errorCodeOf(error) !== 'EEXIST') throw error
  }
}
