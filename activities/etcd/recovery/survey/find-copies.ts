import { attempt, RefusedError } from '../../../common/failure.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import type { RestorePoint } from '../../backup/continuous/point.ts'
import { lostCopies, noHistory } from '../../backup/history/copy.ts'
import { lineageIn } from '../../backup/history/expected.ts'
import { setAsideByRestore } from '../../diagnosis/observe/moves.ts'
import { compareCopies, type Examined, findStranded, sideOfCopy } from './compare-copies.ts'
import { hashCopies } from './hash-copies.ts'
import { type Copy, isInPlace, placeOf } from './copy.ts'
import { examineSnapshot, findBestBackups, findSnapshotsOfStops } from './find-backups.ts'
import { findDataInPlace, type FoundData, listAside, withDatabase, withLog } from './find-data.ts'
import { type Surroundings, standingAmong, standingByHash, standingInLineage } from './standing.ts'

export interface CopySearch {
  /** The copy that an operator has named. At most one of `path` and `directory` is set. */
  readonly named: Readonly<Record<'host' | 'path' | 'directory', string>>
  readonly verify: number
  readonly mostBytes: number
  /** False if the directories that were moved aside can wait for a later survey. */
  readonly readsAside: boolean
  readonly comparesMembers: boolean
}

/** Finds and compares all copies of the cluster's data. Reads a database only if a decision can depend on it. */
export async function findCopies(scope: ClusterScope, around: Surroundings, search: CopySearch) {
  const { seen, found } = around
  const { named, verify, mostBytes } = search
  const history = seen.history ?? noHistory
  const reachable = seen.hosts.filter((one) => one.reachable).map(({ host }) => host)
  const lost = lostCopies(history).flatMap(({ kind, path }) => (kind === 'backup' ? path : []))
  const findingData = findData(scope, around, search)
  const inPlace = seen.hosts
    .filter(({ data }) => data === 'there')
    .map((one) => (one.status ?? one.database)?.revision)
  const needsChanges = (point: RestorePoint) => dependsOnChanges(inPlace, point)
  const [data, backups, ofStops, snapshot] = await Promise.all([
    findingData,
    findBestBackups(scope, found, { lost, verify, mostBytes, needsChanges }),
    findSnapshotsOfStops(scope, reachable, found),
    named.path === '' ? undefined : examineSnapshot(scope, found, { host: named.host, path: named.path }),
  ])
  const isNamed = ({ copy }: Examined) =>
    placeOf(copy) === [named.host, named.path || named.directory].filter(Boolean).join(':')
  const listed = [...backups.copies, ...ofStops]
  const own = listed.find(isNamed)
  // A snapshot that is named is restored without later changes.
  const kept = snapshot && own && own.copy.revision === snapshot.copy.revision
  const first = [
    ...data.copies,
    ...(snapshot ? listed.filter((one) => one !== own) : listed),
    ...(snapshot
      ? [kept ? { ...snapshot, copy: { ...snapshot.copy, standing: own.copy.standing } } : snapshot]
      : []),
  ].map((one: Examined) => withAncestry(one, around))
  const ranked = first.map((one) => ({
    ...one,
    copy: { ...one.copy, standing: standingAmong(one, first, around) },
  }))
  const read = await Promise.all(
    ranked.map(async (one): Promise<Examined | []> => {
      const { copy } = one
      if (copy.kind === 'backup' || !copy.aside) return one
      if (!isNamed(one) && !isWorthReading(copy, ranked, around))
        return copy.standing === 'candidate' ? { ...one, copy: { ...copy, standing: 'unused' } } : one
      const opened = await withDatabase(etcdHost({ ...scope, host: copy.host }, scope.context), {
        ...one,
        copy,
      })
      return opened.copy.revision === undefined ? [] : opened
    }),
  )
  const all = read.flat()
  const isInDoubt =
    search.comparesMembers ||
    all.some(({ reversals = 0 }) => reversals > 0) ||
    ofStops.length + setAsideByRestore(seen.hosts).length > 0 ||
    all.some((one) => one.copy.standing === 'candidate' && sideOfCopy(one, all, history) === 'apart')
  const hashes = await hashCopies(scope, seen.hosts, all, {
    isInDoubt,
    isDown: seen.quorum.recoverable,
    isMixed: isInDoubt && seen.quorum.lost === 'no' && !(seen.etcd.agree && seen.etcd.comparable),
    ofMembers: search.comparesMembers,
  })
  const compared = compareCopies(all, history, hashes)
  const copies = compared.map((one) => ({ ...one, standing: standingByHash(one, compared, hashes) }))
  const chosen = named.host === '' ? undefined : copies[all.findIndex(isNamed)]
  if (named.directory !== '' && !chosen)
    throw new RefusedError(`${named.directory} on ${named.host} is not a data directory that can be read.`, {
      code: 'restore-impossible',
    })
  return {
    ...backups,
    copies,
    named: chosen,
    stranded: findStranded(seen.hosts, all),
    historyUnknown: data.unknown,
  }
}

/** True if a member may be ahead of the snapshot, so that only the changes make the backup the better source. */
const dependsOnChanges = (revisions: readonly (number | undefined)[], point: RestorePoint): boolean =>
  revisions.every((one = 0) => one < point.revision) &&
  revisions.some((one = Infinity) => one > point.snapshotRevision)

async function findData(scope: ClusterScope, around: Surroundings, { named, readsAside }: CopySearch) {
  const unknown: string[] = []
  const findAside = async (host: string): Promise<readonly FoundData[]> => {
    const target = etcdHost({ ...scope, host }, scope.context)
    const directory = (named.host === host && named.directory) || undefined
    const listed = await attempt(() => listAside(target, directory))
    if ('why' in listed)
      unknown.push(`Could not check for directories that were moved aside on ${host}: ${listed.why}`)
    const all: FoundData[] = []
    // One at a time, because a log can have 64 MB.
    for (const one of 'value' in listed ? listed.value.map(placed) : [])
      all.push(
        one.copy.standing === 'candidate' || one.copy.path === directory ? await withLog(target, one) : one,
      )
    return all
  }
  const placed = (one: FoundData): FoundData => ({
    ...one,
    copy: { ...one.copy, standing: standingInLineage(one.copy, around) },
  })
  const hosts = around.seen.hosts.filter(({ reachable }) => reachable && readsAside)
  const [inPlace, ...aside] = await Promise.all([
    findDataInPlace(scope, around.seen),
    ...hosts.map(({ host }) => findAside(host)),
  ])
  return { copies: [...inPlace.map(placed), ...aside.flat()], unknown }
}

function withAncestry(one: Examined, { found }: Surroundings): Examined {
  const { clusterId, timeline } = one.copy
  if (clusterId === undefined) return one
  const lineage = lineageIn(found, clusterId)
  return {
    ...one,
    ancestry: lineage.history,
    copy: { ...one.copy, timeline: timeline ?? lineage.eras[0]?.id },
  }
}

/** The source of an earlier restore is of no use as long as a copy of the restored cluster is left. */
const isWorthReading = (copy: Copy, all: readonly Examined[], { clusterId, found }: Surroundings): boolean =>
  copy.standing === 'candidate' &&
  (!found.lineage.eras
    .slice(1)
    .some((era) => era.clusterId === copy.clusterId && era.clusterId !== clusterId) ||
    !all.some(
      (one) => one.copy.clusterId === clusterId && (isInPlace(one.copy) || one.copy.kind === 'backup'),
    ))
