import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { encryption } from '../snapshots/age.ts'
import { loginReadable } from '../snapshots/etcdctl-access.ts'
import { backupSource, backupSpares, backupStore, canStore, recipientsValid } from './preconditions.ts'
import { encryptLeftovers } from './encrypt-leftovers.ts'
import { sizeOfMember, Thinning } from './room.ts'
import { Machines, onlyOneCopy, secondTargets, targetAt } from './second-copy.ts'
import { defaultLocation, workerLocation } from '../snapshots/destinations.ts'
import { sealCensus } from '../snapshots/sealed-census.ts'
import { forgetLeftovers } from '../snapshots/snapshot.ts'
import { findBandwidth } from '../snapshots/bandwidth.ts'
import { noneReceived, receivedSnapshot } from '../snapshots/received.ts'
import { takeFromBest } from './take-from-best.ts'
import { backupFacts, reportedFacts } from '../snapshots/view.ts'
import { keepSnapshot } from '../snapshots/keep-snapshot.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { inspectWithData } from '../../quorum/status/as-it-is.ts'
import { wrongMembers } from '../../quorum/status/judge-data.ts'
import { readOwnerToSave, readSettingsToSave } from '../../config/files/saved-settings.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { readLeased } from '../../applications/leases/census.ts'
import { attempt } from '../../../common/failure.ts'
import { sealToken } from '../snapshots/server-token.ts'
import { readExportMarker } from '../snapshots/exported.ts'
import { findPermittedDestinations } from '../snapshots/unencrypted.ts'
import { storingHosts } from '../../access/client/pool.ts'

export const backup = defineAction({
  name: 'etcd.backup',
  title: 'take a verified snapshot',
  backsUp: true,
  doc: "Takes a snapshot from a healthy voting member whose data matches the majority. The snapshot is saved on that member's host, on a spare, or on the work host of a managed cluster. Prefers followers to the leader, and picks the member with the least lag. The snapshot counts as a backup only after its embedded SHA-256 is verified and `etcdutl snapshot status` succeeds. Stores the backup in every backup destination in the inventory. If none names a host or bucket, the backup stays on the host that took it, and a second copy goes to a spare, another member or the worker's machine. Leaves free the space that etcd needs on a shared disk. If space is short and the inventory sets neither `keep` nor `maxAge`, removes older backups, but never the newest seven verified ones. With `recipients`, also encrypts the snapshots that ended runs have left on the hosts. One successful destination is enough; `missed` lists the destinations that failed. A copy in a bucket is verified by reading it back. From 64 MiB, an unencrypted second copy goes directly from host to host where possible, like a data directory. Other copies are streamed through the worker's memory and not written to the worker's disk, except as that second copy. If etcd does not authorize the member's own certificate to take a snapshot, the worker requests the snapshot instead. Writes a manifest next to the backup, which includes the member's settings without secrets.",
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
      .describe('Has no effect: the space for a defragmentation is always left free'),
    orOnMember: z
      .boolean()
      .default(false)
      .describe(
        'If no backup destination can store the snapshot, keep it in the work directories of two hosts',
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
        'The destinations that did not receive a copy, each with the reason, a missing second copy, a server token that could not be saved, and leftovers that could not be encrypted',
      ),
    thinned: z
      .array(z.string())
      .default([])
      .describe('Older backups that were removed to make room, as HOST:PATH'),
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
    const scope = { context, cluster }
    const permitted = await findPermittedDestinations(context, cluster)
    const isAstray = asked.orOnMember && (await canStore(scope, permitted.places)).is !== 'yes'
    const named = isAstray ? [] : permitted.places
    const isDefault = named.every(({ host }) => host === undefined)
    const healthy = seen.members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader))
    const memberHosts = storingHosts(
      cluster,
      healthy.flatMap((one) => (one.healthy && one.host ? one.host : [])),
    )
    const hosts = storingHosts(cluster, [...backupSpares(cluster), ...memberHosts])
    const machines = new Machines(
      scope,
      isDefault || encrypt ? [...hosts, received.host].filter(Boolean) : [],
    )
    const thinning = new Thinning(scope)
    const taking = { ...asked, cluster, seen, differing, bytesPerSecond, thinning, places: named }
    const { member, taker, places, taken } = await takeFromBest(context, {
      ...taking,
      isEncrypted: encrypt !== undefined,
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
    const [responding, skipped] = [await machines.responding(), [] as string[]]
    const others = machines.besides(
      taker,
      hosts.filter((host) => host !== asked.avoid),
      skipped,
    )
    const targets = places.map((place) =>
      targetAt(place, sizeOfMember(member), (demand) => thinning.makeRoom(demand)),
    )
    const { copies, missed } = await keepSnapshot(scope, targets, {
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
        ...(await sealCensus(cluster, leased)),
        prunable: true,
        token,
      },
      ...(exported && exported.since <= taken.revision && { exported: exported.marker }),
      memberHosts,
      ...(isDefault && {
        seconds: secondTargets(scope, others, sizeOfMember(member), thinning),
        others: [
          ...responding.map((host) => defaultLocation(cluster, context.host(host))),
          ...workerLocation(context),
        ],
      }),
    })
    const members = cluster.managed ? [] : Object.values(cluster.members)
    // What looks like a leftover may belong to the waiting run.
    const isAlone = context.run.beside === undefined
    if (isAlone)
      await forgetLeftovers(
        context,
        cluster,
        [...members, ...responding, taker, received.host].filter(Boolean),
      )
    const unencrypted = await encryptLeftovers(scope, isAlone ? responding : [])
    const [{ host, path, manifest }] = copies
    return {
      host,
      path,
      manifest: `${path}.json`,
      ...reportedFacts(manifest),
      differing,
      copies: copies.map((copy) => `${copy.host}:${copy.path}`),
      missed: [
        ...permitted.withheld,
        ...(isDefault && copies.length === 1 ? [onlyOneCopy(host, [...skipped, ...missed])] : missed),
        ...problems,
        ...unencrypted,
      ],
      thinned: thinning.removed,
    }
  },
})
