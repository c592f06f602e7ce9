import type { Cluster } from '../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../action/action.ts'
import { allOf, type Answer, no, unknown, yes } from '../common/answer.ts'
import { attempt } from '../common/failure.ts'
import { clusterNamed, layoutOn } from '../common/look-up.ts'
import { hostFacts } from '../host/look/facts.ts'
import { hasRoom } from '../host/look/room.ts'
import { encryptedTo } from './age.ts'
import { etcdctlAccess } from './etcdctl-access.ts'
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
  requires:
    'A healthy voter has etcdctl and its certificates on its host, and a writable directory with room for the snapshot.',
  inputs: ['cluster', 'avoid'],
  establishedBy: startingActions,
  onAnyHost: true,
  check: async ({ cluster: name, avoid }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const hosts = Object.values(cluster.members).filter((host) => host !== avoid)
    const answers = hosts.map((host) => canTakeOn(context, cluster, host, 0))
    // One host is enough, so a silent one holds nothing up.
    const able = answers.map(async (answer) =>
      (await answer).is === 'yes' ? yes : Promise.reject(new Error()),
    )
    return Promise.any(able).catch(async () =>
      hosts.length === 0
        ? no('There is no member to take a backup from.')
        : allOf(await Promise.all(answers)),
    )
  },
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

/** Tells whether a member's host can take a snapshot of a database. Never throws because of the host. */
export async function canTakeOn(
  context: ActionContext,
  cluster: Cluster,
  name: string,
  dbSizeBytes: number,
): Promise<Answer> {
  const [host, layout] = [context.host(name), layoutOn(cluster, name)]
  const { backup: store } = cluster
  const isStoredHere = store !== undefined && (store.host ?? name) === name
  const directories = [
    ...(isStoredHere ? [store.directory] : []),
    ...(isStoredHere && store.recipients.length === 0 ? [] : [ownDirectory(host)]),
  ]
  const needs = directories.map((directory) => ({
    directory,
    bytes: snapshotBytes(dbSizeBytes),
    what: 'a snapshot',
  }))
  const seen = await attempt(() =>
    Promise.all([hostFacts(host, layout), hasRoom(host, needs), etcdctlAccess(host, cluster, layout)]),
  )
  if ('why' in seen) return unknown(seen.why)
  const [{ etcdctl }, room] = seen.value
  const missing = `${layout.binDir} on ${name} has no etcdctl that runs. Install it there, or correct etcd.binDir in the inventory.`
  return allOf([etcdctl === undefined ? no(missing) : yes, room])
}
