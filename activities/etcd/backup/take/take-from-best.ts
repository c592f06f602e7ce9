import type { z } from 'zod'
import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt, RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { hasJob } from '../../../host/ssh/has-job.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import type { Inspection, MemberView } from '../../quorum/status/inspection.ts'
import { directoriesOf, ownDirectory } from '../snapshots/destinations.ts'
import type { receivedSnapshot } from '../snapshots/received.ts'
import { takeSnapshot, tagOf } from '../snapshots/snapshot.ts'
import { canTakeOn, findSpareFor, sourceHosts } from './preconditions.ts'
import { sizeOfMember, type Thinning } from './room.ts'

/** The inputs of `etcd.backup` and the cluster state that the action has observed. */
interface Taking {
  readonly cluster: Cluster
  readonly avoid: string
  readonly onSpare: boolean
  readonly received: z.output<typeof receivedSnapshot>
  readonly seen: Inspection
  /** The members whose data differs from the majority. */
  readonly differing: readonly string[]
  readonly bytesPerSecond: number
  readonly isEncrypted: boolean
  /** The destinations to store the backup in. Without any, it stays in the work directory. */
  readonly places: readonly StoreDestination[]
  readonly thinning: Thinning
}

/**
 * Chooses a member and a host, and takes the snapshot. Prefers a snapshot already received during a data copy, then a
 * new snapshot on a spare, then a new snapshot on the member's own host. If no member's host has room, tries a spare and then
 * thins out older backups. Returns the snapshot and the destinations to store it in.
 */
export async function takeFromBest(context: ActionContext, taking: Taking) {
  const { cluster, seen, received, bytesPerSecond } = taking
  const scope = { context, cluster }
  const allowed = sourceHosts(cluster, taking.avoid)
  const able = await sourcesOf(context, taking, [...allowed, received.from])
  const sources = able.filter(({ host }) => allowed.includes(host))
  const sender = able.find(({ host }) => host === received.from)
  const takeOn = async (taker: string, member: MemberView) => {
    const own = { host: taker, directory: ownDirectory(context.host(taker)) }
    const named = taking.places.flatMap((place) => directoriesOf(place, [taker]))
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
  const best = sender ?? sources[0]
  const onSpare = async (given?: string) => {
    const spare =
      best && !managed && (given ?? (await findSpareFor(scope, { ...best, ...sizeOfMember(best) })))
    const elsewhere = best && spare ? await attempt(() => takeOn(spare, best)) : undefined
    return elsewhere && 'value' in elsewhere ? elsewhere.value : undefined
  }
  const preferred = sender || taking.onSpare ? await onSpare(sender && received.host) : undefined
  // A retried copy may have kept the snapshot from its first attempt. That snapshot is older than its timestamp
  // suggests.
  if (preferred && Math.max(1, preferred.taken.revision) >= (sender ? received.revision : 0)) return preferred
  const reasons = new Set<string>()
  const onMember = (fits?: Thinning['makeRoom']) =>
    fromFirstAble(sources, reasons, async (source) => {
      const room = await canTakeOn(scope, source.host, fits)
      return room.is === 'yes' ? takeOn(managed?.workHost ?? source.host, source) : room.why
    })
  const taken =
    (await onMember()) ??
    (sender || taking.onSpare ? undefined : await onSpare()) ??
    (await onMember((demand) => taking.thinning.makeRoom(demand)))
  if (taken) return taken
  const what =
    sources.length === 0
      ? 'There is no healthy member to take a backup from'
      : 'Could not take the backup on the host of any healthy member'
  throw new RefusedError(`${what}. ${[...reasons, ...seen.problems].join(' ')}`, {
    precondition: 'backup-source',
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
 * skipping a host, which is added to `reasons`.
 */
async function fromFirstAble<Taken extends object>(
  sources: readonly MemberView[],
  reasons: Set<string>,
  take: (member: MemberView) => Promise<Taken | string>,
): Promise<Taken | undefined> {
  for (const member of sources) {
    try {
      const taken = await take(member)
      if (typeof taken !== 'string') return taken
      reasons.add(taken)
    } catch (error) {
      if (!(error instanceof JobFailed) || error.code !== 80) throw error
      reasons.add(`On ${member.host}, ${error.said.split('\n').at(-1)}.`)
    }
  }
  return undefined
}
