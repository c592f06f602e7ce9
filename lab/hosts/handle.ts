import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EtcdTls } from '../etcd-client.ts'
import { credentialsIn } from '../kubernetes-client.ts'
import { sidePorts } from './company.ts'
import { faultsOf } from './faults.ts'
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

/** A running lab of real hosts on this machine. */
export type HostsLab = ReturnType<typeof hostsLab>

/** Returns the running lab in a directory. */
export function runningHostsLab(directory: string): HostsLab | undefined {
  const record = runningLabs().find((lab) => lab.directory === directory)
  return record && hostsLab(record)
}

/** Returns a handle for a registered lab. Any process can use it. */
export function hostsLab(lab: HostsLabRecord) {
  const machines = new Map(lab.hosts.map((host) => [host.name, machineOf(lab, host)]))
  const machine = (name: string): Machine => {
    const found = machines.get(name)
    if (found === undefined)
      throw new Error(`Unknown lab host ${name}; available: ${[...machines.keys()].join(', ')}.`)
    return found
  }
  const run = (name: string, argv: readonly string[], options?: LabCommandOptions) =>
    machine(name).run(argv, options)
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
    /** The third octet of the lab's IPv4 addresses. Also part of the names of its resources on this machine. */
    number: lab.number,
    directory: lab.directory,
    cluster: lab.cluster,
    inventory: join(lab.directory, 'inventory.yaml'),
    // The config file that `ssh` needs to reach the hosts.
    ...(lab.company && { sshConfig: join(lab.directory, 'ssh/config') }),
    /** The etcd version that the hosts run. */
    version: lab.versions[0] ?? '',
    /** All etcd versions installed on the hosts. */
    versions: lab.versions,
    /** The host of each member when the lab started. Runs may have moved members since. */
    members: lab.members,
    spares: lab.spares,
    hosts,
    /** `ADDRESS:PORT` of every host that runs a member or could run one. */
    endpoints: hosts.filter(canRunEtcd).map(({ endpoint }) => endpoint),
    ...(tls && { tls }),
    ...(kubernetes && { kubernetes }),
    host: (name: string) => shown(machine(name).host),
    /** Runs a program on a host as root, bypassing the network. Does not throw on a non-zero exit code. */
    run,
    /** Runs the host's etcdctl against its local member. */
    etcdctl: (name: string, ...args: readonly string[]) => run(name, etcdctl(lab, machine(name), args)),
    /** Reads a file on a host. Throws on failure. */
    readFile: async (name: string, path: string) => checked(await run(name, ['cat', '--', path]), name, path),
    /** Writes a file on a host and flushes its file system. Throws on failure. */
    async writeFile(name: string, path: string, text: string) {
      checked(
        await run(name, ['sh', '-c', 'cat >"$1" && sync -f "$1"', 'write', path], { stdin: text }),
        name,
        path,
      )
    },
    state(name: string): 'up' | 'off' | 'frozen' {
      const { runs, group } = machine(name)
      return runs() ? (group.isFrozen() ? 'frozen' : 'up') : 'off'
    },
    /** Stops the lab. Only the lab's directory remains on this machine. Idempotent. */
    stop: () => (stopped ??= endLab(lab.number)),
  }
}

/** Returns the lab's Kubernetes API details. Undefined without Kubernetes or before its certificates are created. */
function kubernetesOf({ kubernetes, directory, hosts }: HostsLabRecord) {
  const kubeconfig = join(directory, adminConfig)
  if (kubernetes === undefined || !existsSync(kubeconfig)) return undefined
  const nodes = hosts.filter(({ kind }) => kind === 'kubeadm')
  return {
    version: kubernetes,
    /** `ADDRESS:PORT` of the API server on each host, including hosts that could run an API server later. */
    endpoints: nodes.map(({ address }) => hostAndPort(address, apiServerPort)),
    /** The cluster administrator's kubeconfig for the first API server, for `kubectl` and other clients. */
    kubeconfig,
    /** The administrator's certificate. */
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
