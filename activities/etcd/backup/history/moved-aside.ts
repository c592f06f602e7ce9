import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from '../../access/host/ask.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { readWalSegment, type WalSegment } from '../../access/host/wal-end.ts'
import { compareLogs, latestKeys } from './compare-logs.ts'
import { type ClusterHistory, copyOf, lostCopies, type PlacedCopy } from './copy.ts'
import { positionInHistory } from './place.ts'

/** Lists the three newest logs in directories such as `DATADIR.bak` and `DATADIR/member.old`, except those of runs. */
const listScript = String.raw`ls -dt "$1"?*/member/wal "$1"/member?*/wal 2>/dev/null | grep -vF "$1.quorate-" | head -n 3`

export async function listMovedLogs(host: RemoteHost, dataDir: string): Promise<readonly string[]> {
  return (await readOutput(host, 'The list of directories', listScript, [dataDir]))
    .split('\n')
    .filter(Boolean)
}

/** Finds directories of the lost history that someone moved aside on a host. `log` is that of the served data. */
export async function findMovedAside(
  { name: host, remote, layout, context }: EtcdHost,
  history: ClusterHistory,
  log: WalSegment | undefined,
): Promise<{ copies: readonly PlacedCopy[]; unknown: readonly string[] }> {
  const copies: PlacedCopy[] = []
  const unknown: string[] = []
  for (const walDir of await listMovedLogs(remote, layout.dataDir)) {
    const path = walDir.replace(/(\/member)?\/wal$/, '')
    const { identity } = (await readDataDirectories(remote, { dataDir: path, walDir })).inPlace ?? {}
    if (!identity) unknown.push(`Could not identify the data in ${host}:${path}.`)
    // Another cluster on this host can have a similar path.
    if (!identity || !lostCopies(history).some(({ clusterId }) => clusterId === identity.clusterId)) continue
    const own = await readWalSegment(remote, walDir, context.signal)
    const evidence = { ...identity, log: log && compareLogs(own, log) }
    const place = positionInHistory(evidence, history.served, true)
    if (place !== 'same' && place !== 'behind')
      copies.push(copyOf(evidence, { kind: 'directory', host, path, place, keys: latestKeys(own.entries) }))
  }
  return { copies, unknown }
}
