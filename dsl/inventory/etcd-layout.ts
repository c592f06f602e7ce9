import { bareAddress } from '../util/address.ts'
import type { ClusterSource, EtcdSource, InventorySource } from './inventory-schema.ts'
import type { EtcdConfig, EtcdLayout, Service } from './inventory.ts'

/** A cluster of another kind has no settings of etcd. */
export const runsEtcd = ({ kind }: ClusterSource): boolean => kind === undefined || kind === 'etcd'

/** How a host runs etcd for a cluster. The inventory must have been checked, which ensures a complete `service`. */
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
    // Set-aside copies get a name that begins with this path.
    dataDir: withoutSlash(etcd.dataDir ?? '/var/lib/etcd'),
    ...(etcd.walDir !== undefined && { walDir: withoutSlash(etcd.walDir) }),
    ...(etcd.mounts !== undefined && { mounts: etcd.mounts }),
    ...(etcd.owner !== undefined && { owner: etcd.owner }),
    ...(service.manager === 'static-pod' ? broughtPrograms(source, host) : installedPrograms(etcd)),
    service,
    config: configFrom(service, etcd.config),
  }
}

const installedPrograms = ({ binDir = '/usr/local/bin', versionsDir }: EtcdSource) => ({
  binDir,
  ...(versionsDir !== undefined && { versionsDir }),
})

/** `/usr/local/lib/quorate-etcd` for programs in `/usr/local/bin`. */
export const versionsDirOf = ({ versionsDir, binDir }: Pick<EtcdLayout, 'versionsDir' | 'binDir'>): string =>
  versionsDir ?? binDir.replace(/\/[^/]+\/*$/, '/lib/quorate-etcd')

/** A host with static pods has no programs of its own, so a run brings them. */
function broughtPrograms(source: InventorySource, host: string) {
  const versionsDir = `${workDirOf(source, host)}/etcd`
  return { binDir: `${versionsDir}/current`, versionsDir }
}

export const workDirOf = ({ defaults, hosts }: InventorySource, host: string): string =>
  hosts[host]?.workDir ?? defaults.workDir ?? '/var/lib/quorate'

/** The manifest of a static pod is the one file with etcd's settings. Defaults for other hosts do not change that. */
function configFrom(service: Service, config: EtcdSource['config'] = {}): EtcdConfig {
  return service.manager === 'static-pod'
    ? { format: 'manifest', path: service.manifest }
    : { format: config.format ?? 'environment', path: config.path ?? '/etc/default/etcd' }
}

const withoutSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '')

/** The settings of a host, merged with those of its cluster and the defaults. */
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

/** The service manager. If it is not set, the other keys tell it. The default is systemd. */
export function managerOf(service: NonNullable<EtcdSource['service']>): Service['manager'] {
  if (service.manager !== undefined) return service.manager
  if (serviceCommands.some((command) => service[command] !== undefined)) return 'script'
  if (service.container !== undefined) return 'docker'
  if (service.manifest !== undefined) return 'static-pod'
  return service.directory === undefined ? 'systemd' : 'supervise'
}

function serviceFrom(service: EtcdSource['service'] = {}): Service {
  const { start = [], stop = [], status = [], enable = [], disable = [] } = service
  const log = service.log === undefined ? {} : { log: service.log }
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
