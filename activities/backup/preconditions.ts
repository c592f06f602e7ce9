import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../action/action.ts'
import { allOf, type Answer, no, unknown, yes } from '../common/answer.ts'
import { attempt } from '../common/failure.ts'
import { clusterNamed, layoutOn } from '../common/look-up.ts'
import { hasRoom } from '../host/look/room.ts'
import { encryptedTo } from './age.ts'
import { ownDirectory } from './store.ts'

interface OfCluster {
  readonly cluster: string
}

export const recipientsValid: Precondition<OfCluster> = {
  name: 'recipients-valid',
  requires: 'The recipients of backups in the inventory are age recipients.',
  inputs: ['cluster'],
  check: async ({ cluster }, { inventory }) => {
    const recipients = clusterNamed(inventory, cluster).backup?.recipients ?? []
    const made = await attempt(async () => encryptedTo(recipients))
    return 'why' in made ? no(made.why) : yes
  },
}

/** Actions after which other members may run, or on other hosts. */
const startingActions = ['service.start', 'service.startTogether', 'service.join', 'etcd.bootstrap.start']

/** Which members are healthy, and how large they are, the action finds out when it chooses one. */
export const backupSource: Precondition<OfCluster & { readonly avoid: string }> = {
  name: 'backup-source',
  requires: 'A healthy voter has etcdctl on its host, and a writable directory with room for the snapshot.',
  inputs: ['cluster', 'avoid'],
  establishedBy: startingActions,
  onAnyHost: true,
  check: async ({ cluster: name, avoid }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const hosts = Object.values(cluster.members).filter((host) => host !== avoid)
    return hosts.length === 0
      ? no('There is no member to take a backup from.')
      : anyCanTake(context, cluster, hosts)
  },
}

/** One host is enough. The next one is asked when one cannot, or has been silent for two seconds. */
async function anyCanTake(
  context: ActionContext,
  cluster: Cluster,
  hosts: readonly string[],
): Promise<Answer> {
  const answers: Promise<Answer>[] = []
  for (const host of hosts) {
    const answer = canTakeOn(context, cluster, host)
    answers.push(answer)
    if ((await Promise.race([answer, sleep(2000, undefined, { ref: false })]))?.is === 'yes') return yes
  }
  const all = await Promise.all(answers)
  return all.some(({ is }) => is === 'yes') ? yes : allOf(all)
}

export const backupStore: Precondition<OfCluster> = {
  name: 'backup-store-writable',
  requires: 'The host that the inventory names for backups answers, and their directory is writable.',
  inputs: ['cluster'],
  check: async ({ cluster }, context) => {
    const { host, directory = '' } = clusterNamed(context.inventory, cluster).backup ?? {}
    return host === undefined
      ? yes
      : hasRoom(context.host(host), [{ directory, bytes: 0, what: 'the backup' }])
  },
}

/** Returns the space that the snapshot of a database may take while the database grows. */
export const snapshotBytes = (dbSizeBytes: number): number => Math.ceil(dbSizeBytes * 1.1) + 16 * 1024 * 1024

/** Never throws because of the host. */
async function canTakeOn(context: ActionContext, cluster: Cluster, name: string): Promise<Answer> {
  const [host, layout] = [context.host(name), layoutOn(cluster, name)]
  const { backup: store } = cluster
  const isStoredHere = store !== undefined && (store.host ?? name) === name
  const directories = [
    ...(isStoredHere ? [store.directory] : []),
    ...(isStoredHere && store.recipients.length === 0 ? [] : [ownDirectory(host)]),
  ]
  const needs = directories.map((directory) => ({
    directory,
    bytes: snapshotBytes(0),
    what: 'a snapshot',
  }))
  // A static pod has its programs in its image.
  const etcdctl = layout.service.manager === 'static-pod' ? '' : `${layout.binDir}/etcdctl`
  const seen = await attempt(() => hasRoom(host, needs, etcdctl))
  return 'why' in seen ? unknown(seen.why) : seen.value
}
