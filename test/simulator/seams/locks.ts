import type { Environment } from '../../../activities/engine/action/environment.ts'
import { type MarkedChange, requireLocks } from '../../../activities/engine/execute/run-lock.ts'
import { callLeaseScript } from '../../../activities/host/files/marks.ts'
import type { OwnLocks } from '../../../worker/locks/holder.ts'
import { LockLeases } from '../../../worker/locks/marks.ts'
import type { LockMemo } from '../../../workflows/contract/lock.ts'
import { always, standIn } from './stand-in.ts'

/** No other installation holds a lock lease. A worker can only know that from the hosts that it reaches. */

standIn(callLeaseScript, always([]))

/** Lets each change ask the hosts, as if the worker had just renewed the lease of its run. */
export function requireLockLeases(environment: Environment): void {
  const real: typeof requireLocks = standIn(requireLocks, (locked, held, signal) => {
    const whyNotAlone = async (change: MarkedChange) => {
      // Other changes go on without the silent hosts, and asking for them would only cost time.
      if (!change.harms || change.quorum === 'lost') return undefined
      const locks = { holder: async () => ({ key: change.key }) as LockMemo } as Partial<OwnLocks> as OwnLocks
      return new LockLeases(environment, locks).whyNotAlone(change, signal)
    }
    return real(locked, { ...held, whyNotAlone }, signal)
  })
}
