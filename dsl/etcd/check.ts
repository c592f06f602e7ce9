import { hostsIn, type SectionReport, wrongAddress } from '../plugin/inventory-section.ts'
import { bracketed, isAddress, isAddressOrNetwork, isLoopback, normalAddress } from '../util/address.ts'
import { listed } from '../util/near.ts'
import type { Path } from '../yaml/yaml-node.ts'
import { etcdLayout, managerOf, mergedEtcd, runsEtcd, serviceCommands } from './layout.ts'
import type { AfterSource, EtcdClusterSource, EtcdInventory, EtcdSource } from './schema.ts'
import { checkManaged } from './managed.ts'

type Check = SectionReport & { readonly inventory: EtcdInventory }

export function checkEtcd(inventory: EtcdInventory, report: SectionReport): void {
  const check = { ...report, inventory }
  checkAddresses(check)
  for (const [name, cluster] of Object.entries(inventory.clusters)) {
    if (runsEtcd(cluster)) checkManaged(inventory, name, report)
    if (runsEtcd(cluster) && !cluster.managed) checkService(check, name, cluster)
    if (cluster.after) checkAfter(check, name, cluster.after)
  }
  if (check.problems.length === 0) checkEndpoints(check)
}

function checkAddresses(check: Check): void {
  const { defaults, hosts, clusters } = check.inventory
  const ofEtcd = (etcd: EtcdSource | undefined, at: Path) =>
    (['address', 'clientAddress'] as const).map((key) => [etcd?.[key], [...at, 'etcd', key]] as const)
  const given: readonly (readonly [string | undefined, Path])[] = [
    ...ofEtcd(defaults.etcd, ['defaults']),
    ...Object.entries(hosts).flatMap(([name, { etcd }]) => ofEtcd(etcd, ['hosts', name])),
    ...Object.entries(clusters).flatMap(([name, { etcd }]) => ofEtcd(etcd, ['clusters', name])),
  ]
  for (const [address, path] of given)
    if (address !== undefined && !isAddress(address)) check.atValue(path, wrongAddress(address))
  for (const [name, { after }] of Object.entries(clusters))
    after?.firewall?.clients.forEach((client, index) => {
      if (!isAddressOrNetwork(client))
        check.atValue(['clusters', name, 'after', 'firewall', 'clients', index], wrongAddress(client))
    })
}

/** Checks the hosts of external systems that need to know the member list. */
function checkAfter(check: Check, name: string, after: AfterSource): void {
  const { haproxy, kubeApiserver, hostsFile, prometheus, patroni = [] } = after
  for (const [kind, systems] of Object.entries({ haproxy, kubeApiserver, hostsFile, prometheus, patroni }))
    systems.forEach(({ host }, index) =>
      check.requireHost(['clusters', name, 'after', kind, index, 'host'], host),
    )
}

function checkService(check: Check, name: string, cluster: EtcdClusterSource): void {
  for (const host of hostsIn(cluster).filter((used) => Object.hasOwn(check.inventory.hosts, used))) {
    const { service = {} } = mergedEtcd(check.inventory, cluster, host)
    if (managerOf(service) !== 'script') continue
    const missing = serviceCommands.filter((command) => service[command] === undefined)
    if (missing.length === 0) continue
    const message = `The commands that control etcd on "${host}" are incomplete: etcd.service needs ${listed(missing)}.`
    const hint =
      'Set them in defaults.etcd.service, in the cluster or in the host. For a systemd unit, use { manager: systemd }.'
    check.atKey(['clusters', name], { code: 'MISSING', message, hint })
    return
  }
}

/**
 * Reports hosts with the same address and port. Spares are compared only within their cluster, because clusters may
 * share a spare. This keeps the inventory valid after one cluster moves a member to the shared spare.
 */
function checkEndpoints(check: Check): void {
  const ofMembers = new Map<string, string>()
  for (const [name, cluster] of Object.entries(check.inventory.clusters)) {
    if (!runsEtcd(cluster)) continue
    const ofCluster = new Map<string, string>()
    for (const [member, host] of Object.entries(cluster.members)) {
      const path = ['clusters', name, 'members', member]
      const user = `member "${member}" of "${name}"`
      claimEndpoints(check, { cluster, host, path, user }, [ofMembers, ofCluster])
    }
    cluster.spares.forEach((host, index) => {
      const path = ['clusters', name, 'spares', index]
      claimEndpoints(check, { cluster, host, path, user: `spare "${host}" of "${name}"` }, [ofCluster])
    })
  }
}

interface Claim {
  readonly cluster: EtcdClusterSource
  readonly host: string
  readonly path: Path
  /** Describes the member or spare in messages. */
  readonly user: string
}

function claimEndpoints(check: Check, claim: Claim, taken: readonly Map<string, string>[]): void {
  const layout = etcdLayout(check.inventory, claim.cluster, claim.host)
  const endpoints = [
    [layout.clientAddress ?? layout.address, layout.clientPort],
    [layout.address, layout.peerPort],
  ] as const
  const [zoned] = endpoints.find(([address]) => address.includes('%')) ?? []
  if (zoned !== undefined) {
    const message = `"${claim.host}" has the address ${zoned}, but etcd URLs cannot specify an interface.`
    const hint = 'Set a different address for the host in "etcd.address".'
    return check.atValue(claim.path, { code: 'WRONG_VALUE', message, hint })
  }
  const machine = normalAddress(check.inventory.hosts[claim.host]?.address ?? '')
  for (const [address, port] of endpoints.slice(0, claim.cluster.managed ? 1 : 2)) {
    // Each machine has its own loopback addresses.
    const on = isLoopback(address) && !isLoopback(machine) ? machine : ''
    const endpoint = `${on} ${normalAddress(address)} ${port}`
    const other = taken[0]?.get(endpoint)
    if (other !== undefined) {
      const message =
        other === claim.user
          ? `Host "${claim.host}" uses port ${port} for both clients and peers.`
          : `Host "${claim.host}" has the same endpoint as ${other}: ${bracketed(address)}:${port}.`
      const hint = 'Set a different address or port under "etcd".'
      check.atValue(claim.path, { code: 'SAME_ENDPOINT', message, hint })
      return
    }
    for (const map of taken) map.set(endpoint, claim.user)
  }
}
