import { statfs } from 'node:fs/promises'
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { own } from '../../../../dsl/util/json.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { type Answer, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import {
  judgeRoom,
  measureRoom,
  measureSize,
  type Need,
  type PlacedNeed,
} from '../../../host/inspect/room.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { sameMachine } from '../../quorum/guards/occupant.ts'
import type { MemberView } from '../../quorum/status/inspection.ts'
import { copyName, findThinnable, removeBackup } from '../history/removal.ts'
import { directoryOf } from '../snapshots/files.ts'
import { snapshotBytes } from '../snapshots/snapshot.ts'
import type { Backup } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'

export type BackedUpSize = Pick<EndpointStatus, 'dbSizeBytes' | 'dbInUseBytes'>

export const sizeOfMember = ({ dbSizeBytes, dbSizeInUseBytes }: MemberView): BackedUpSize => ({
  dbSizeBytes,
  dbInUseBytes: dbSizeInUseBytes,
})

/** A snapshot to be written to each of `directories` on a host, or on the worker's machine. */
export interface SpaceDemand {
  readonly host: string
  readonly directories: readonly string[]
  readonly size: BackedUpSize
  /** Set for something other than a snapshot. */
  readonly writes?: Pick<Need, 'bytes' | 'what'>
  /** A binary that must exist. */
  readonly program?: string
}

/**
 * Returns the space needed for the copy that defragmentation writes. The copy holds only the data in use, in pages that
 * are 90% full, and grows in 16 MiB steps. Source: etcd 3.4 to 3.7, `defragdb` in backend.go; bbolt,
 * `DefaultAllocSize`.
 */
export const defragmentationBytes = ({ dbSizeBytes, dbInUseBytes }: BackedUpSize): number =>
  Math.min(dbSizeBytes, Math.ceil(dbInUseBytes * 1.2) + 16 * 2 ** 20)

/**
 * The WAL has up to five segments, plus a preallocated one. A running member has at least two of those. Source:
 * `--max-wals` in etcd's configuration options.
 */
const segmentBytes = 64_000_000

/** Returns the space that stays free for a member. A spare also needs room for the database itself. */
export function reserveFor(
  { dataDir, walDir = dataDir }: Pick<EtcdLayout, 'dataDir' | 'walDir'>,
  size: BackedUpSize,
  role: 'member' | 'spare',
): readonly Need[] {
  const [what, isSpare] = ["etcd's WAL, its growth and the subsequent defragmentation", role === 'spare']
  const growth = Math.ceil(size.dbSizeBytes / 2)
  const bytes = (isSpare ? size.dbSizeBytes : 0) + growth + defragmentationBytes(size)
  return [
    { directory: dataDir, bytes, what, isReserve: true },
    { directory: walDir, bytes: (isSpare ? 6 : 4) * segmentBytes, what, isReserve: true },
  ]
}

/** Returns the reserves of all members on a host's machine, and that of one future member if it is a spare. */
async function findReserves({ context, cluster }: ClusterScope, { host, size }: SpaceDemand) {
  const { inventory } = context
  const others = Object.values(inventory.clusters).filter(({ name }) => name !== cluster.name)
  const layoutsOf = (role: 'member' | 'spare') =>
    [cluster, ...others].flatMap((of) =>
      (role === 'member' ? Object.values(of.members) : of.spares).flatMap((name) => {
        const layout = of.kind === undefined && sameMachine(inventory, host, name) && own(of.etcd, name)
        return layout ? { layout, isOwn: of === cluster } : []
      }),
    )
  const members = layoutsOf('member').map(async ({ layout, isOwn }) => {
    if (isOwn) return reserveFor(layout, size, 'member')
    const bytes = (await measureSize(context.host(host), `${layout.dataDir}/member/snap/db`)) ?? 0
    return reserveFor(layout, { dbSizeBytes: bytes, dbInUseBytes: bytes }, 'member')
  })
  const [spare] = layoutsOf('spare')
  return [...(await Promise.all(members)).flat(), ...(spare ? reserveFor(spare.layout, size, 'spare') : [])]
}

/** The first entries of the result belong to the demand's directories. */
async function measureDemand(
  scope: ClusterScope,
  demand: SpaceDemand,
): Promise<readonly PlacedNeed[] | Answer> {
  const { host, directories, size, program } = demand
  const bytes = snapshotBytes(size.dbSizeBytes)
  const needs = directories.map((directory) => ({
    directory,
    bytes,
    what: `a snapshot in ${directory}`,
    ...demand.writes,
  }))
  if (host === workersMachine) return measureOnWorker(needs, size)
  const measured = await attempt(async () =>
    measureRoom(scope.context.host(host), [...needs, ...(await findReserves(scope, demand))], program),
  )
  return 'why' in measured ? unknown(measured.why) : measured.value
}

