import { readFile } from 'node:fs/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import type { EtcdEnvironment } from '../client/environment.ts'
import { readCertificates, checkCertificateFiles } from '../config/certificates.ts'
import { readRunningSettings } from '../config/running-etcd.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { valuesOf, type SettingValues } from '../settings/settings-text.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { readMounts } from '../config/mounts.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { tlsSource } from '../client/tls-files.ts'
import { attempt, InputError } from '../../common/failure.ts'
import { readNextVersion } from '../upgrade/next-version.ts'
import { readHostFacts } from '../host/facts.ts'
import { expiryOf } from '../../host/inspect/judge-certificate.ts'
import { readFenceState } from '../managers/manager.ts'
import { readServiceFacts } from '../managers/proof.ts'
import { jobsDieOnLogout } from '../../host/ssh/login-end.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type Difference, difference, judgeHost, type DifferenceSubject } from './judge-host.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'

/**
 * Compares a cluster's inventory with its actual hosts and members and returns the differences. Read-only. Throws
 * `InputError` for an unknown cluster.
 */
export async function checkInventory(
  environment: EtcdEnvironment,
  name: string,
): Promise<readonly Difference[]> {
  const inventory = await environment.inventory()
  const cluster = clusterNamed(inventory, name)
  const own = await checkWorkersFiles(cluster)
  const etcd = environment.etcd.cluster(cluster)
  const hosts = environment.hosts(inventory)
  try {
    const seen = await inspectCluster(cluster, etcd)
    const ofHosts = await Promise.all(etcd.hosts.map((host) => checkHost(hosts.host(host), cluster, seen)))
    const left = await Promise.all(
      (cluster.leftOut ?? []).map((host) => checkLeftOut(hosts.host(host), cluster)),
    )
    const unhealthy = seen.findings.map((finding) => ({
      ...finding,
      where: name,
      expected: 'a healthy member',
      seen: finding.message,
      hint: '',
    }))
    return [...own, ...ofHosts.flat(), ...left, ...unhealthy]
  } catch (error) {
    // The TLS files or the password cannot be used, so no member can be checked.
    if (!(error instanceof InputError)) throw error
    return own.length > 0
      ? own
      : [difference('inventory-unchecked', { cluster: name }, 'access to the members', error.message)]
  }
}

const soonMs = 14 * 86_400_000

/** Checks the TLS files that the worker uses to connect to the members. */
async function checkWorkersFiles({ name, tls }: Cluster): Promise<readonly Difference[]> {
  if (!tls) return []
  const expected = 'valid TLS files on this machine'
  const loaded = await attempt(tlsSource(name, tls))
  if ('why' in loaded) return [difference('inventory-certificate', { cluster: name }, expected, loaded.why)]
  const paths = [tls.cert, tls.ca].filter((path) => path !== undefined)
  const texts = await Promise.all(paths.map((path) => readFile(path, 'utf8')))
  return paths.flatMap((path, at) => soon({ cluster: name }, path, expiryOf(texts[at] ?? '')))
}

function soon(about: DifferenceSubject, path: string, endMs = Infinity): readonly Difference[] {
  if (endMs > Date.now() + soonMs) return []
  const expected = 'certificates valid for at least two more weeks'
  const seen = `${path} expires on ${new Date(endMs).toISOString().slice(0, 10)}`
  return [difference('inventory-certificate', about, expected, seen, 'Renew it.')]
}

/** Reports a host that is listed under `leftOut` in the inventory. */
async function checkLeftOut(host: RemoteHost, cluster: Cluster): Promise<Difference> {
  const expected = `no hosts left out of ${cluster.name}`
  const facts = await attempt(() => readServiceFacts(host, layoutOn(cluster, host.name)))
  const [seen, hint] =
    'why' in facts
      ? [`the host cannot be checked: ${facts.why}`, 'If it is permanently gone, remove it from leftOut.']
      : [
          `the host is back and its etcd service is ${facts.value.service}`,
          'Fence it: quorate run etcd-fence-returned.',
        ]
  return difference('inventory-host-left-out', { host: host.name }, expected, seen, hint)
}

async function checkHost(
  host: RemoteHost,
  cluster: Cluster,
  seen: Inspection,
): Promise<readonly Difference[]> {
  const layout = layoutOn(cluster, host.name)
  const unchecked = (expected: string, why: string, hint = '') =>
    difference('inventory-unchecked', { host: host.name }, expected, why, hint)
  const facts = await attempt(() => readHostFacts(host, layout))
  if ('why' in facts)
    return [unchecked('a reachable host', facts.why, 'Fix "address", "ssh" or the paths in the inventory.')]
  const [service, settings, running, dirs, fence, mounts, jobsEnd, next] = await Promise.all([
    attempt(() => readServiceFacts(host, layout)),
    attempt(() => readSettings(host, layout)),
    readRunningSettings(host, layout.dataDir),
    readDataDirectories(host, layout),
    readFenceState(host, layout.service),
    readMounts(host, layout),
    jobsDieOnLogout(host),
    attempt(() => readNextVersion({ remote: host, layout })),
  ])
  const config = 'value' in settings ? settings.value : undefined
  const judged = judgeHost({
    host: host.name,
    cluster,
    layout,
    seen,
    facts: facts.value,
    dirs,
    // The unit may set some values, such as the name, while an environment file sets the rest.
    config: config && running ? new Map([...valuesOf(running), ...config]) : config,
    jobsEnd,
    nextVersion: 'value' in next ? next.value : '',
    ...('value' in service && { service: service.value }),
    ...(fence !== undefined && { fence }),
    ...(mounts && { mounts }),
  })
  return [
    ...('why' in service ? [unchecked('a service manager with an etcd service', service.why)] : []),
    ...('why' in settings
      ? [unchecked('a readable configuration', settings.why, 'Fix "config" in the inventory.')]
      : judged),
    // Debian's package installs a file containing only comments. A member that moves here brings its own configuration.
    ...(config?.size ? await checkCertificates(host, cluster, config) : []),
  ]
}

/** Checks the certificates referenced by a member's configuration. */
async function checkCertificates(host: RemoteHost, cluster: Cluster, settings: SettingValues) {
  const layout = layoutOn(cluster, host.name)
  const to = { name: host.name, layout }
  const sources = { to, own: settings, from: to, model: settings }
  const wrong = await checkCertificateFiles(cluster, sources, () => host)
  const ends = await readCertificates(host, layout, settings)
  const about = { host: host.name }
  const expected = 'certificates that members and clients accept'
  return [
    ...wrong.map((problem) => difference('inventory-certificate', about, expected, problem)),
    ...ends.flatMap(({ path, endMs }) => (endMs < Date.now() ? [] : soon(about, path, endMs))),
  ]
}
