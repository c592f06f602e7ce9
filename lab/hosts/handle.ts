import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EtcdTls } from '../etcd-client.ts'
import { credentialsIn } from '../kubernetes-client.ts'
import { sidePorts } from './company.ts'
import { type Faults, faultsOf } from './faults.ts'
import { adminConfig } from './kubeadm/control-plane.ts'
import { apiServerPort } from './kubeadm/kubeadm.ts'
import { type Machine, machineOf, type LabCommandResult, type LabCommandOptions } from './machine.ts'
import { clientPort, pkiDir, urlOf } from './member.ts'
import { hostAndPort } from './names.ts'
import { runningLabs, endLab } from './registry.ts'
import { canRunEtcd, type HostsLabRecord, type LabHostKind, type RecordedHost } from './record.ts'

export interface HostOfLab {
  readonly name: string
  readonly address: string
  /** `ADDRESS:PORT` for clients. */
  readonly endpoint: string
  readonly kind: LabHostKind
  readonly clientPort: number
}

export interface KubernetesOfLab {
  /** The version, such as `1.33.5`. */
  readonly version: string
  /** `ADDRESS:PORT` of the API server on each host that has one or can get one. */
  readonly endpoints: readonly string[]
  /** The file with which `kubectl` and others reach the first API server as the cluster's administrator. */
  readonly kubeconfig: string
  /** The administrator's certificate. */
  readonly tls: EtcdTls
}

/** A running lab of real hosts on this machine. */
export interface HostsLab extends Faults {
  /** The third part of its IPv4 addresses. The names of its bridge, links and groups contain it. */
  readonly number: number
  readonly directory: string
  readonly cluster: string
  readonly inventory: string
  /** At a company: the configuration with which `ssh` reaches the hosts. */
  readonly sshConfig?: string
  /** The version of etcd that the hosts run. */
  readonly version: string
  /** All versions of etcd on the hosts. */
  readonly versions: readonly string[]
  /** The host of each member at the start of the lab. Runs may have moved members since. */
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  readonly hosts: readonly HostOfLab[]
  /** `ADDRESS:PORT` of all members, and of hosts that can get one. */
  readonly endpoints: readonly string[]
  /** The certificate for clients, if the lab uses TLS. */
  readonly tls?: EtcdTls
  /** The API servers, if kubeadm set the hosts up. */
  readonly kubernetes?: KubernetesOfLab
  host(name: string): HostOfLab
  /** Runs a program on a host as root, without the network. Returns also if the exit code is not 0. */
  run(host: string, argv: readonly string[], options?: LabCommandOptions): Promise<LabCommandResult>
  /** Runs the host's etcdctl for its own member. */
  etcdctl(host: string, ...args: readonly string[]): Promise<LabCommandResult>
  /** Reads a file of a host. Throws when that fails. */
  readFile(host: string, path: string): Promise<string>
  writeFile(host: string, path: string, text: string): Promise<void>
  state(host: string): 'up' | 'off' | 'frozen'
  /** Ends the lab. Only its directory remains on this machine. May be repeated. */
  stop(): Promise<void>
}

/** Returns the running lab in a directory. */
export function runningHostsLab(directory: string): HostsLab | undefined {
  const record = runningLabs().find((lab) => lab.directory === directory)
  return record && hostsLab(record)
}

/** Returns a handle for an announced lab. Any process can use it. */
export function hostsLab(lab: HostsLabRecord): HostsLab {
  const machines = new Map(lab.hosts.map((host) => [host.name, machineOf(lab, host)]))
  const machine = (name: string): Machine => {
    const found = machines.get(name)
    if (found === undefined)
      throw new Error(`The lab has no host ${name}; it has ${[...machines.keys()].join(', ')}.`)
    return found
  }
  const port = lab.company ? sidePorts.etcd : clientPort
  const shown = ({ name, address, kind }: RecordedHost): HostOfLab => ({
    name,
    address,
    endpoint: hostAndPort(address, port),
    kind,
    clientPort: port,
  })
  const hosts = lab.hosts.map(shown)
  const tls = lab.tls ? readTls(lab.directory) : undefined
  const kubernetes = kubernetesOf(lab)
  let stopped: Promise<void> | undefined
  return {
    ...faultsOf(lab, machine),
    number: lab.number,
    directory: lab.directory,
    cluster: lab.cluster,
    inventory: join(lab.directory, 'inventory.yaml'),
    ...(lab.company && { sshConfig: join(lab.directory, 'ssh/config') }),
    version: lab.versions[0] ?? '',
    versions: lab.versions,
    members: lab.members,
    spares: lab.spares,
    hosts,
    endpoints: hosts.filter(canRunEtcd).map(({ endpoint }) => endpoint),
    ...(tls && { tls }),
    ...(kubernetes && { kubernetes }),
    host: (name) => shown(machine(name).host),
    run: (name, argv, options) => machine(name).run(argv, options),
    etcdctl: (name, ...args) => machine(name).run(etcdctl(lab, machine(name), args)),
    readFile: async (name, path) => checked(await machine(name).run(['cat', '--', path]), name, path),
    writeFile: async (name, path, text) => {
      checked(await machine(name).run(['sh', '-c', 'cat >"$1"', 'write', path], { stdin: text }), name, path)
    },
    state(name) {
      const { runs, group } = machine(name)
      return runs() ? (group.isFrozen() ? 'frozen' : 'up') : 'off'
    },
    stop: () => (stopped ??= endLab(lab.number)),
  }
}

/** Undefined also before the lab has its certificates. */
function kubernetesOf({ kubernetes, directory, hosts }: HostsLabRecord): KubernetesOfLab | undefined {
  const kubeconfig = join(directory, adminConfig)
  if (kubernetes === undefined || !existsSync(kubeconfig)) return undefined
  const nodes = hosts.filter(({ kind }) => kind === 'kubeadm')
  return {
    version: kubernetes,
    endpoints: nodes.map(({ address }) => hostAndPort(address, apiServerPort)),
    kubeconfig,
    tls: credentialsIn(readFileSync(kubeconfig, 'utf8')),
  }
}

function etcdctl(lab: HostsLabRecord, { host }: Machine, args: readonly string[]): readonly string[] {
  const inPod = host.kind === 'kubeadm'
  const pki = inPod ? '/etc/kubernetes/pki/etcd' : pkiDir
  const tls = [`--cacert=${pki}/ca.crt`, `--cert=${pki}/server.crt`, `--key=${pki}/server.key`]
  const endpoint = `--endpoints=${urlOf(lab, host.address, clientPort)}`
  const program = inPod ? ['sh', '-c', etcdctlInPod, 'etcdctl'] : ['/opt/etcd/current/etcdctl']
  return [...program, endpoint, ...(lab.tls ? tls : []), ...args]
}

/** These hosts have etcdctl only in etcd's image. */
const etcdctlInPod = 'exec nsenter --target "$(pidof -s etcd)" --mount /usr/local/bin/etcdctl "$@"'

function readTls(directory: string): EtcdTls | undefined {
  const file = (name: string): string => join(directory, 'pki', name)
  if (!existsSync(file('client.crt'))) return undefined
  return {
    ca: readFileSync(file('ca.crt')),
    cert: readFileSync(file('client.crt')),
    key: readFileSync(file('client.key')),
  }
}

function checked({ code, stdout, stderr }: LabCommandResult, host: string, path: string): string {
  if (code !== 0) throw new Error(`${path} on lab host ${host}: ${stderr.trim()}`)
  return stdout
}
