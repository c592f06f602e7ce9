import { setTimeout as sleep } from 'node:timers/promises'
import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { allOf, type Answer, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { hasJob } from '../../../host/ssh/has-job.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { encryption } from '../snapshots/age.ts'
import { pathIn } from '../snapshots/files.ts'
import { ownDirectory, writableDestinations } from '../snapshots/destinations.ts'
import { findPermittedDestinations } from '../snapshots/unencrypted.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'
import { type ClusterScope, type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { minorOf } from '../../access/client/versions.ts'
import { readHostFacts } from '../../access/host/facts.ts'
import { type BackedUpSize, hasBackupRoom, type SpaceDemand, Thinning } from './room.ts'
import { patienceMs } from './second-copy.ts'

type OfCluster = Pick<Backing, 'cluster'>

export const recipientsValid: Precondition<OfCluster> = {
  name: 'recipients-valid',
  requires: 'The backup recipients in the inventory are valid age recipients.',
  inputs: ['cluster'],
  check: unlessRefused(async ({ cluster }: OfCluster, { inventory }: ActionContext) =>
    encryption(clusterNamed(inventory, cluster)),
  ),
}

/** Actions that can change which members are running, or on which hosts. */
const startingActions = ['service.start', 'service.startTogether', 'service.join', 'etcd.bootstrap.start']

interface Backing {
  readonly cluster: string
  readonly avoid: string
}

/** Returns the hosts that a backup can be taken from. `avoid` is ignored in a single-member cluster. */
export function sourceHosts({ members }: Cluster, avoid: string): readonly string[] {
  const hosts = Object.values(members)
  return hosts.length === 1 ? hosts : hosts.filter((host) => host !== avoid)
}

/** Member health is not part of this precondition. The action checks it when picking a member. */
export const backupSource: Precondition<Backing> = {
  name: 'backup-source',
  requires:
    'The host of a healthy voting member, a spare, or the work host of a managed cluster has etcdctl and a writable directory with enough free space for the snapshot, besides the space that etcd needs.',
  inputs: ['cluster', 'avoid'],
  establishedBy: startingActions,
  onAnyHost: true,
  check: async (asked, context) => {
    const scope = { context, cluster: clusterNamed(context.inventory, asked.cluster) }
    const hosts = sourceHosts(scope.cluster, asked.avoid)
    // One host is enough. Try the next as soon as a host fails the check or has not responded for two seconds.
    const answers: Promise<Answer>[] = []
    for (const host of hosts) {
      const answer = canTakeOn(scope, host)
      answers.push(answer)
      if ((await Promise.race([answer, sleep(2000, undefined, { ref: false })]))?.is === 'yes') return yes
    }
    const all = await Promise.all(answers)
    if (all.some(({ is }) => is === 'yes')) return yes
    const refusing = hosts.filter((_, at) => all[at]?.is === 'no')
    const status = await anyStatus(scope, refusing)
    if (status && !scope.cluster.managed && (await findSpareFor(scope, status))) return yes
    const thinning = new Thinning(scope)
    for (const host of refusing)
      if ((await canTakeOn(scope, host, (demand) => thinning.couldFit(demand))).is === 'yes') return yes
    return allOf(all)
  },
}

export const backupStore: Precondition<OfCluster & { readonly orOnMember: boolean }> = {
  name: 'backup-store-writable',
  requires:
    'At least one backup destination is reachable. If that destination is a host, it has a writable directory with enough free space, besides the space that etcd needs. Does not apply if `orOnMember` is set.',
  inputs: ['cluster', 'orOnMember'],
  check: async ({ cluster: name, orOnMember }, context) => {
    if (orOnMember) return yes
    const cluster = clusterNamed(context.inventory, name)
    return canStore({ context, cluster }, (await findPermittedDestinations(context, cluster)).places)
  },
}

/**
 * Checks whether any destination can store a backup. Returns on the first success. A failing destination does not cause
 * an exception.
 */
export async function canStore(scope: ClusterScope, places: readonly StoreDestination[]): Promise<Answer> {
  const thinning = new Thinning(scope)
  const answers = places.map(async (place) => {
    const seen = await attempt(() => checkPlace(scope, place, thinning))
    return 'why' in seen ? unknown(seen.why) : seen.value
  })
  const all = Promise.all(answers).then(allOf)
  return Promise.race([all, ...answers.map(async (answer) => ((await answer).is === 'yes' ? yes : all))])
}

async function checkPlace(
  scope: ClusterScope,
  { host, directory, s3 }: StoreDestination,
  thinning: Thinning,
): Promise<Answer> {
  const { context, cluster } = scope
  if (host === undefined) return yes
  if (s3) {
    await context.bucket(cluster.name, host, context.signal).size(pathIn(directory, cluster.name))
    return yes
  }
  // If no member returns a status, only the minimum free space is checked. `backupSource` then refuses, unless the run
  // starts members first.
  const size = (await anyStatus(scope, Object.values(cluster.members))) ?? { dbSizeBytes: 0, dbInUseBytes: 0 }
  return thinning.couldFit({ host, directories: [directory], size })
}

const statusOn = ({ context, cluster }: ClusterScope, host: string): Promise<EndpointStatus> =>
  context.cluster(cluster.name).endpoint(host).status({ signal: context.signal })

const anyStatus = (scope: ClusterScope, hosts: readonly string[]) =>
  Promise.any(hosts.map((host) => statusOn(scope, host))).catch(() => undefined)

/** Returns the directories that a host needs space in if it takes a snapshot. An encrypted one is there twice. */
function directoriesToTake({ name, remote, cluster }: EtcdHost): readonly string[] {
  const here = writableDestinations(cluster).filter((place) => (place.host ?? name) === name)
  const stays = here.length > 0 && cluster.backup?.recipients.length === 0
  return [...here.map(({ directory }) => directory), ...(stays ? [] : [ownDirectory(remote)])]
}

/** Checks whether a snapshot can be taken on a member's host, or on the work host. A host failure does not cause an exception. */
export async function canTakeOn(
  scope: ClusterScope,
  from: string,
  fits = (demand: SpaceDemand) => hasBackupRoom(scope, demand),
): Promise<Answer> {
  const { context, cluster } = scope
  const taker = etcdHost({ cluster, host: cluster.managed?.workHost ?? from }, context)
  const { name: host, remote, layout } = taker
  const program = serviceManager(layout.service).needsProgramsBrought ? '' : `${layout.binDir}/etcdctl`
  const seen = await attempt(async () => {
    const size = await statusOn(scope, from)
    const room = await fits({ host, directories: directoriesToTake(taker), size, program })
    // If an earlier attempt has already saved the snapshot, no more space is needed.
    return room.is === 'no' && (await hasJob(remote, jobKey(context))) ? yes : room
  })
  return 'why' in seen ? unknown(seen.why) : seen.value
}

type SnapshotSource = BackedUpSize & Pick<EndpointStatus, 'version'>

/** The spares that are asked to take or store a snapshot. */
export const backupSpares = ({ spares }: Cluster): readonly string[] => spares.slice(0, 5)

/** Returns the first spare that can save a member's snapshot. */
export async function findSpareFor(
  { context, cluster }: ClusterScope,
  member: SnapshotSource,
): Promise<string | undefined> {
  const late = sleep(patienceMs, false, { ref: false })
  const asked = backupSpares(cluster).map((host) => {
    const able = canKeepOn(etcdHost({ cluster, host }, context), member)
    return { host, able: Promise.race([able, late]) }
  })
  // Checks of the remaining spares are not awaited and may reject when the step ends.
  void Promise.allSettled(asked.map(({ able }) => able))
  for (const { host, able } of asked) if (await able) return host
  return undefined
}

/**
 * Checks whether a host can store a snapshot. The host's binaries must have the member's minor version, because other
 * versions report different snapshot metadata. The host must also keep enough free space to run a member.
 */
export async function canKeepOn(spare: EtcdHost, size: SnapshotSource): Promise<boolean> {
  const { name: host, remote, layout } = spare
  if (serviceManager(layout.service).needsProgramsBrought) return false
  const directories = [...new Set([ownDirectory(remote), ...directoriesToTake(spare)])]
  const demand = { host, directories, size, program: `${layout.binDir}/etcdctl` }
  const seen = await attempt(() => Promise.all([readHostFacts(remote, layout), hasBackupRoom(spare, demand)]))
  if ('why' in seen) return false
  const [{ etcdctl, etcdutl = etcdctl }, room] = seen.value
  return room.is === 'yes' && etcdutl !== undefined && minorOf(etcdutl) === minorOf(size.version)
}
