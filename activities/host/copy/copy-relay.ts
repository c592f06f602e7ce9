import { ActionError } from '../../common/failure.ts'
import { isConnectionDropped } from '../ssh/hosts.ts'
import type { CopyPlan } from './copy-plan.ts'
import { readArgv, receiveArgv } from './copy-script.ts'
import type { CopyRoute, SentRanges, Transfer } from './copy-transfer.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

/** Relays blocks through this process. Used when the source cannot reach the destination. */
export async function relay(
  transfer: Transfer,
  plan: CopyPlan,
  files: readonly string[],
  token: string,
  route: CopyRoute,
): Promise<SentRanges> {
  const { from, fromPath, to, toDir, signal, bytesPerSecond } = transfer
  let bytes = 0
  for (const range of plan.ranges) {
    const request = `put ${files.indexOf(range.path) + 1} ${range.block}`
    const writing = [...receiveArgv(toDir, token), request]
    try {
      const { code, stderr } = await to.receiveFrom(
        from,
        readArgv(fromPath, range, bytesPerSecond),
        writing,
        signal,
      )
      if (code !== 0)
        throw new ActionError(`Could not write ${range.path} on ${to.name}: ${redactedEnd(stderr, 500)}`)
    } catch (error) {
      if (signal?.aborted !== true && isConnectionDropped(error))
        return { bytes, route, problem: error.message }
      throw error
    }
    bytes += range.bytes
    transfer.report({ phase: 'sending', doneBytes: bytes, totalBytes: plan.sendBytes })
  }
  return { bytes, route }
}
