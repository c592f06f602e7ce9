import { hostsIn, type InventorySection } from '../plugin/inventory-section.ts'
import { withoutBrackets } from '../util/address.ts'
import { mapValues } from '../util/json.ts'
import { checkEtcd } from './check.ts'
import { type AfterSteps, etcdLayout, noAfterSteps, runsEtcd, type EtcdLayout } from './layout.ts'
import { clusterKeys, type EtcdClusterSource, type EtcdInventory, sharedKeys } from './schema.ts'
import { managedAccess, managedFrom, type ManagedEtcd } from './managed.ts'

export const etcdSection: InventorySection<
  typeof sharedKeys,
  typeof clusterKeys,
  Readonly<ReturnType<typeof read>>
> = {
  keys: { shared: sharedKeys, cluster: clusterKeys },
  check: checkEtcd,
  read,
  access: ({ managed }) => (managed ? managedAccess(managed) : {}),
  endpoints: ({ etcd }) =>
    mapValues(etcd, (layout) => ({
      ...layout,
      hasTls: [layout.scheme, layout.peerScheme].includes('https'),
      // Custom scripts may be able to control etcd without root.
      needsRoot: layout.service.manager !== 'script',
    })),
}

function read(source: EtcdInventory, cluster: EtcdClusterSource, resolve: (path: string) => string) {
  const managed: ManagedEtcd | undefined = runsEtcd(cluster) ? managedFrom(source, cluster) : undefined
  const hosts = runsEtcd(cluster) ? hostsIn(cluster).concat(managed?.workHost ?? []) : []
  const { binaries = runsEtcd(cluster) ? 'binaries' : undefined } = cluster
  return {
    /** The layout by host name, for member hosts, spares, the work host and the hosts under `leftOut`. */
    etcd: Object.fromEntries<EtcdLayout>(hosts.map((host) => [host, etcdLayout(source, cluster, host)])),
    ...(binaries !== undefined && { binaries: resolve(binaries) }),
    after: afterFrom(cluster.after),
    ...(managed && { managed }),
  }
}

function afterFrom(after: AfterSteps = noAfterSteps): AfterSteps {
  const { firewall } = after
  return firewall
    ? { ...after, firewall: { ...firewall, clients: firewall.clients.map(withoutBrackets) } }
    : after
}
