import { attempt } from '../../../common/failure.ts'
import { readDatabase } from '../../access/database/read-database.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { type ClusterScope, type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { committedTo } from '../../backup/history/compare-logs.ts'
import { listMovedLogs } from '../../backup/history/moved-aside.ts'
import type { Observation, ObservedHost } from '../../diagnosis/observe/observation.ts'
import { classifyHost, clusterOn, obstacleOf } from '../../diagnosis/rules/standing.ts'
import type { Examined } from './compare-copies.ts'
import type { DirectoryCopy } from './copy.ts'

/** Finds the data directories on the hosts: those of etcd, and those that a run or a person has moved aside. */

export type FoundData = Examined<DirectoryCopy>

const plain = {
  standing: 'candidate',
  evidence: 'claimed',
  latestKeys: [],
  versus: {},
} satisfies Partial<DirectoryCopy>

/** Returns the usable data in each host's data directory. The logs of healthy followers are not read. */
export async function findDataInPlace(scope: ClusterScope, seen: Observation): Promise<readonly FoundData[]> {
  const isFollower = ({ host, member }: ObservedHost) =>
    !seen.etcd.split && seen.etcd.byName[member]?.healthy === true && host !== seen.history?.served.host
  const found = seen.hosts
    .filter(({ reachable, data, status }) => reachable && (data === 'there' || status))
    .map((one) => examine(etcdHost({ ...scope, host: one.host }, scope.context), one, !isFollower(one)))
  return (await Promise.all(found)).flat()
}

async function examine(target: EtcdHost, seen: ObservedHost, readsLog: boolean): Promise<FoundData | []> {
  const { host, path, status, memberId, database, lastStart } = seen
  const isRunning = status !== undefined || seen.open === 'yes'
  const own = { ...plain, host, path, isRunning, clusterId: clusterOn(seen) || undefined }
  if (seen.walElsewhere !== '') return []
  if (memberId === '') {
    const copy = { ...own, kind: 'database', memberId: status?.memberId, revision: status?.revision } as const
    const found = isRunning ? { copy } : await withDatabase(target, { copy })
    // An etcd that fails to join leaves an empty database behind.
    // The database of one that runs without its log and without a leader can be read once it has stopped.
    const isUnread = isRunning && !status && obstacleOf(seen, 'log-deleted') !== undefined
    return isUnread || found.copy.revision ? found : []
  }
  const isDamaged = classifyHost(seen) === 'damaged'
  if (!isRunning && !database && !seen.isDeferred) return []
  if (isDamaged && (seen.damage !== '' || lastStart.cause === 'damagedDatabase')) return []
  const facts = { ...own, memberId, revision: (status ?? database)?.revision }
  const evidence = database ? 'read' : 'claimed'
  if (isDamaged) return { copy: { ...facts, evidence, kind: 'database' } }
  const read = seen.segment ?? (readsLog ? await readLog(target, seen.wal) : undefined)
  const segment = read && committedTo(read, status?.raftIndex)
  const log =
    segment?.end ?? (status && { term: status.raftTerm, index: status.raftIndex, commit: status.raftIndex })
  return { segment, copy: { ...facts, evidence, kind: 'survivor', log } }
}

async function readLog({ remote, context }: EtcdHost, directory: string) {
  const read = await attempt(() => readWalSegment(remote, directory, context.signal))
  return 'value' in read ? read.value : undefined
}

/** Adds the revision of a stopped copy's database, if it can be read. */
export async function withDatabase({ remote: host, layout }: EtcdHost, found: FoundData): Promise<FoundData> {
  const read = await attempt(() => readDatabase({ host, layout, path: found.copy.path }))
  if ('why' in read || 'damage' in read.value) return found
  return { ...found, copy: { ...found.copy, evidence: 'read', revision: read.value.revision } }
}

/** The most directories that runs have moved aside, per host. Older ones are rarely of use. */
const mostAside = 3

/** Lists the directories beside a host's data, without reading their logs or databases. `named` is always included. */
export async function listAside(target: EtcdHost, named?: string): Promise<readonly FoundData[]> {
  const { name: host, remote, layout } = target
  const [{ aside }, logs] = await Promise.all([
    readDataDirectories(remote, layout),
    listMovedLogs(remote, layout.dataDir),
  ])
  const ofRuns = aside.filter(({ path }, at) => at >= aside.length - mostAside || path === named)
  const pathOf = (walDir: string) => walDir.replace(/(\/member)?\/wal$/, '')
  const isListed =
    named === undefined || [...aside.map(({ path }) => path), ...logs.map(pathOf)].includes(named)
  const byHand = await Promise.all(
    [...logs, ...(isListed ? [] : [`${named}/member/wal`])].map(
      async (walDir) =>
        (await readDataDirectories(remote, { dataDir: pathOf(walDir), walDir })).inPlace ?? [],
    ),
  )
  return [...ofRuns, ...byHand.flat()]
    .filter(
      ({ empty, open, partial, identity, path }) =>
        !empty && open !== 'yes' && !partial && (identity ?? path === named),
    )
    .map(({ path, log, identity }) => ({
      copy: {
        ...plain,
        ...identity,
        kind: identity ? 'survivor' : 'database',
        host,
        path,
        aside: { log },
        isRunning: false,
      },
    }))
}

/** Adds the log of a directory that was moved aside. Without one, only its database is of use. */
export async function withLog(target: EtcdHost, found: FoundData): Promise<FoundData> {
  const { copy } = found
  if (copy.kind === 'database' || !copy.aside) return found
  const segment = await readLog(target, copy.aside.log)
  return { ...found, segment, copy: segment ? { ...copy, log: segment.end } : { ...copy, kind: 'database' } }
}
