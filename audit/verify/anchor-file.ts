import { open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { flushDirectory } from '../../disk/durable.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { anchorLine, readAnchors, type AnchorTarget } from './anchor-line.ts'
import { storeErrorCode } from '../record/failure.ts'

/**
 * Copies the checkpoints of one audit log to a file, one per line. Ideally the file is on another machine, and this
 * machine can only append to it.
 */
export function anchorFile(path: string): AnchorTarget {
  return {
    name: path,
    async last(archive) {
      const last = readAnchors(await tailOf(path)).at(-1)
      if (last === undefined) return 0
      for await (const { checkpoint, hash } of archive.checkpoints(undefined, last.n - 1))
        if (checkpoint.n === last.n && hash === last.hash) return last.n
        else break
      throw new Error(
        `its last checkpoint, ${last.n}, differs from the one in ${archive.name}. Either the file belongs to another audit log, or the audit log was modified. Verify it with --anchors`,
      )
    },
    async put(checkpoints) {
      const lines = checkpoints.map((checkpoint) => `${anchorLine(checkpoint)}\n`).join('')
      await closeAfter(await open(path, 'a', 0o644), async (file) => {
        // A full disk may have truncated the last line. Readers ignore that line, but the next one must not be joined
        // to it.
        const cut = (await tailOf(path)).slice(-1)
        await file.appendFile(cut === '' || cut === '\n' ? lines : `\n${lines}`)
        await file.sync()
      })
      flushDirectory(dirname(path))
    },
  }
}

/** Much longer than any one line. */
const TAIL_BYTES = 64 * 1024

/** Reads the end of a file. Returns "" when the file does not exist. */
async function tailOf(path: string): Promise<string> {
  const file = await open(path, 'r').catch((error: unknown) => {
    if (storeErrorCode(error) !== 'ENOENT') throw error
  })
  if (file === undefined) return ''
  return closeAfter(file, async () => {
    const { size } = await file.stat()
    const length = Math.min(size, TAIL_BYTES)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length)
    return buffer.subarray(0, bytesRead).toString()
  })
}
