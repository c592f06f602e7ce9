import { Document, isScalar, isSeq, visit } from 'yaml'
import type { HostLayout } from './layout.ts'

/** A host of the lab. */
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

/** If a lab has a host with this name, the worker reaches the others through it. */
export const bastionName = 'bastion'

/** The inventory of a process lab as YAML. It has comments, because it is also an example. */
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
    clustersComment + section('clusters', lab.clusters),
  ].join('\n\n')
}

const head = `# The inventory: the clusters, the hosts of their members, and how to reach and handle them.
# Each run reads it at its start. A run changes it only when it moves a member.
# \`quorate inventory check\` compares it with the hosts and members.
`

const defaultsComment = `# The defaults for all hosts. Host keys are always checked against knownHosts.
`

const hostsComment = `# The hosts. Real hosts have most settings in common, and those belong under "defaults".
# The hosts of this lab share one machine, so each has its own ports and directories.
`

const clustersComment = `# The clusters: the host of each member, and the spare hosts to which members may move.
`

const section = (name: string, value: unknown): string => yamlText({ [name]: value }).trimEnd()

/** Returns YAML with lists of texts and short maps on one line. */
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

function hostEntry({ address, sshPort, clientPort, peerPort, layout }: LabHostFacts) {
  const script = (name: string) => [`${layout.bin}/${name}`]
  return {
    address,
    ssh: { port: sshPort },
    workDir: layout.workDir,
    etcd: {
      clientPort,
      peerPort,
      dataDir: layout.dataDir,
      binDir: layout.bin,
      config: { format: 'environment', path: layout.environment },
      service: {
        manager: 'script',
        start: script('etcd-start'),
        stop: script('etcd-stop'),
        status: script('etcd-status'),
        enable: script('etcd-enable'),
        disable: script('etcd-disable'),
        log: layout.etcdLog,
      },
    },
  }
}
