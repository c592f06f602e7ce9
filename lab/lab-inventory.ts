import { Document, isScalar, isSeq, visit } from 'yaml'
import type { HostLayout } from './layout.ts'

export interface LabHostFacts {
  readonly name: string
  readonly address: string
  readonly sshPort: number
  readonly clientPort: number
  readonly peerPort: number
  readonly layout: HostLayout
}

export interface LabCluster {
  /** Member name to host name. */
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
}

export interface LabInventory {
  readonly user: string
  readonly identity: string
  readonly knownHosts: string
  readonly hosts: readonly LabHostFacts[]
  readonly clusters: Readonly<Record<string, LabCluster>>
}

/** If a lab has a host with this name, the worker uses it as the jump host for all others. */
export const bastionName = 'bastion'

/** Generates the inventory of a process lab as YAML. It includes comments because it also serves as an example. */
export function labInventory(lab: LabInventory): string {
  const via = lab.hosts.some(({ name }) => name === bastionName) && { via: bastionName }
  return [
    `${head}inventory: 1`,
    defaultsComment +
      section('defaults', {
        ssh: { user: lab.user, identity: lab.identity, knownHosts: lab.knownHosts, ...via },
      }),
    hostsComment +
      section('hosts', Object.fromEntries(lab.hosts.map((host) => [host.name, hostEntry(host)]))),
    clustersComment + yamlText({ clusters: lab.clusters }),
  ].join('\n\n')
}

const head = `# The inventory: your clusters, the hosts that their members run on, and how to reach and manage them.
# Each run reads this file when it starts, and only changes it when moving a member.
# \`quorate inventory check\` compares it with the actual hosts and members.
`

const defaultsComment = `# Defaults for all hosts. Host keys are always checked against knownHosts.
`

const hostsComment = `# The hosts. Real hosts usually share most of their configuration, which belongs under "defaults".
# The hosts of this lab share one machine, so each has its own ports and directories.
`

const clustersComment = `# The clusters: the host of each member, and the spare hosts that members can be moved to.
`

const section = (name: string, value: unknown): string => yamlText({ [name]: value }).trimEnd()

/** Serializes to YAML, with lists of scalars and short maps on one line. */
export function yamlText(value: object): string {
  const document = new Document(value)
  visit(document, {
    Seq: (_key, node) => {
      node.flow = node.items.every((item) => isScalar(item))
    },
    Map: (_key, node) => {
      node.flow = node.items.length === 1 && node.items.every(({ value }) => isScalar(value) || isSeq(value))
    },
  })
  return document.toString({ lineWidth: 0 })
}

export const scriptVerbs = ['start', 'stop', 'status', 'enable', 'disable'] as const

/** Returns the commands of the `script` service manager, for scripts named `etcd-VERB` in a directory. */
export const scriptCommands = (directory: string): Record<string, string[]> =>
  Object.fromEntries(scriptVerbs.map((verb) => [verb, [`${directory}/etcd-${verb}`]]))

function hostEntry({ address, sshPort, clientPort, peerPort, layout }: LabHostFacts) {
  return {
    address,
    ssh: { port: sshPort },
    workDir: layout.workDir,
    etcd: {
      clientPort,
      peerPort,
      dataDir: layout.dataDir,
      binDir: layout.bin,
      // Without any data left, a root login cannot tell whom etcd runs as.
      ...(process.getuid?.() === 0 && { owner: '0:0' }),
      config: { format: 'environment', path: layout.environment },
      service: { manager: 'script', ...scriptCommands(layout.bin), log: layout.etcdLog },
    },
  }
}
