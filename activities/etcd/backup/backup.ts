import { createHash } from 'node:crypto'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { encryption } from './age.ts'
import { loginReadable } from './etcdctl-access.ts'
import {
  backupSource,
  backupStore,
  canStore,
  canTakeOn,
  recipientsValid,
  sourceHosts,
} from './preconditions.ts'
import { forgetLeftovers, takeSnapshot, type TakenSnapshot } from './snapshot.ts'
import { findBandwidth } from './bandwidth.ts'
import { noneReceived, receivedSnapshot } from './received.ts'
import { findSpareFor } from './spare-for-backup.ts'
import { directoriesOf, ownDirectory, writtenPlaces } from './store.ts'
import { reportedFacts } from './view.ts'
import { storeCopies, type Storing } from './store-copies.ts'
import { yes } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { hasJob } from '../../host/ssh/has-job.ts'
import { JobFailed } from '../../host/ssh/job.ts'
import { inspectWithData } from '../inspect/as-it-is.ts'
import type { Inspection, MemberView } from '../inspect/inspection.ts'
import { wrongMembers } from '../inspect/judge-data.ts'

export const backup = defineAction({
  name: 'etcd.backup',
  title: 'take a verified snapshot',
  doc: "Takes a snapshot from a healthy voter whose data agrees with most members, on that member's own host or on a spare. Prefers a follower to the leader, and the member with the least lag. Checks the snapshot's own SHA-256 and runs `etcdutl snapshot status` before it counts as a backup. Stores it in every place of the inventory, or else in backups/ in the host's work directory. One place is enough; `missed` names those that failed. A copy in a bucket is read back. A backup for another host or a bucket, or one to encrypt with age, passes through the worker's memory and never its disk. If etcd does not let the member's own certificate take a snapshot, the worker asks for it. Writes a manifest beside the backup.",
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to back up'),
    avoid: z
      .string()
      .default('')
      .describe(
        'A host not to take it from, such as the one to be changed next, unless it has the only member',
      ),
    beforeDefragment: z
      .boolean()
      .default(false)
      .describe("Leave room for a defragmentation on the member's disk"),
    orOnMember: z
      .boolean()
      .default(false)
      .describe(
        'If no place for backups can take it, keep it in the work directory of the host that took it',
      ),
    onSpare: z
      .boolean()
      .default(false)
      .describe(
        "Take it on a spare, so that no disk of the quorum has to write it. That needs one that answers, has the member's minor version, and keeps room to become a member",
      ),
    received: receivedSnapshot
      .default(noneReceived)
      .describe('The snapshot that dir.copy has kept. It becomes the backup if its member may give one'),
  }),
  output: z.strictObject({
    host: z.string().describe('The first host that has the backup, or @NAME for a bucket'),
    path: z.string().describe('Path of the backup on that host'),
    manifest: z.string().describe('Path of its manifest on that host'),
    from: z.string().describe('Member that the snapshot was taken from'),
    clusterId: z.string().describe('ID of the cluster, lower-case hex'),
    revision: z.int().describe('Revision of the snapshot'),
    keys: z
      .int()
      .describe(
        'Number of keys at that revision; -1 if they could not be counted, such as after a compaction',
      ),
    hash: z.string().describe('Hash of the snapshot as etcdutl reports it, eight hex digits'),
    kvHash: z
      .string()
      .describe(
        'Hash of the keys at that revision, eight hex digits, as etcd.inspect compares it; "" if it was compacted before',
      ),
    sizeBytes: z.int().describe('Size of the snapshot'),
    sha256: z.string().describe('SHA-256 of the snapshot before encryption'),
    differing: z
      .array(z.string())
      .describe('Members whose data differs from most members and from this backup: replace them'),
    encrypted: z.boolean().describe('The file is encrypted to the recipients of the inventory'),
    takenAt: z.string().describe('Time of the snapshot in UTC'),
    copies: z.array(z.string()).describe('All its copies, HOST:PATH'),
    missed: z.array(z.string()).describe('Why a place has no copy, one sentence each'),
  }),
  example: { cluster: 'demo', avoid: 'host-1' },
  complete: (given) => ({ differing: [], copies: [], missed: [], ...given }),
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [recipientsValid, loginReadable, backupSource, backupStore],
  copiesData: ({ cluster }) => ({ cluster, by: 'backup' }),
  run: async (asked, context) => {
    const { cluster: name, avoid } = asked
    const cluster = clusterNamed(context.inventory, name)
    const encrypt = encryption(cluster)
    // NOSPACE is tolerated: a full database is sound, and needs a backup more than ever.
    const { seen, held } = await inspectWithData(context, name, ['NOSPACE'])
    const differing = [...wrongMembers(held, seen.quorum)]
    const isAstray = asked.orOnMember && (await canStore(asked, context)).is !== 'yes'
    const { received } = asked
    const hosts = [...sourceHosts(cluster, avoid), received.from]
    const able = await sourcesOf(context, seen, { hosts, differing })
    const sender = able.find(({ host }) => host === received.from)
    const bytesPerSecond = await findBandwidth(context, cluster)
    const begunAt = sender ? received.begunAt : new Date().toISOString()
    const takeOn = async (taker: string, source: MemberView) => {
      const own = { host: taker, directory: ownDirectory(context.host(taker)) }
      const named = isAstray ? [] : writtenPlaces(cluster).flatMap((place) => directoriesOf(place, [taker]))
      const here = encrypt ? undefined : named.find(({ host }) => host === taker)
      const snapshot = await takeSnapshot(context, {
        ...(here ?? own),
        cluster,
        from: source.host,
        dbSizeBytes: source.dbSizeBytes,
        bytesPerSecond,
        prefix: name,
        tag: tagOf(context, taker === source.host ? undefined : source.name),
        ...(source === sender && taker === received.host && { received: received.path }),
      })
      return { member: source, taker, places: named.length > 0 ? named : [own], taken: snapshot }
    }
    const takeElsewhere = async ([source]: readonly MemberView[]) => {
      const spare = sender
        ? received.host
        : source && asked.onSpare && (await findSpareFor(context, cluster, source))
      if (!source || !spare) return undefined
      const took = await attempt(() => takeOn(spare, source))
      return 'why' in took ? undefined : took.value
    }
    const sources = able.filter(({ host }) => sourceHosts(cluster, avoid).includes(host))
    const { member, taker, places, taken } =
      (await takeElsewhere(sender ? [sender] : sources)) ??
      (await fromFirstAble(sources, seen, async (source) => {
        const room = asked.beforeDefragment ? await canTakeOn(context, asked, source.host) : yes
        return room.is === 'yes' ? takeOn(source.host, source) : room.why
      }))
    const facts: Storing['facts'] = {
      quorate: 'backup/1',
      cluster: name,
      clusterId: seen.clusterId,
      member: member.name,
      memberId: member.id,
      version: member.version,
      ...manifestFacts(taken),
      takenAt: new Date().toISOString(),
      begunAt,
      run: context.run.id,
      recipients: [...(cluster.backup?.recipients ?? [])],
    }
    const { copies, missed } = await storeCopies(context, places, {
      from: taker,
      bytesPerSecond: Math.ceil(bytesPerSecond / places.length),
      taken,
      encrypt,
      facts,
    })
    if (!copies.some(({ host, path }) => host === taker && path === taken.path))
      await forget(context, taker, taken.path)
    await forgetLeftovers(
      context,
      name,
      [...new Set([...Object.values(cluster.members), taker, received.host])].filter(Boolean),
    )
    const [{ host, path, manifest }] = copies
    return {
      host,
      path,
      manifest: `${path}.json`,
      ...reportedFacts(manifest),
      differing,
      copies: copies.map((copy) => `${copy.host}:${copy.path}`),
      missed: [...missed],
    }
  },
})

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

/** Removes the unencrypted snapshot from the host that took it, once the backup is stored elsewhere. */
async function forget(context: ActionContext, host: string, path: string): Promise<void> {
  const argv = ['rm', '-f', '--', path]
  await context.host(host).job(jobKey(context, 'forget'), { argv }, { signal: context.signal })
}

function manifestFacts(taken: TakenSnapshot) {
  const { revision, keys, hash, kvHash, compactRevision, storageVersion, sizeBytes, sha256 } = taken
  return { revision, keys, hash, kvHash, compactRevision, storageVersion, sizeBytes, sha256 }
}
