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
  /** `ADDRESS:PORT` of the API server on each host, including hosts that could run an API server later. */
  readonly endpoints: readonly string[]
  /** The cluster administrator's kubeconfig for the first API server, for `kubectl` and other clients. */
  readonly kubeconfig: string
  /** The administrator's certificate. */
  readonly tls: EtcdTls
}

/** A running lab of real hosts on this machine. */
export interface HostsLab extends Faults {
  /**
   * The third octet of the lab's IPv4 addresses. Also used in the names of its bridge, interfaces and control groups.
   */
  readonly number: number
  readonly directory: string
  readonly cluster: string
  readonly inventory: string
  /** In a `company` lab, the config file that `ssh` needs to reach the hosts. */
  readonly sshConfig?: string
  /** The etcd version that the hosts run. */
  readonly version: string
  /** All etcd versions installed on the hosts. */
  readonly versions: readonly string[]
  /** The host of each member when the lab started. Runs may have moved members since. */
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  readonly hosts: readonly HostOfLab[]
  /** `ADDRESS:PORT` of every host that runs a member or could run one. */
  readonly endpoints: readonly string[]
  /** The client certificate, if the lab uses TLS. */
  readonly tls?: EtcdTls
  /** The API servers, if the hosts were set up with kubeadm. */
  readonly kubernetes?: KubernetesOfLab
  host(name: string): HostOfLab
  /** Runs a program on a host as root, bypassing the network. Does not throw on a non-zero exit code. */
  run(host: string, argv: readonly string[], options?: LabCommandOptions): Promise<LabCommandResult>
  /** Runs the host's etcdctl against its local member. */
  etcdctl(host: string, ...args: readonly string[]): Promise<LabCommandResult>
  /** Reads a file on a host. Throws on failure. */
  readFile(host: string, path: string): Promise<string>
  writeFile(host: string, path: string, text: string): Promise<void>
  state(host: string): 'up' | 'off' | 'frozen'
  /** Stops the lab. Only the lab's directory remains on this machine. Idempotent. */
  stop(): Promise<void>
}

/** Returns the running lab in a directory. */
export function runningHostsLab(directory: string): HostsLab | undefined {
  const record = runningLabs().find((lab) => lab.directory === directory)
  return record && hostsLab(record)
}

/** Returns a handle for a registered lab. Any process can use it. */
export function hostsLab(lab: HostsLabRecord): HostsLab {
  const machines = new Map(lab.hosts.map((host) => [host.name, machineOf(lab, host)]))
  const machine = (name: string): Machine => {
    const found = machines.get(name)
    if (found === undefined)
      throw new Error(`Unknown lab host ${name}; available: ${[...machines.keys()].join(', ')}.`)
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

/** Returns the lab's Kubernetes API details. Undefined without Kubernetes or before its certificates are created. */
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

/** On kubeadm hosts, etcdctl only exists inside the etcd image. */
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
