import { createHash } from 'node:crypto'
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
import { directoriesOf, ownDirectory, writtenPlaces } from './store.ts'

/** The inputs of `etcd.backup`, and what it has found. */
interface Taking {
  readonly cluster: Cluster
  readonly avoid: string
  readonly beforeDefragment: boolean
  readonly orOnMember: boolean
  readonly onSpare: boolean
  readonly received: z.output<typeof receivedSnapshot>
  readonly seen: Inspection
  /** The members with wrong data. */
  readonly differing: readonly string[]
  readonly bytesPerSecond: number
  readonly isEncrypted: boolean
}

/**
 * Chooses the member and the host for a snapshot, and takes it. One that a copy has received comes first, then a new one on
 * a spare, then one on a member's own host. Returns it with the places that are to get it.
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
    const named = isAstray ? [] : writtenPlaces(cluster).flatMap((place) => directoriesOf(place, [taker]))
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
  // A copy that was retried may have kept the snapshot of its first try, which is older than its time says.
  const leastRevision = sender ? received.revision : 0
  if (elsewhere && 'value' in elsewhere && Math.max(1, elsewhere.value.taken.revision) >= leastRevision)
    return elsewhere.value
  return fromFirstAble(sources, seen, async (source) => {
    const room = taking.beforeDefragment ? await canTakeOn(context, asked, source.host) : yes
    return room.is === 'yes' ? takeOn(source.host, source) : room.why
  })
}

/**
 * Returns the healthy voters with the right data: followers before the leader, then by lag and name. A host that already
 * has the job of an earlier try comes first.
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
 * Takes the snapshot from the first member whose host has the program and the room. `take` may return why it cannot.
 * Throws `RefusedError` if no host can.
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
      : 'No host of a healthy member can take the backup'
  throw new RefusedError(`${what}. ${[...reasons, ...seen.problems].join(' ')}`, {
    precondition: 'backup-source',
  })
}

/** Returns a short tag that is the same for every try of this step. A spare has one for each member. */
function tagOf(context: ActionContext, member: string | undefined): string {
  return createHash('sha256').update(jobKey(context, member)).digest('hex').slice(0, 10)
}
