import type { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { yes } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { hasJob } from '../../host/ssh/has-job.ts'
import { JobFailed } from '../../host/ssh/job.ts'
import type { Inspection, MemberView } from '../inspect/inspection.ts'
import { canStore, canTakeOn, sourceHosts } from './preconditions.ts'
import type { receivedSnapshot } from './received.ts'
import { takeSnapshot } from './snapshot.ts'
import { findSpareFor } from './spare-for-backup.ts'
import { directoriesOf, ownDirectory, writableDestinations } from './store.ts'
import { sha256Of } from './files.ts'

/** The inputs of `etcd.backup` and the cluster state that the action has observed. */
interface Taking {
  readonly cluster: Cluster
  readonly avoid: string
  readonly beforeDefragment: boolean
  readonly orOnMember: boolean
  readonly onSpare: boolean
  readonly received: z.output<typeof receivedSnapshot>
  readonly seen: Inspection
  /** The members whose data differs from the majority. */
  readonly differing: readonly string[]
  readonly bytesPerSecond: number
  readonly isEncrypted: boolean
}

/**
 * Chooses a member and a host, and takes the snapshot. Prefers a snapshot already received during a data copy, then a
 * new snapshot on a spare, then a new snapshot on the member's own host. Returns the snapshot and the destinations to
 * store it in.
 */
export async function takeFromBest(context: ActionContext, taking: Taking) {
  const { cluster, seen, differing, received, bytesPerSecond } = taking
  const asked = { ...taking, cluster: cluster.name }
  const isAstray = taking.orOnMember && (await canStore(asked, context)).is !== 'yes'
  const allowed = sourceHosts(cluster, taking.avoid)
  const able = await sourcesOf(context, seen, { hosts: [...allowed, received.from], differing })
  const sources = able.filter(({ host }) => allowed.includes(host))
  const sender = able.find(({ host }) => host === received.from)
  const takeOn = async (taker: string, member: MemberView) => {
    const own = { host: taker, directory: ownDirectory(context.host(taker)) }
    const named = isAstray
      ? []
      : writableDestinations(cluster).flatMap((place) => directoriesOf(place, [taker]))
    const here = taking.isEncrypted ? undefined : named.find(({ host }) => host === taker)
    const taken = await takeSnapshot(context, {
      ...(here ?? own),
      cluster,
      from: member.host,
      dbSizeBytes: member.dbSizeBytes,
      bytesPerSecond,
      prefix: cluster.name,
      tag: tagOf(context, taker === member.host ? undefined : member.name),
      ...(member === sender && taker === received.host && { received }),
    })
    return { member, taker, places: named.length > 0 ? named : [own], taken }
  }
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
  seen: Inspection,
  { hosts, differing }: Readonly<Record<'hosts' | 'differing', readonly string[]>>,
): Promise<readonly MemberView[]> {
  const able = seen.members
    .filter(
      (member) =>
        member.healthy &&
        !member.isLearner &&
        hosts.includes(member.host) &&
        !differing.includes(member.name),
    )
    .toSorted(
      (a, b) => Number(a.isLeader) - Number(b.isLeader) || a.lag - b.lag || (a.name < b.name ? -1 : 1),
    )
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

/** Returns a short tag that is the same for every attempt at this step. On a spare, each member gets its own tag. */
function tagOf(context: ActionContext, member: string | undefined): string {
  return sha256Of(jobKey(context, member)).slice(0, 10)
}
