import { resolve } from 'node:path'
import type { OpenDiscovery } from '../../activities/etcd/diagnosis/discover/discover.ts'
import {
  discoverEndpoints,
  endpointsIn,
  isEndpoint,
} from '../../activities/etcd/diagnosis/discover/endpoints.ts'
import { isRejection } from '../../activities/etcd/quorum/status/serving.ts'
import { EtcdError } from '../../activities/etcd/access/client/errors.ts'
import { ActionError } from '../../activities/common/failure.ts'
import { defined, mapValues, own } from '../../dsl/util/json.ts'
import { type Invocation, UsageError } from '../command.ts'
import { authGiven } from './auth-given.ts'
import type { PresentInventory } from './discovered-inventory.ts'

/** Discovers the cluster at the endpoints on the command line. `shown` formats a path for the inventory. */
export async function discoverGivenEndpoints(
  { positionals, flags }: Invocation,
  { inventory }: PresentInventory,
  shown: (path: string) => string,
): Promise<OpenDiscovery> {
  const urls = [
    ...new Set(positionals.flatMap((word) => word.split(',')).map((url) => url.replace(/\/$/, ''))),
  ]
  if (!urls.every(isEndpoint))
    throw new UsageError(
      'An endpoint is http://ADDRESS:PORT or https://ADDRESS:PORT, and cannot be mixed with SSH hosts.',
    )
  const known = Object.values(inventory.clusters).find((one) =>
    endpointsIn(one).some((url) => urls.includes(url)),
  )
  const name = flags.text('cluster') ?? known?.name ?? 'etcd'
  const former = own(inventory.clusters, name)
  if (former && former.managed?.logins.length !== 0)
    throw new UsageError(
      `The inventory reaches ${name} over SSH. Discover it by a host, or name a new cluster with --cluster.`,
    )
  if (former && !known && !flags.on('cluster'))
    throw new UsageError(
      `The inventory already has a cluster named ${name}. Use --cluster to name a new one, or to update that one.`,
    )
  const [ca, cert, key] = ['cacert', 'cert', 'key']
    .map((flag) => flags.text(flag))
    .map((path) => path && resolve(path))
  if (!cert !== !key || (cert && !ca))
    throw new UsageError('--cert and --key require each other and --cacert.')
  const files = ca ? { ca, ...defined({ cert, key }) } : undefined
  const [tls, auth] = [files ?? former?.tls, authGiven(flags, String) ?? former?.auth]
  if (!tls && urls.some((url) => url.startsWith('https:')))
    throw new UsageError('An https endpoint requires --cacert, and usually --cert and --key.')
  const search = {
    name,
    urls,
    former,
    hosts: Object.keys(inventory.hosts),
    loadBalanced: flags.on('load-balanced'),
  }
  const { found, ...others } = await discoverEndpoints({ ...search, ...defined({ tls, auth }) }).catch(
    (error: unknown) => {
      if (!(error instanceof EtcdError && isRejection(error))) throw error
      throw new ActionError(
        `${error.message} For this command, use --cacert, --cert, --key and --etcd-password.`,
      )
    },
  )
  const clusters = mapValues(found.clusters, (one) => ({
    ...one,
    ...(files && { tls: mapValues(files, shown) }),
  }))
  return {
    ...others,
    found: { ...found, clusters },
    read: (host) => Promise.reject(new ActionError(`There is no login on ${host}.`)),
    close: async () => undefined,
  }
}
