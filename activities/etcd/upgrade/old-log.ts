import { minorOf } from '../client/versions.ts'
import { ActionError } from '../../common/failure.ts'
import { whyFailed } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'
import type { EtcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'
import { readPeerHistory, reusesPeerUrl } from './moves-in-log.ts'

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

/** What a log must not contain: entries that 3.7 cannot read, or a reuse of peer URLs, including those that are `coming`. */
export type LogFlaw = 'format' | { readonly coming: readonly string[] }

/** What keeps the next minor version from replaying the log of a member that runs `version`. */
export const flawForUpgrade = (version: string): LogFlaw => (minorOf(version) < 6 ? { coming: [] } : 'format')

export async function hasOldLog(
  { name: host, remote, layout }: EtcdHost,
  flaw: LogFlaw,
  walDir = `${layout.dataDir}/member/wal`,
): Promise<boolean> {
  const words = [layout.dataDir, walDir, flaw === 'format' ? flaw : 'peers']
  const exited = await askScript(remote, lookScript, words, { timeoutMs: 120_000 })
  const [, snapshotVersion = '', oldForm] = /^snapshot=(\S*)\nold=(yes|no)$/m.exec(exited.stdout) ?? []
  if (exited.code !== 0 || oldForm === undefined)
    throw new ActionError(`The write-ahead log of etcd on ${host} could not be read: ${whyFailed(exited)}.`)
  return flaw === 'format'
    ? needsRenewal({ snapshotVersion, oldForm: oldForm === 'yes' })
    : reusesPeerUrl(readPeerHistory(exited.stdout), flaw.coming)
}

const lookScript = shellScript('etcd/upgrade/old-log.sh')
