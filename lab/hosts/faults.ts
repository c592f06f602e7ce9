import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { manifests } from './kubeadm/node-files.ts'
import type { Machine } from './machine.ts'
import { labNetwork } from './names.ts'
import { type Cut, setCuts } from './network.ts'
import type { HostsLabRecord, LabHostKind, RecordedHost } from './record.ts'
import { readLabScript } from '../script.ts'

export interface CutOptions {
  /** The hosts to cut this host off from. `worker` means this machine. Default: all. */
  readonly from?: readonly string[]
  /** Drops packets from the host (`out`), to the host (`in`), or both, which is the default. */
  readonly direction?: 'both' | 'in' | 'out'
  /** Drops only TCP packets to and from these ports. Default: all packets. */
  readonly ports?: readonly number[]
}

/** The database or the write-ahead log of a member. */
export type DataPart = 'db' | 'wal'

/** Fault injection for tests. Each fault is in effect when its function returns and lasts until it is repaired. */
export interface Faults {
  /** Drops packets on the bridge, so that connections time out. Existing partitions stay in place. */
  cutOff(host: string, options?: CutOptions): Promise<void>
  /** Removes the network partitions of one host, or of all hosts. */
  heal(host?: string): Promise<void>
  /** Kills all processes on the host at once, simulating a power failure. */
  kill(host: string): Promise<void>
  /** Boots the host again and waits until its SSH server responds. */
  boot(host: string): Promise<void>
  /** Suspends all processes on the host. The kernel still accepts connections, as on a hung host. */
  freeze(host: string): void
  thaw(host: string): void
  /** Completely fills the `/var/lib` file system. */
  fillDisk(host: string): Promise<void>
  freeDisk(host: string): Promise<void>
  /** Stops etcd with the host's service manager. */
  stopEtcd(host: string): Promise<void>
  startEtcd(host: string): Promise<void>
  /** Sends a signal to the etcd process only. systemd restarts etcd after `KILL`. */
  signalEtcd(host: string, signal: 'KILL' | 'STOP' | 'CONT'): Promise<void>
  /** Overwrites the start of the database or of the newest WAL file, so that etcd cannot start. */
  corruptData(host: string, part?: DataPart): Promise<void>
  /** Replaces the host's SSH key without updating known_hosts. */
  changeHostKey(host: string): Promise<void>
}

export function faultsOf(lab: HostsLabRecord, machine: (host: string) => Machine): Faults {
  const file = join(lab.directory, 'cuts.json')
  const setAll = async (cuts: readonly Cut[]): Promise<void> => {
    await setCuts(lab.number, cuts)
    writeFileSync(file, `${JSON.stringify(cuts)}\n`)
  }
  const runOrThrow = async (host: string, argv: readonly string[]): Promise<void> => {
    const { code, stdout, stderr } = await machine(host).run(argv, { timeoutMs: FAULT_TIMEOUT_MS })
    if (code !== 0)
      throw new Error(
        `${argv.join(' ')} exited with code ${code} on lab host ${host}: ${stderr.trim() || stdout.trim()}`,
      )
  }
  const shell = (host: string, script: string, ...words: readonly string[]) =>
    runOrThrow(host, ['sh', '-c', script, 'lab', ...words])
  return {
    cutOff: (host, options) => {
      const addressOf = (name: string): string =>
        name === 'worker' ? labNetwork(lab).gateway : machine(name).host.address
      return setAll([...readCuts(file), ...cutsFor(machine(host).host, addressOf, options)])
    },
    heal: (host) => setAll(host === undefined ? [] : readCuts(file).filter((cut) => cut.host !== host)),
    kill: (host) => machine(host).kill(),
    boot: (host) => machine(host).boot(),
    freeze: (host) => machine(host).group.freeze(true),
    thaw: (host) => machine(host).group.freeze(false),
    fillDisk: (host) => shell(host, readLabScript('hosts/exhaust-disk.sh'), FILLER),
    freeDisk: (host) => shell(host, 'rm -f -- "$1" "$1.rest"', FILLER),
    stopEtcd: (host) => runOrThrow(host, serviceCommand(machine(host).host.kind, 'stop')),
    startEtcd: (host) => runOrThrow(host, serviceCommand(machine(host).host.kind, 'start')),
    signalEtcd: (host, signal) => shell(host, 'kill "-$1" $(pidof etcd)', signal),
    corruptData: (host, part = 'db') => shell(host, corruptScript, part),
    changeHostKey: (host) => shell(host, hostKeyScript),
  }
}

/** A kubelet on a busy machine may need two minutes to stop or start etcd. */
const FAULT_TIMEOUT_MS = 150_000

const FILLER = '/var/lib/lab-filler'

const cutList = z.array(
  z.object({
    host: z.string(),
    from: z.string().optional(),
    to: z.string().optional(),
    ports: z.array(z.int()).optional(),
  }),
)

function readCuts(file: string): readonly Cut[] {
  if (!existsSync(file)) return []
  return cutList.parse(JSON.parse(readFileSync(file, 'utf8')))
}

function cutsFor(
  { name: host, address }: RecordedHost,
  addressOf: (name: string) => string,
  options: CutOptions = {},
): Cut[] {
  const { from, direction = 'both', ports } = options
  const others = from?.map(addressOf) ?? [undefined]
  return others.flatMap((other) => [
    ...(direction === 'in' ? [] : [{ host, from: address, to: other, ports }]),
    ...(direction === 'out' ? [] : [{ host, from: other, to: address, ports }]),
  ])
}

const corruptScript = `set -e
cd /var/lib/etcd/member
case $1 in
  db) file=snap/db ;;
  wal) file=wal/$(ls wal | grep '\\.wal$' | sort | tail -n 1) ;;
  *) echo "unknown data part $1" >&2; exit 2 ;;
esac
dd if=/dev/urandom of="$file" bs=4096 count=4 conv=notrunc,fsync status=none
`

const hostKeyScript = `set -e
rm -f /etc/ssh/ssh_host_ed25519_key /etc/ssh/ssh_host_ed25519_key.pub
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
systemctl restart ssh.service
`

function serviceCommand(kind: LabHostKind, verb: 'start' | 'stop'): readonly string[] {
  switch (kind) {
    case 'systemd':
      return ['systemctl', verb, 'etcd.service']
    case 'docker':
      return ['docker', verb, 'etcd']
    case 'supervise':
      return ['svc', verb === 'start' ? '-u' : '-d', '/etc/service/etcd']
    case 'script':
      return [`/usr/local/sbin/etcd-${verb}`]
    case 'kubeadm':
      return ['sh', '-c', readLabScript('hosts/kubeadm/switch-etcd.sh'), 'etcd', verb, manifests]
    case 'haproxy':
      throw new Error(`The HAProxy host has no etcd to ${verb}.`)
    case 'bastion':
      throw new Error(`The bastion has no etcd to ${verb}.`)
  }
}
