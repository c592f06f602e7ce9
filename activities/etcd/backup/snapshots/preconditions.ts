import { setTimeout as sleep } from 'node:timers/promises'
import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { allOf, type Answer, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { hasRoom, type Need } from '../../../host/inspect/room.ts'
import { hasJob } from '../../../host/ssh/has-job.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { encryption } from './age.ts'
import { pathIn } from './files.ts'
import { ownDirectory, writableDestinations } from './destinations.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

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

export interface Backing {
  readonly cluster: string
  readonly avoid: string
  readonly beforeDefragment: boolean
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
    'The host of a healthy voting member, or the work host of a managed cluster, has etcdctl and a writable directory with enough free space for the snapshot.',
  inputs: ['cluster', 'avoid', 'beforeDefragment'],
  establishedBy: startingActions,
  onAnyHost: true,
  check: async (asked, context) => {
    const hosts = sourceHosts(clusterNamed(context.inventory, asked.cluster), asked.avoid)
    // One host is enough. Try the next as soon as a host fails the check or has not responded for two seconds.
    const answers: Promise<Answer>[] = []
    for (const host of hosts) {
      const answer = canTakeOn(context, asked, host)
      answers.push(answer)
      if ((await Promise.race([answer, sleep(2000, undefined, { ref: false })]))?.is === 'yes') return yes
    }
    const all = await Promise.all(answers)
    return all.some(({ is }) => is === 'yes') ? yes : allOf(all)
  },
}

export const backupStore: Precondition<Omit<Backing, 'avoid'> & { readonly orOnMember: boolean }> = {
  name: 'backup-store-writable',
  requires:
    'At least one backup destination is reachable. If that destination is a host, it has a writable directory with enough free space. Does not apply if `orOnMember` is set.',
  inputs: ['cluster', 'beforeDefragment', 'orOnMember'],
  check: async (asked, context) => (asked.orOnMember ? yes : canStore(asked, context)),
}

/**
 * Checks whether any destination can store a backup. Returns on the first success. A failing destination does not cause
 * an exception.
 */
export async function canStore(asked: Omit<Backing, 'avoid'>, context: ActionContext): Promise<Answer> {
  const answers = writableDestinations(clusterNamed(context.inventory, asked.cluster)).map(async (place) => {
    const seen = await attempt(() => checkPlace(asked, place, context))
    return 'why' in seen ? unknown(seen.why) : seen.value
  })
  const all = Promise.all(answers).then(allOf)
  return Promise.race([all, ...answers.map(async (answer) => ((await answer).is === 'yes' ? yes : all))])
}

async function checkPlace(
  { cluster: name, beforeDefragment }: Omit<Backing, 'avoid'>,
  { host, directory, s3 }: StoreDestination,
  context: ActionContext,
): Promise<Answer> {
  const cluster = clusterNamed(context.inventory, name)
  if (host === undefined) return yes
  if (s3) {
    await context.bucket(name, host, context.signal).size(pathIn(directory, name))
    return yes
  }
  const asked = Object.values(cluster.members).map((each) => statusOn(context, name, each))
  // If no member returns a status, only the minimum free space is checked. `backupSource` then refuses, unless the run
  // starts members first.
  const status = await Promise.any(asked).catch(() => undefined)
  const keepsRoom = beforeDefragment && status !== undefined && memberOn(cluster, host) !== undefined
  return hasRoom(context.host(host), [
    { directory, bytes: snapshotBytes(status?.dbSizeBytes ?? 0), what: 'the backup' },
    ...(keepsRoom ? [defragmentationNeed(layoutOn(cluster, host), status)] : []),
  ])
}

const statusOn = (context: ActionContext, cluster: string, host: string): Promise<EndpointStatus> =>
  context.cluster(cluster).endpoint(host).status({ signal: context.signal })

/**
 * Returns the space needed for the copy that defragmentation writes. The copy holds only the data in use, in pages that
 * are 90% full, and grows in 16 MiB steps. Source: etcd 3.4 to 3.7, `defragdb` in backend.go; bbolt,
 * `DefaultAllocSize`.
 */
export const defragmentationBytes = (status: EndpointStatus): number =>
  Math.min(status.dbSizeBytes, Math.ceil(status.dbInUseBytes * 1.2) + 16 * 2 ** 20)

const defragmentationNeed = ({ dataDir }: EtcdLayout, status: EndpointStatus): Need => ({
  directory: dataDir,
  bytes: defragmentationBytes(status),
  what: 'the subsequent defragmentation',
})

/** Returns the space to reserve for a snapshot, allowing for database growth. */
export const snapshotBytes = (dbSizeBytes: number): number => Math.ceil(dbSizeBytes * 1.1) + 16 * 1024 * 1024

/** Checks whether a snapshot can be taken on a member's host, or on the work host. A host failure does not cause an exception. */
export async function canTakeOn(context: ActionContext, asked: Backing, from: string): Promise<Answer> {
  const name = clusterNamed(context.inventory, asked.cluster).managed?.workHost ?? from
  const { remote: host, layout, cluster } = etcdHost({ cluster: asked.cluster, host: name }, context)
  const here = writableDestinations(cluster).filter((place) => (place.host ?? name) === name)
  const stays = here.length > 0 && cluster.backup?.recipients.length === 0
  const directories = [...here.map(({ directory }) => directory), ...(stays ? [] : [ownDirectory(host)])]
  const etcdctl = serviceManager(layout.service).needsProgramsBrought ? '' : `${layout.binDir}/etcdctl`
  const seen = await attempt(async () => {
    const status = await statusOn(context, cluster.name, from)
    const bytes = snapshotBytes(status.dbSizeBytes)
    const needs = [
      ...directories.map((directory) => ({ directory, bytes, what: `a snapshot in ${directory}` })),
      ...(asked.beforeDefragment && name === from ? [defragmentationNeed(layout, status)] : []),
    ]
    const room = await hasRoom(host, needs, etcdctl)
    // If an earlier attempt has already saved the snapshot, no more space is needed.
    return room.is === 'no' && (await hasJob(host, jobKey(context))) ? yes : room
  })
  return 'why' in seen ? unknown(seen.why) : seen.value
}