/** The worker's machine may run a member under any name, so it always has the reserve of one. */
async function measureOnWorker(needs: readonly Need[], size: BackedUpSize) {
  const dataDir = needs[0]?.directory ?? '/'
  let existing = dataDir
  while (!existsSync(existing)) existing = dirname(existing)
  try {
    const { bavail, bsize } = await statfs(existing)
    const disk = { writable: true, freeBytes: bavail * bsize, mountedOn: existing }
    return [...needs, ...reserveFor({ dataDir }, size, 'spare')].map((need) => ({ ...need, ...disk }))
  } catch (error) {
    return unknown(`Could not determine the free space on the worker's machine: ${messageOf(error)}.`)
  }
}

/** Checks that a snapshot leaves etcd the space that it needs. A host failure does not cause an exception. */
export async function hasBackupRoom(scope: ClusterScope, demand: SpaceDemand): Promise<Answer> {
  const placed = await measureDemand(scope, demand)
  return 'is' in placed ? placed : judgeRoom(demand.host, placed)
}

/** Returns why storing more changes would take the space that etcd needs, or "". An unknown size does not stop them. */
export async function whyNoRoomForChanges(
  scope: ClusterScope,
  { host, directory }: BackupLocation,
  bytes: number,
): Promise<string> {
  const { context, cluster } = scope
  const asked = Object.values(cluster.members).map((member) =>
    context.cluster(cluster.name).endpoint(member).status({ signal: context.signal }),
  )
  const size = await Promise.any(asked).catch(() => undefined)
  const writes = { bytes, what: 'the continuous backup' }
  const room = size && (await hasBackupRoom(scope, { host, directories: [directory], size, writes }))
  return room?.is === 'no' ? room.why : ''
}

/** Makes room for the backup of one step by removing older ones, unless a waiting run holds the lock. */
export class Thinning {
  /** As HOST:PATH. */
  readonly removed: string[] = []
  readonly #scope: ClusterScope
  #thinnable: ReturnType<typeof findThinnable> | undefined

  constructor(scope: ClusterScope) {
    this.#scope = scope
  }

  /** Like `hasBackupRoom`, but counts the space of the backups that may go. Read-only. */
  async couldFit(demand: SpaceDemand): Promise<Answer> {
    return (await this.#plan(demand)).answer
  }

  /** Removes backups only if that makes enough room. */
  async makeRoom(demand: SpaceDemand): Promise<Answer> {
    const { answer, copies } = await this.#plan(demand)
    for (const copy of copies) {
      const removal = await attempt(() => removeBackup(this.#scope.context, copy))
      if ('value' in removal) this.removed.push(copyName(copy))
    }
    return copies.length === 0 ? answer : hasBackupRoom(this.#scope, demand)
  }

  async #plan(demand: SpaceDemand): Promise<{ answer: Answer; copies: readonly Backup[] }> {
    const measured = await measureDemand(this.#scope, demand)
    if ('is' in measured) return { answer: measured, copies: [] }
    const answer = judgeRoom(demand.host, measured)
    const thinnable =
      answer.is === 'no' &&
      this.#scope.context.run.beside === undefined &&
      (await attempt(() => (this.#thinnable ??= findThinnable(this.#scope))))
    const left = (thinnable && 'value' in thinnable ? thinnable.value : []).filter(
      (copies) => !copies.some((one) => this.removed.includes(copyName(one))),
    )
    const copies = enoughToFit(demand, measured, left)
    return copies ? { answer: yes, copies } : { answer, copies: [] }
  }
}

/** Returns all copies of the first backups whose removal makes a demand fit, if any do. */
export function enoughToFit(
  { host, directories }: Pick<SpaceDemand, 'host' | 'directories'>,
  measured: readonly PlacedNeed[],
  thinnable: readonly (readonly Backup[])[],
): readonly Backup[] | undefined {
  const chosen: Backup[] = []
  let placed = measured
  const bare = directories.map((directory) => directory.replace(/\/+$/, ''))
  const diskOf = ({ path }: Backup) =>
    measured[bare.indexOf(directoryOf(path).replace(/\/+$/, ''))]?.mountedOn
  for (const copies of thinnable) {
    const here = copies.find((one) => one.host === host && one.present && diskOf(one) !== undefined)
    if (here === undefined) continue
    chosen.push(...copies)
    placed = placed.map((need) =>
      need.mountedOn === diskOf(here)
        ? { ...need, freeBytes: need.freeBytes + here.manifest.storedBytes }
        : need,
    )
    if (judgeRoom(host, placed).is === 'yes') return chosen
  }
  return undefined
}
