import type { z } from 'zod'
import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { yes } from '../../../common/answer.ts'
import { attempt, RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { hasJob } from '../../../host/ssh/has-job.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import type { Inspection, MemberView } from '../../quorum/status/inspection.ts'
import { canStore, canTakeOn, sourceHosts, type Backing, snapshotBytes } from './preconditions.ts'
import type { receivedSnapshot } from './received.ts'
import { takeSnapshot, tagOf } from './snapshot.ts'
import { directoriesOf, ownDirectory, writableDestinations } from './destinations.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { minorOf } from '../../access/client/versions.ts'
import { hasRoom } from '../../../host/inspect/room.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { readHostFacts } from '../../access/host/facts.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'

/** The inputs of `etcd.backup` and the cluster state that the action has observed. */
interface Taking extends Omit<Backing, 'cluster'> {
  readonly cluster: Cluster
  readonly orOnMember: boolean
  readonly onSpare: boolean
  readonly received: z.output<typeof receivedSnapshot>
  readonly seen: Inspection
  /** The members whose data differs from the majority. */
  readonly differing: readonly string[]
  readonly bytesPerSecond: number
  readonly isEncrypted: boolean
  readonly places: readonly StoreDestination[]
}

/**
 * Chooses a member and a host, and takes the snapshot. Prefers a snapshot already received during a data copy, then a
 * new snapshot on a spare, then a new snapshot on the member's own host. Returns the snapshot and the destinations to
 * store it in.
 */
export async function takeFromBest(context: ActionContext, taking: Taking) {
  const { cluster, seen, received, bytesPerSecond } = taking
  const asked = { ...taking, cluster: cluster.name }
  const isAstray = taking.orOnMember && (await canStore(asked, context)).is !== 'yes'
  const allowed = sourceHosts(cluster, taking.avoid)
  const able = await sourcesOf(context, taking, [...allowed, received.from])
  const sources = able.filter(({ host }) => allowed.includes(host))
  const sender = able.find(({ host }) => host === received.from)
  const takeOn = async (taker: string, member: MemberView) => {
    const own = { host: taker, directory: ownDirectory(context.host(taker)) }
    const named = isAstray ? [] : taking.places.flatMap((place) => directoriesOf(place, [taker]))
    const here = taking.isEncrypted ? undefined : named.find(({ host }) => host === taker)
    const taken = await takeSnapshot(context, {
      ...(here ?? own),
      cluster,
      from: member.host,
      dbSizeBytes: member.dbSizeBytes,
      bytesPerSecond,
      // On a spare, each member gets its own tag.
      tag: tagOf(context, taker === member.host ? undefined : member.name),
      ...(member === sender && taker === received.host && { received }),
    })
    return { member, taker, places: named.length > 0 ? named : [own], taken }
  }
  const { managed } = cluster
  if (managed) return fromFirstAble(sources, seen, (source) => takeOn(managed.workHost, source))
  const best = sender ?? sources[0]
  const spare = sender
    ? received.host
    : best && taking.onSpare && (await findSpareFor(context, cluster, best))
  const elsewhere = best && spare ? await attempt(() => takeOn(spare, best)) : undefined
  // A retried copy may have kept the snapshot from its first attempt. That snapshot is older than its timestamp
  // suggests.
  const leastRevision = sender ? received.revision : 0
  if (elsewhere && 'value' in elsewhere && Math.max(1, elsewhere.value.taken.revision) >= leastRevision)
    return elsewhere.value
  return fromFirstAble(sources, seen, async (source) => {
    const room = taking.beforeDefragment ? await canTakeOn(context, asked, source.host) : yes
    return room.is === 'yes' ? takeOn(source.host, source) : room.why
  })
}

/**
 * Returns the healthy voting members with correct data: followers before the leader, then by lag and name. A host that
 * already has a job from an earlier attempt comes first.
 */
async function sourcesOf(
  context: ActionContext,
  { cluster, seen, differing }: Taking,
  hosts: readonly string[],
) {
  const able = seen.members
    .filter(({ healthy, isLearner }) => healthy && !isLearner)
    .filter(({ host, name }) => hosts.includes(host) && !differing.includes(name))
    .toSorted(
      (a, b) => Number(a.isLeader) - Number(b.isLeader) || a.lag - b.lag || (a.name < b.name ? -1 : 1),
    )
  if (cluster.managed) return able
  const begun = await Promise.all(
    able.map(({ host }) => attempt(() => hasJob(context.host(host), jobKey(context)))),
  )
  const ranks = begun.map((answer) => ('why' in answer ? 2 : answer.value ? 0 : 1))
  return [0, 1, 2].flatMap((rank) => able.filter((_, at) => ranks[at] === rank))
}

/**
 * Takes the snapshot from the first member whose host has etcdctl and enough free space. `take` can return a reason for
 * skipping a host. Throws `RefusedError` if no host qualifies.
 */
async function fromFirstAble<Taken extends object>(
  sources: readonly MemberView[],
  seen: Inspection,
  take: (member: MemberView) => Promise<Taken | string>,
): Promise<Taken> {
  const reasons: string[] = []
  for (const member of sources) {
    try {
      const taken = await take(member)
      if (typeof taken !== 'string') return taken
      reasons.push(taken)
    } catch (error) {
      if (!(error instanceof JobFailed) || error.code !== 80) throw error
      reasons.push(`On ${member.host}, ${error.said.split('\n').at(-1)}.`)
    }
  }
  const what =
    sources.length === 0
      ? 'There is no healthy member to take a backup from'
      : 'Could not take the backup on the host of any healthy member'
  throw new RefusedError(`${what}. ${[...reasons, ...seen.problems].join(' ')}`, {
    precondition: 'backup-source',
  })
}

/** How long to wait for a spare. It is short because the snapshot can also be taken on a member's host. */
const patienceMs = 3000

/** Returns the first spare that can save a member's snapshot, to avoid write load on the disks of voting members. */
async function findSpareFor(
  context: ActionContext,
  cluster: Cluster,
  member: SnapshotSource,
): Promise<string | undefined> {
  const late = sleep(patienceMs, false, { ref: false })
  const asked = cluster.spares.slice(0, 5).map((host) => {
    const able = canKeepOn(etcdHost({ cluster, host }, context), member)
    return { host, able: Promise.race([able, late]) }
  })
  // Checks of the remaining spares are not awaited and may reject when the step ends.
  void Promise.allSettled(asked.map(({ able }) => able))
  for (const { host, able } of asked) if (await able) return host
  return undefined
}

type SnapshotSource = Pick<EndpointStatus, 'version' | 'dbSizeBytes'>

/**
 * The WAL has up to five 64 MB segments, plus a preallocated one. Source: `--max-wals` in etcd's configuration options.
 */
const logBytes = 6 * 64_000_000

/**
 * Checks whether a host can store a snapshot. The host's binaries must have the member's minor version, because other
 * versions report different snapshot metadata. The host must also keep enough free space to run a member.
 */
export async function canKeepOn(
  { name, remote: host, layout, cluster }: EtcdHost,
  { version, dbSizeBytes }: SnapshotSource,
): Promise<boolean> {
  if (serviceManager(layout.service).needsProgramsBrought) return false
  const named = writableDestinations(cluster).filter((place) => (place.host ?? name) === name)
  const directories = new Set([ownDirectory(host), ...named.map(({ directory }) => directory)])
  const bytes = snapshotBytes(dbSizeBytes)
  const needs = [
    ...[...directories].map((directory) => ({ directory, bytes, what: 'a backup' })),
    { directory: layout.dataDir, asCopy: true as const, bytes: 2 * dbSizeBytes + logBytes, what: 'a member' },
  ]
  const seen = await attempt(() =>
    Promise.all([readHostFacts(host, layout), hasRoom(host, needs, `${layout.binDir}/etcdctl`)]),
  )
  if ('why' in seen) return false
  const [{ etcdctl, etcdutl = etcdctl }, room] = seen.value
  return room.is === 'yes' && etcdutl !== undefined && minorOf(etcdutl) === minorOf(version)
}
