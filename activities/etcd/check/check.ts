import { readFile } from 'node:fs/promises'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import type { EtcdEnvironment } from '../client/environment.ts'
import { readCertificates, checkCertificateFiles } from '../config/certificates.ts'
import { readRunningSettings } from '../config/running-etcd.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { valuesOf } from '../settings/settings-text.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { readMounts } from '../config/mounts.ts'
import type { Inspection } from '../inspect/inspection.ts'
import { tlsSource } from '../client/tls-files.ts'
import { attempt, InputError } from '../../common/failure.ts'
import { readNextVersion } from '../upgrade/next-version.ts'
import { readHostFacts } from '../host/facts.ts'
import { expiryOf } from '../../host/inspect/judge-certificate.ts'
import { isFenced } from '../managers/manager.ts'
import { readServiceFacts } from '../managers/proof.ts'
import { jobsDieOnLogout } from '../../host/ssh/login-end.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type Difference, difference, judgeHost } from './judge-host.ts'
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
  try {
    await tlsSource(name, tls)()
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    return [difference('inventory-certificate', { cluster: name }, expected, error.message)]
  }
  const shown = [tls.cert, tls.ca].filter((path) => path !== undefined)
  const ends = await Promise.all(
    shown.map(async (path) => [path, expiryOf(await readFile(path, 'utf8'))] as const),
  )
  return ends.flatMap(([path, end]) => soon({ cluster: name }, path, end))
}

function soon(
  where: Parameters<typeof difference>[1],
  path: string,
  endMs: number | undefined,
): readonly Difference[] {
  if (endMs === undefined || endMs > Date.now() + soonMs) return []
  const day = new Date(endMs).toISOString().slice(0, 10)
  return [
    difference(
      'inventory-certificate',
      where,
      'certificates valid for at least two more weeks',
      `${path} expires on ${day}`,
      'Renew it.',
    ),
  ]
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
  const facts = await asked(
    host,
    'a reachable host',
    'Fix "address", "ssh" or the paths in the inventory.',
    () => readHostFacts(host, layout),
  )
  if ('difference' in facts) return [facts.difference]
  const [service, settings, running, dirs, fenced, mounts, jobsEnd, next] = await Promise.all([
    asked(host, 'a service manager with an etcd service', '', () => readServiceFacts(host, layout)),
    asked(host, 'a readable configuration', 'Fix "config" in the inventory.', () =>
      readSettings(host, layout),
    ),
    readRunningSettings(host, layout.dataDir),
    readDataDirectories(host, layout),
    isFenced(host, layout.service),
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
    ...(fenced !== undefined && { fenced }),
    ...(mounts && { mounts }),
  })
  return [
    ...('difference' in service ? [service.difference] : []),
    ...('difference' in settings ? [settings.difference] : judged),
    // Debian's package installs a file containing only comments. A member that moves here brings its own configuration.
    ...(config?.size ? await checkCertificates(host, cluster, layout, config) : []),
  ]
}

type ValueOrDifference<Value> = { readonly value: Value } | { readonly difference: Difference }

async function asked<Value>(
  host: RemoteHost,
  expected: string,
  hint: string,
  ask: () => Promise<Value>,
): Promise<ValueOrDifference<Value>> {
  const answer = await attempt(ask)
  return 'value' in answer
    ? answer
    : { difference: difference('inventory-unchecked', { host: host.name }, expected, answer.why, hint) }
}

/** Checks the certificates referenced by a member's configuration. */
async function checkCertificates(
  host: RemoteHost,
  cluster: Cluster,
  layout: EtcdLayout,
  settings: ReadonlyMap<string, string>,
): Promise<readonly Difference[]> {
  const to = { name: host.name, layout }
  const hosts = () => host
  const wrong = await checkCertificateFiles(
    { cluster, to, own: settings, model: { of: to, settings } },
    hosts,
  )
  const ends = await readCertificates(host, layout, settings)
  return [
    ...wrong.map((problem) =>
      difference(
        'inventory-certificate',
        { host: host.name },
        'certificates that members and clients accept',
        problem,
      ),
    ),
    ...ends.flatMap(({ path, endMs }) => (endMs < Date.now() ? [] : soon({ host: host.name }, path, endMs))),
  ]
}
