import { attempt } from '../../../common/failure.ts'
import type { Backups } from '../snapshots/store.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { readDatabase } from '../../access/database/read-database.ts'
import { readWalSegment } from '../../access/host/wal-end.ts'
import { copyOf, memberKey, type PlacedCopy } from './copy.ts'
import { lineageIn } from './expected.ts'
import { type CopyEvidence, hasOwnWrites, type HistoryPoint, positionInHistory } from './place.ts'
import { compareWithServed } from './served.ts'
import { committedTo } from './compare-logs.ts'

/** A data directory on a host. */
export interface HostData extends CopyEvidence {
  readonly host: string
  readonly path: string
  readonly memberId: string
  /** The directory of its write-ahead log; "" if it cannot be read. */
  readonly wal: string
  /** The commit index that it reports, if it is running. */
  readonly commit?: number | undefined
}

/** Adds the evidence of a directory's log, compared with that of the first serving member that can be read. */
export async function withLogEvidence(serving: readonly EtcdHost[], data: HostData): Promise<HostData> {
  const { context } = serving[0] ?? {}
  if (data.wal === '' || !context) return data
  const own = await attempt(() => readWalSegment(context.host(data.host), data.wal, context.signal))
  if ('why' in own) return { ...data, unread: own.why }
  let unread
  for (const host of serving) {
    const read = await attempt(() => compareWithServed(host, committedTo(own.value, data.commit)))
    if ('value' in read) return { ...data, ...read.value }
    unread ??= read.why
  }
  return { ...data, unread }
}

/** Adds the revision of a stopped member's database. Without a log, nothing else can show that it has more writes. */
export async function withRevision(
  { remote: host, layout, context }: EtcdHost,
  data: HostData,
): Promise<HostData> {
  // The read makes a temporary copy, which a plan must not. The run itself asks if it finds more.
  if (context.isReadOnly) return data
  const read = await attempt(() => readDatabase({ host, layout, path: data.path }))
  if ('why' in read) return { ...data, unread: read.why }
  return 'damage' in read.value ? data : { ...data, revision: read.value.revision }
}

/** True if an operator has accepted the loss of the writes that only this member's data has. */
export function isGivenUp(found: Backups, { clusterId }: HistoryPoint, data: HostData): boolean {
  const lineage = lineageIn(found, clusterId)
  return lineage.eras.some(({ id }) => lineage.record(id)?.givenUp?.includes(memberKey(data)))
}

/**
 * Places a member's data. `lost` lists the backups that the cluster no longer continues. The writes of a member that
 * formed a cluster of its own were never this cluster's, so they do not count as lost. Nor does data whose log ends
 * in term 1: it has never had a leader. `isFormer` if other evidence shows that the data was this cluster's.
 */
export function placeMember(
  data: HostData,
  served: HistoryPoint,
  lost: readonly PlacedCopy[],
  isFormer = false,
): PlacedCopy {
  const { host, path, memberId, clusterId, log } = data
  const place = positionInHistory(data, served, lost.length > 0)
  const wasServed =
    isFormer ||
    lost.some((backup) => backup.clusterId === clusterId) ||
    (clusterId === served.clusterId && log?.mayHaveWrites === true && !log.hasLeft)
  return copyOf(data, {
    kind: 'member',
    host,
    path,
    memberId,
    place,
    // The served data may come from a snapshot that has those writes, and no log shows that.
    ...(clusterId !== served.clusterId && { writes: 0, superseded: false, isUnproven: true }),
    lost: wasServed && data.term !== 1 && hasOwnWrites({ place }),
  })
}
