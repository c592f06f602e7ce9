import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { encryption } from './age.ts'
import { loginReadable } from './etcdctl-access.ts'
import { backupSource, backupStore, recipientsValid } from './preconditions.ts'
import { forgetLeftovers } from './snapshot.ts'
import { findBandwidth } from './bandwidth.ts'
import { noneReceived, receivedSnapshot } from './received.ts'
import { takeFromBest } from './take-from-best.ts'
import { backupFacts, reportedFacts } from './view.ts'
import { keepSnapshot } from './keep-snapshot.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { inspectWithData } from '../../quorum/status/as-it-is.ts'
import { wrongMembers } from '../../quorum/status/judge-data.ts'
import { readOwnerToSave, readSettingsToSave } from '../../config/files/saved-settings.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { readLeased } from '../../applications/leases/census.ts'
import { attempt } from '../../../common/failure.ts'
import { sealToken } from './server-token.ts'
import { readExportMarker } from './exported.ts'
import { findPermittedDestinations } from './unencrypted.ts'
import { storingHosts } from '../../access/client/pool.ts'

export const backup = defineAction({
  name: 'etcd.backup',
  title: 'take a verified snapshot',
  doc: "Takes a snapshot from a healthy voting member whose data matches the majority. The snapshot is saved on that member's host, on a spare, or on the work host of a managed cluster. Prefers followers to the leader, and picks the member with the least lag. The snapshot counts as a backup only after its embedded SHA-256 is verified and `etcdutl snapshot status` succeeds. Stores the backup in every backup destination in the inventory. If no destination is configured, uses backups/ in the host's work directory. One successful destination is enough; `missed` lists the destinations that failed. A copy in a bucket is verified by reading it back. A backup that goes to another host or a bucket, or is encrypted with age, is streamed through the worker's memory and never written to the worker's disk. If etcd does not authorize the member's own certificate to take a snapshot, the worker requests the snapshot instead. Writes a manifest next to the backup, which includes the member's settings without secrets.",
  effect: 'change',
  needs: ['api', 'workHost'],
  unattended: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to back up'),
    avoid: z
      .string()
      .default('')
      .describe(
        'A host to avoid as the snapshot source, such as the next host to be changed. Ignored if that host runs the only member',
      ),
    beforeDefragment: z
      .boolean()
      .default(false)
      .describe("Leave enough free space on the member's disk for defragmentation"),
    orOnMember: z
      .boolean()
      .default(false)
      .describe(
        'If no backup destination can store the snapshot, keep it in the work directory of the host that took it',
      ),
    onSpare: z
      .boolean()
      .default(false)
      .describe(
        "Save the snapshot on a spare, to avoid write load on the disks of voting members. The spare must be reachable, have the member's minor version and retain enough free space to become a member",
      ),
    received: receivedSnapshot
      .default(noneReceived)
      .describe(
        'The snapshot that dir.copy saved. This snapshot is used as the backup if it came from an eligible member',
      ),
  }),
  output: z.strictObject({
    host: z.string().describe('The first host that has the backup, or @NAME for a bucket'),
    path: z.string().describe('Path of the backup on that host'),
    manifest: z.string().describe('Path of the backup manifest on that host'),
    ...backupFacts,
    differing: z
      .array(z.string())
      .describe(
        'Members whose data differs from the majority and from this backup. These members should be replaced',
      ),
    copies: z.array(z.string()).describe('All copies of the backup, as HOST:PATH'),
    missed: z
      .array(z.string())
      .describe(
        'The destinations that did not receive a copy, each with the reason, and a server token that could not be saved',
      ),
  }),
  example: { cluster: 'demo', avoid: 'host-1' },
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [recipientsValid, loginReadable, backupSource, backupStore],
  copiesData: ({ cluster }) => ({ cluster, by: 'backup' }),
  run: async (asked, context) => {
    const { cluster: name, received } = asked
    const cluster = clusterNamed(context.inventory, name)
    const encrypt = encryption(cluster)
    // NOSPACE is tolerated: a full database is still intact, and needs a backup more than ever.
    const { seen, held } = await inspectWithData(context, name, ['NOSPACE'])
    const differing = [...wrongMembers(held, seen.quorum)]
    const bytesPerSecond = await findBandwidth(context, cluster)
    const permitted = await findPermittedDestinations(context, cluster)
    const taking = { ...asked, cluster, seen, differing, bytesPerSecond, isEncrypted: encrypt !== undefined }
    const { member, taker, places, taken } = await takeFromBest(context, {
      ...taking,
      places: permitted.places,
    })
    const { id: memberId, version, raftTerm: term } = member
    const keyspace = context.cluster(name).endpoint(member.host).keyspace(context.signal)
    const [config, counted, { token, problems }, exported, owner] = await Promise.all([
      cluster.managed ? undefined : readSettingsToSave(etcdHost({ cluster, host: member.host }, context)),
      attempt(() => readLeased(keyspace)),
      sealToken({ cluster, context }, member.host, keyspace),
      readExportMarker(cluster, keyspace),
      cluster.managed ? undefined : readOwnerToSave(etcdHost({ cluster, host: member.host }, context)),
    ])
    const leased = 'value' in counted ? counted.value.census : undefined
    const { copies, missed } = await keepSnapshot({ context, cluster }, places, {
      from: taker,
      bytesPerSecond,
      taken,
      source: {
        clusterId: seen.clusterId,
        member: member.name,
        memberId,
        version,
        term,
        config,
        owner,
        leased,
        token,
      },
      ...(exported && exported.since <= taken.revision && { exported: exported.marker }),
      memberHosts: storingHosts(
        cluster,
        seen.members.flatMap(({ host, healthy }) => (healthy && host ? host : [])),
      ),
    })
    await forgetLeftovers(context, cluster, [taker, received.host].filter(Boolean))
    const [{ host, path, manifest }] = copies
    return {
      host,
      path,
      manifest: `${path}.json`,
      ...reportedFacts(manifest),
      differing,
      copies: copies.map((copy) => `${copy.host}:${copy.path}`),
      missed: [...permitted.withheld, ...missed, ...problems],
    }
  },
})
