import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { encryption } from './age.ts'
import { loginReadable } from './etcdctl-access.ts'
import { backupSource, backupStore, recipientsValid } from './preconditions.ts'
import { forgetLeftovers, type TakenSnapshot } from './snapshot.ts'
import { findBandwidth } from './bandwidth.ts'
import { noneReceived, receivedSnapshot } from './received.ts'
import { takeFromBest } from './take-from-best.ts'
import { reportedFacts } from './view.ts'
import { storeCopies, type Storing } from './store-copies.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { inspectWithData } from '../inspect/as-it-is.ts'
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
    takenAt: z.string().describe('It has every write that was acknowledged before this time, in UTC'),
    copies: z.array(z.string()).describe('All its copies, HOST:PATH'),
    missed: z.array(z.string()).describe('Why a place has no copy, one sentence each'),
  }),
  example: { cluster: 'demo', avoid: 'host-1' },
  complete: (given) => ({ differing: [], copies: [], missed: [], ...given }),
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [recipientsValid, loginReadable, backupSource, backupStore],
  copiesData: ({ cluster }) => ({ cluster, by: 'backup' }),
  run: async (asked, context) => {
    const { cluster: name, received } = asked
    const cluster = clusterNamed(context.inventory, name)
    const encrypt = encryption(cluster)
    // NOSPACE is tolerated: a full database is sound, and needs a backup more than ever.
    const { seen, held } = await inspectWithData(context, name, ['NOSPACE'])
    const differing = [...wrongMembers(held, seen.quorum)]
    const bytesPerSecond = await findBandwidth(context, cluster)
    const taking = { ...asked, cluster, seen, differing, bytesPerSecond, isEncrypted: encrypt !== undefined }
    const { member, taker, places, taken } = await takeFromBest(context, taking)
    const facts: Storing['facts'] = {
      quorate: 'backup/1',
      cluster: name,
      clusterId: seen.clusterId,
      member: member.name,
      memberId: member.id,
      version: member.version,
      ...manifestFacts(taken),
      takenAt: taken.takenAt,
      endedAt: new Date().toISOString(),
      run: context.run.id,
      recipients: [...(cluster.backup?.recipients ?? [])],
    }
    const { copies, missed } = await storeCopies(context, places, {
      from: taker,
      bytesPerSecond: Math.ceil(bytesPerSecond / places.length),
      taken,
      encrypt,
      facts,
      memberHosts: seen.members.flatMap(({ host, healthy }) => (healthy && host ? host : [])),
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

/** Removes the unencrypted snapshot from the host that took it, once the backup is stored elsewhere. */
async function forget(context: ActionContext, host: string, path: string): Promise<void> {
  const argv = ['rm', '-f', '--', path]
  await context.host(host).job(jobKey(context, 'forget'), { argv }, { signal: context.signal })
}

function manifestFacts(taken: TakenSnapshot) {
  const { revision, keys, hash, kvHash, compactRevision, storageVersion, sizeBytes, sha256 } = taken
  return { revision, keys, hash, kvHash, compactRevision, storageVersion, sizeBytes, sha256 }
}
