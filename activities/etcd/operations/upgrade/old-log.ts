import { minorOf } from '../../access/client/versions.ts'
import { ActionError } from '../../../common/failure.ts'
import { whyFailed } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'
import { readPeerHistory, reusesPeerUrl } from './moves-in-log.ts'

/** The part of the log that a member replays at startup. */
export interface LogBeginning {
  /** The cluster version at the time of the newest raft snapshot; "" without a snapshot. */
  readonly snapshotVersion: string
  /** True if the log after that snapshot has entries in the format of 3.5 and earlier. */
  readonly oldForm: boolean
}

/**
 * Returns true if etcd 3.7 would panic on a 3.6 member's log ("unmarshal should never fail"). At startup, etcd replays
 * the log from its latest raft snapshot, and 3.7 cannot parse the membership and version entries that 3.5 wrote. A
 * small cluster upgraded from 3.5 to 3.6 can still contain such entries because 3.6 takes a snapshot only every 10,000
 * entries (observed with 3.5.35, 3.6.16 and 3.7.3). If the cluster version was already 3.6 when the snapshot was taken,
 * no later entry has the old format.
 */
export function needsRenewal({ snapshotVersion, oldForm }: LogBeginning): boolean {
  const isNewSnapshot = snapshotVersion !== '' && minorOf(snapshotVersion) >= 6
  return oldForm && !isNewSnapshot
}

/**
 * The problem to search a log for: entries that 3.7 cannot parse, or reused peer URLs (including those in `coming`).
 */
export type LogFlaw = 'format' | { readonly coming: readonly string[] }

/** Returns the problem that could prevent the next minor version from replaying a log written by `version`. */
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
    throw new ActionError(`Could not read etcd's write-ahead log on ${host}: ${whyFailed(exited)}.`)
  return flaw === 'format'
    ? needsRenewal({ snapshotVersion, oldForm: oldForm === 'yes' })
    : reusesPeerUrl(readPeerHistory(exited.stdout), flaw.coming)
}

const lookScript = shellScript('etcd/operations/upgrade/old-log.sh')
