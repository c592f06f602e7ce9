import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import { damagedCopies } from '../snapshots/checks.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { type DestinationContext, filesAt, pathIn } from '../snapshots/files.ts'
import type { Repository } from '../snapshots/repository.ts'
import {
  type Chain,
  type ChainBase,
  chainDestinations,
  continuesSnapshot,
  listChains,
  mayContinue,
  revisionOf,
} from './chain.ts'
import { byBeginning, type ChangeSegment, paddedRevision, parseSegmentName, parseSpanName } from './piece.ts'

/** The names in a chain's directory. */
export interface ListedChain extends Chain {
  readonly place: BackupLocation
  /** Sorted by first revision, without those that are known to be damaged. */
  readonly pieces: readonly ChangeSegment[]
  readonly damaged: readonly ChangeSegment[]
  readonly spans: readonly NonNullable<ReturnType<typeof parseSpanName>>[]
}

/** The files in a cluster's destinations, and the recorded results of checks. */
export interface Holdings extends Repository {
  /** Oldest first within each destination. */
  readonly chains: readonly ListedChain[]
}

/** Adds the segments from each of the given snapshots on. A destination that cannot be listed becomes silent. */
export async function listHoldings(
  context: DestinationContext,
  cluster: Cluster,
  found: Repository,
  snapshots: readonly ChainBase[],
): Promise<Holdings> {
  const places = cluster.backup?.continuous
    ? chainDestinations(cluster).filter(({ host }) => !found.silent.includes(host))
    : []
  const damaged = damagedCopies(found.checks)
  const list = async ({ host, directory }: BackupLocation) => {
    const [files, place] = [filesAt(context, cluster.name, host), { host, directory }]
    const chains = await listChains(files, place, cluster.name)
    const listed: ListedChain[] = []
    for (const chain of chains) {
      const own = snapshots.filter(
        (snapshot) =>
          chain ===
          (chains.findLast((one) => mayContinue(one, snapshot)) ??
            chains.findLast(({ clusterId }) => clusterId === snapshot.clusterId)),
      )
      const from = own.reduce((least, one) => Math.min(least, revisionOf(one)), Infinity)
      const names: string[] = []
      if (own.length > 0)
        for await (const name of files.list(chain.directory, paddedRevision(from))) names.push(name)
      const pieces = names.flatMap((name) => parseSegmentName(name) ?? [])
      const spans = names.flatMap((name) => parseSpanName(name) ?? [])
      listed.push(withDamage({ ...chain, place, spans, pieces, damaged: [] }, damaged))
    }
    return listed
  }
  const listed = await Promise.all(
    places.map(async (place) => ({ place, ...(await attempt(() => list(place))) })),
  )
  const failed = listed.flatMap((one) => ('why' in one ? one : []))
  return {
    ...found,
    chains: listed.flatMap((one) => ('value' in one ? one.value : [])),
    silent: [...found.silent, ...failed.map(({ place }) => place.host)],
    unknown: [...found.unknown, ...failed.map(({ why }) => why)],
  }
}

/** Sets apart the segments that are among `copies`, as HOST:PATH. */
export function withDamage(chain: ListedChain, copies: { has(copy: string): boolean }): ListedChain {
  const all = [...chain.pieces, ...chain.damaged].toSorted(byBeginning)
  const isDamaged = ({ name }: ChangeSegment) =>
    copies.has(`${chain.place.host}:${pathIn(chain.directory, name)}`)
  return { ...chain, pieces: all.filter((one) => !isDamaged(one)), damaged: all.filter(isDamaged) }
}

/** Returns the chain that continues a snapshot in each destination, with only the segments from that snapshot on. */
export function chainsAfter(
  chains: readonly ListedChain[],
  snapshot: ChainBase,
  sinceMs: number,
): ListedChain[] {
  const last = new Map(chains.filter((one) => mayContinue(one, snapshot)).map((one) => [one.place, one]))
  const isLater = ({ last: end }: ChangeSegment) => end >= revisionOf(snapshot)
  return [...last.values()]
    .map((one) => ({ ...one, pieces: one.pieces.filter(isLater), damaged: one.damaged.filter(isLater) }))
    .filter(({ pieces, damaged }) =>
      continuesSnapshot([...pieces, ...damaged].toSorted(byBeginning), snapshot, sinceMs),
    )
}
