import { minorOf } from '../client/versions.ts'
import { ActionError } from '../../common/failure.ts'
import { whyFailed } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'
import type { EtcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'

/** The part of the log that a member reads when it starts. */
export interface LogBeginning {
  /** The cluster version at the time of the newest raft snapshot; "" without a snapshot. */
  readonly snapshotVersion: string
  /** True if the log after that snapshot has entries in the format of 3.5 and earlier. */
  readonly oldForm: boolean
}

/**
 * Returns true if etcd 3.7 would panic on the log of a 3.6 member ("unmarshal should never fail"). When etcd starts, it
 * reads the log after its newest raft snapshot, and 3.7 cannot read the entries about members and versions that 3.5 wrote.
 * A small cluster that was upgraded from 3.5 to 3.6 can still have such entries, because 3.6 takes a snapshot only every
 * 10,000 entries (seen with 3.5.35, 3.6.16 and 3.7.3). If the cluster version was 3.6 at the time of the snapshot, no
 * later entry has the old format.
 */
export function needsRenewal({ snapshotVersion, oldForm }: LogBeginning): boolean {
  const isNewSnapshot = snapshotVersion !== '' && minorOf(snapshotVersion) >= 6
  return oldForm && !isNewSnapshot
}

/** Reads the log of a member and applies `needsRenewal`. */
export async function hasOldLog({ name: host, remote, layout }: EtcdHost, walDir?: string): Promise<boolean> {
  const words = [layout.dataDir, walDir ?? `${layout.dataDir}/member/wal`]
  const exited = await askScript(remote, lookScript, words, { timeoutMs: 120_000 })
  const [, snapshotVersion = '', oldForm] = /^snapshot=(\S*)\nold=(yes|no)$/m.exec(exited.stdout) ?? []
  if (exited.code !== 0 || oldForm === undefined)
    throw new ActionError(`The write-ahead log of etcd on ${host} could not be read: ${whyFailed(exited)}.`)
  return needsRenewal({ snapshotVersion, oldForm: oldForm === 'yes' })
}

const lookScript = shellScript('etcd/upgrade/old-log.sh')
