import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifests } from './kubeadm/node-files.ts'
import type { Machine } from './machine.ts'
import { labNetwork } from './names.ts'
import { type Cut, cutSchema, setCuts } from './network.ts'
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

/** Fault injection. Each fault is in effect when its function returns and lasts until it is repaired. */
export function faultsOf(lab: HostsLabRecord, machine: (host: string) => Machine) {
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
    /** Drops packets on the bridge, so that connections time out. Existing partitions stay in place. */
    cutOff: (host: string, options?: CutOptions) => {
      const addressOf = (name: string): string =>
        name === 'worker' ? labNetwork(lab).gateway : machine(name).host.address
      return setAll([...readCuts(file), ...cutsFor(machine(host).host, addressOf, options)])
    },
    /** Removes the network partitions of one host, or of all hosts. */
    heal: (host?: string) =>
      setAll(host === undefined ? [] : readCuts(file).filter((cut) => cut.host !== host)),
    /** Cuts the host's power: all processes end at once, and data that was not flushed is lost. */
    kill: (host: string) => machine(host).cutPower(),
    /** Flushes all disks of the host, so that a power cut keeps the files that were set up with `run`. */
    flush: (host: string) => shell(host, flushScript),
    /** Boots the host again and waits until its SSH server responds. */
    boot: (host: string) => machine(host).boot(),
    /** Suspends all processes on the host. The kernel still accepts connections, as on a hung host. */
    freeze: (host: string) => machine(host).group.freeze(true),
    thaw: (host: string) => machine(host).group.freeze(false),
    /** Completely fills the `/var/lib` file system. */
    fillDisk: (host: string) => shell(host, readLabScript('hosts/exhaust-disk.sh'), FILLER),
    freeDisk: (host: string) => shell(host, 'rm -f -- "$1" "$1.rest" && sync -f /var/lib', FILLER),
    /** Stops etcd with the host's service manager. */
    stopEtcd: (host: string) => runOrThrow(host, serviceCommand(machine(host).host.kind, 'stop')),
    startEtcd: (host: string) => runOrThrow(host, serviceCommand(machine(host).host.kind, 'start')),
    /** Sends a signal to the etcd process only. systemd restarts etcd after `KILL`. */
    signalEtcd: (host: string, signal: 'KILL' | 'STOP' | 'CONT') =>
      shell(host, 'kill "-$1" $(pidof etcd)', signal),
    /** Overwrites the start of the database or of the newest WAL file, so that etcd cannot start. */
    corruptData: (host: string, part: 'db' | 'wal' = 'db') => shell(host, corruptScript, part),
    /** Replaces the host's SSH key without updating known_hosts. */
    changeHostKey: (host: string) => shell(host, hostKeyScript),
  }
}

/** A kubelet on a busy machine may need two minutes to stop or start etcd. */
const FAULT_TIMEOUT_MS = 150_000

const FILLER = '/var/lib/lab-filler'

function readCuts(file: string): readonly Cut[] {
  if (!existsSync(file)) return []
  return cutSchema.array().parse(JSON.parse(readFileSync(file, 'utf8')))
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

const flushScript = 'for place in / /var/lib /var/lib/etcd; do [ ! -e $place ] || sync -f $place; done'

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
sync -f /etc/ssh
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
