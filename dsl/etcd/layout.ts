import { bareAddress } from '../util/address.ts'
import type { ClusterSource, EtcdSource, InventorySource } from '../inventory/inventory-schema.ts'
import type { EtcdConfig, EtcdLayout, Service } from '../inventory/inventory.ts'
import { defined } from '../util/json.ts'

/** True for an etcd cluster. Clusters of other kinds have no etcd configuration. */
export const runsEtcd = ({ kind }: ClusterSource): boolean => kind === undefined || kind === 'etcd'

export const hostsIn = ({ members, spares, leftOut }: ClusterSource): readonly string[] => [
  ...Object.values(members),
  ...spares,
  ...leftOut,
]

/** Returns how a host runs etcd for a cluster. The inventory must be validated, which ensures a complete `service`. */
export function etcdLayout(source: InventorySource, cluster: ClusterSource, host: string): EtcdLayout {
  const etcd = mergedEtcd(source, cluster, host)
  const service = serviceFrom(etcd.service)
  return {
    scheme: etcd.scheme ?? 'http',
    address: bareAddress(etcd.address ?? source.hosts[host]?.address ?? host),
    ...(etcd.peerScheme !== undefined && { peerScheme: etcd.peerScheme }),
    ...(etcd.clientAddress !== undefined && { clientAddress: bareAddress(etcd.clientAddress) }),
    clientPort: etcd.clientPort ?? 2379,
    peerPort: etcd.peerPort ?? 2380,
    // Remove any trailing slash, because this path is the name prefix for copies that are moved aside.
    dataDir: withoutSlash(etcd.dataDir ?? '/var/lib/etcd'),
    ...(etcd.walDir !== undefined && { walDir: withoutSlash(etcd.walDir) }),
    ...defined({ mounts: etcd.mounts, owner: etcd.owner }),
    ...(service.manager === 'static-pod' ? broughtPrograms(source, host) : installedPrograms(etcd)),
    service,
    config: configFrom(service, etcd.config),
  }
}

const installedPrograms = ({ binDir = '/usr/local/bin', versionsDir }: EtcdSource) => ({
  binDir,
  ...(versionsDir !== undefined && { versionsDir }),
})

/** Defaults to `/usr/local/lib/quorate-etcd` for binaries in `/usr/local/bin`. */
export const versionsDirOf = ({ versionsDir, binDir }: Pick<EtcdLayout, 'versionsDir' | 'binDir'>): string =>
  versionsDir ?? binDir.replace(/\/[^/]+\/*$/, '/lib/quorate-etcd')

/** Returns the directories that a run uploads etcd binaries to. Static pod hosts have no etcd binaries installed. */
function broughtPrograms(source: InventorySource, host: string) {
  const versionsDir = `${workDirOf(source, host)}/etcd`
  return { binDir: `${versionsDir}/current`, versionsDir }
}

export const workDirOf = ({ defaults, hosts }: InventorySource, host: string): string =>
  hosts[host]?.workDir ?? defaults.workDir ?? '/var/lib/quorate'

/** Returns the etcd configuration file. A static pod always uses its manifest, regardless of the defaults. */
function configFrom(service: Service, config: EtcdSource['config'] = {}): EtcdConfig {
  return service.manager === 'static-pod'
    ? { format: 'manifest', path: service.manifest }
    : { format: config.format ?? 'environment', path: config.path ?? '/etc/default/etcd' }
}

const withoutSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '')

/** Merges a host's etcd configuration with that of its cluster and the defaults. */
export function mergedEtcd(
  { defaults, hosts }: InventorySource,
  cluster: ClusterSource,
  host: string,
): EtcdSource {
  return merge(merge(defaults.etcd, cluster.etcd), hosts[host]?.etcd)
}

function merge(base: EtcdSource = {}, override: EtcdSource = {}): EtcdSource {
  return {
    ...base,
    ...override,
    service: { ...base.service, ...override.service },
    config: { ...base.config, ...override.config },
  }
}

export const serviceCommands = ['start', 'stop', 'status', 'enable', 'disable'] as const

/** Returns the service manager. If it is not set, it is inferred from the other keys and defaults to systemd. */
export function managerOf(service: NonNullable<EtcdSource['service']>): Service['manager'] {
  if (service.manager !== undefined) return service.manager
  if (serviceCommands.some((command) => service[command] !== undefined)) return 'script'
  if (service.container !== undefined) return 'docker'
  if (service.manifest !== undefined) return 'static-pod'
  return service.directory === undefined ? 'systemd' : 'supervise'
}

function serviceFrom(service: EtcdSource['service'] = {}): Service {
  const { start = [], stop = [], status = [], enable = [], disable = [] } = service
  const log = defined({ log: service.log })
  const manager = managerOf(service)
  switch (manager) {
    case 'systemd':
      return {
        manager,
        unit: service.unit ?? 'etcd.service',
        ...(service.sighup === false && { sighup: false }),
      }
    case 'docker':
      return { manager, container: service.container ?? 'etcd' }
    case 'supervise':
      return { manager, directory: service.directory ?? '/etc/service/etcd', ...log }
    case 'static-pod':
      return { manager, manifest: service.manifest ?? '/etc/kubernetes/manifests/etcd.yaml' }
    case 'script':
      return { manager, start, stop, status, enable, disable, ...log }
  }
}
