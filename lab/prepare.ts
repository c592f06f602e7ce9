import { writeFileSync, appendFileSync } from 'node:fs'
import { type HostPrograms, type LabHostSetup, layOutHost } from './lab-host.ts'
import { type LabCluster, type LabHostFacts, labInventory } from './lab-inventory.ts'
import type { LabLayout } from './layout.ts'
import { makeIdentity, hostKey } from './ssh-host/host-key.ts'

/** The hosts and clusters that a lab will have. */
interface LabPlan {
  readonly layout: LabLayout
  readonly id: string
  readonly hosts: readonly LabHostFacts[]
  readonly programs: HostPrograms
  /** Additional environment variables for each member. */
  readonly environment: Readonly<Record<string, string>>
  readonly user: string
  readonly clusters: Readonly<Record<string, LabCluster>>
  readonly setup: (host: string) => LabHostSetup
}

/** Creates the hosts' directories and keys, the members' configuration and the inventory. */
export function prepareLab(plan: LabPlan): void {
  const { layout, id, hosts, programs, user, clusters } = plan
  const { identity, knownHosts } = layout
  const publicKey = makeIdentity(identity, `quorate-lab-${id}`)
  for (const host of hosts) {
    layOutHost(host.layout, programs, publicKey, { lab: id, host: host.name })
    trustNewHost(host, knownHosts)
  }
  for (const { members } of Object.values(clusters)) configureMembers(plan, members)
  writeFileSync(layout.inventory, labInventory({ user, identity, knownHosts, hosts, clusters }))
}

/** Writes each member's environment file for `etcd-start`. */
function configureMembers({ setup, id, environment }: LabPlan, members: LabCluster['members']): void {
  const placed = Object.entries(members).map(([name, host]) => {
    const { address, clientPort, peerPort, layout } = setup(host).facts
    const url = (port: number): string => `http://${address}:${port}`
    return { name, layout, clientUrl: url(clientPort), peerUrl: url(peerPort) }
  })
  for (const { name, layout, clientUrl, peerUrl } of placed) {
    const variables = {
      ETCD_NAME: name,
      ETCD_DATA_DIR: layout.dataDir,
      ETCD_LISTEN_PEER_URLS: peerUrl,
      ETCD_LISTEN_CLIENT_URLS: clientUrl,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl,
      ETCD_ADVERTISE_CLIENT_URLS: clientUrl,
      ETCD_INITIAL_CLUSTER: placed.map((member) => `${member.name}=${member.peerUrl}`).join(','),
      ETCD_INITIAL_CLUSTER_STATE: 'new',
      ETCD_INITIAL_CLUSTER_TOKEN: `quorate-lab-${id}`,
      ...environment,
    }
    const lines = Object.entries(variables).map(([variable, value]) => `${variable}=${quoted(value)}\n`)
    const text = `# etcd on this host, read by bin/etcd-start.\n${lines.join('')}`
    writeFileSync(layout.environment, text, { mode: 0o600 })
  }
}

function quoted(value: string): string {
  return /^[\w/:.,=@%+-]*$/.test(value) ? value : `"${value.replace(/["\\$`]/g, String.raw`\$&`)}"`
}

/** Creates a host's key and adds it to the worker's known_hosts. */
function trustNewHost({ name, address, sshPort, layout }: LabHostFacts, knownHosts: string): void {
  const [type, key] = hostKey(layout.root, name).public.split(' ')
  appendFileSync(knownHosts, `[${address}]:${sshPort} ${type} ${key}\n`)
}
