import { chmodSync, chownSync, copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { randomBytes } from 'node:crypto'
import { basename, dirname, join } from 'node:path'
import { firewallUnit } from './company.ts'
import type { LabHostFile } from './host-file.ts'
import { hostKinds } from './kinds.ts'
import { controlPlaneName } from './kubeadm/node-files.ts'
import { machinePaths } from './disks.ts'
import { pkiDir } from './member.ts'
import { labNetwork } from './names.ts'
import type { HostsLabRecord, LabHostKind, RecordedHost } from './record.ts'
import { etcdUserId, opsUserId } from './root-file-system.ts'

export interface HostTrust {
  /** The private SSH host key. */
  readonly hostKey: string
  /** The line for `authorized_keys`. */
  readonly authorized: string
  /** The directory with `ca.crt` and the certificates `HOST-server` and `HOST-peer`, if the lab uses TLS. */
  readonly pki?: string
}

/** Writes a host's own files to the upper layer of the host's overlay file system. Call this before the host boots. */
export function writeHostFiles(lab: HostsLabRecord, host: RecordedHost, trust: HostTrust): void {
  const { upper } = machinePaths(lab.directory, host.name)
  rmSync(upper, { recursive: true, force: true })
  const kindFiles = hostKinds[host.kind].files?.(lab) ?? []
  for (const file of [...commonFiles(lab, host, trust), ...kindFiles]) writeInto(upper, file)
  for (const [path, target] of Object.entries(links(lab, host))) {
    mkdirSync(dirname(join(upper, path)), { recursive: true })
    symlinkSync(target, join(upper, path))
  }
  if (trust.pki !== undefined) copyCertificates(upper, host.name, trust.pki)
  for (const path of ['home/ops', 'home/ops/.ssh', 'home/ops/.ssh/authorized_keys'])
    chownSync(join(upper, path), opsUserId, opsUserId)
  chmodSync(join(upper, 'home/ops/.ssh'), 0o700)
}

/** Writes a file under a host's root directory. */
export function writeInto(root: string, { path, text, mode = 0o644, owner = 0 }: LabHostFile): void {
  const place = join(root, path)
  mkdirSync(dirname(place), { recursive: true })
  writeFileSync(place, text)
  chmodSync(place, mode)
  chownSync(place, owner, owner)
}

function commonFiles(lab: HostsLabRecord, host: RecordedHost, trust: HostTrust): LabHostFile[] {
  const others = lab.hosts.map(({ name, address }) => `${address} ${name}\n`).join('')
  return [
    { path: 'etc/hostname', text: `${host.name}\n` },
    { path: 'etc/hosts', text: `127.0.0.1 localhost\n::1 localhost\n${others}${apiServers(lab, host)}` },
    // Without this file, systemd treats each boot as the first one and enables all units.
    { path: 'etc/machine-id', text: `${randomBytes(16).toString('hex')}\n`, mode: 0o444 },
    // The name sorts before systemd's own 80-container-host0.network, so this file takes precedence.
    {
      path: 'etc/systemd/network/10-lab.network',
      text: `[Match]\nName=host0\n\n[Network]\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n\n[Address]\nAddress=${host.address}/${labNetwork(lab).length}\nDuplicateAddressDetection=none\n`,
    },
    { path: 'etc/ssh/ssh_host_ed25519_key', text: trust.hostKey, mode: 0o600 },
    { path: 'home/ops/.ssh/authorized_keys', text: trust.authorized, mode: 0o600 },
  ]
}

/** The host kinds that have no etcd binaries installed. On a kubeadm host, the binaries are in the pod's image. */
const withoutEtcd: ReadonlySet<LabHostKind> = new Set(['haproxy', 'bastion', 'kubeadm'])

function apiServers({ kubernetes, members, hosts }: HostsLabRecord, host: RecordedHost): string {
  if (kubernetes === undefined) return ''
  const serving = hosts.filter(({ name }) => Object.values(members).includes(name))
  const ownFirst = serving.toSorted((one, other) => Number(other === host) - Number(one === host))
  return ownFirst.map(({ address }) => `${address} ${controlPlaneName}\n`).join('')
}

function links(lab: HostsLabRecord, host: RecordedHost): Record<string, string> {
  const [version] = lab.versions
  const units = [
    ...(hostKinds[host.kind].units?.(lab, host.name) ?? []),
    ...(lab.company ? [firewallUnit] : []),
  ]
  return {
    ...(withoutEtcd.has(host.kind) || version === undefined ? {} : { 'opt/etcd/current': version }),
    ...Object.fromEntries(
      units.map((unit) => [`etc/systemd/system/multi-user.target.wants/${basename(unit)}`, unit]),
    ),
  }
}

/** Copies the certificates and makes the etcd user their owner, as a package installation would. */
function copyCertificates(upper: string, host: string, pki: string): void {
  const directory = join(upper, pkiDir)
  mkdirSync(directory, { recursive: true })
  const files = {
    'ca.crt': 'ca.crt',
    'server.crt': `${host}-server.crt`,
    'server.key': `${host}-server.key`,
    'peer.crt': `${host}-peer.crt`,
    'peer.key': `${host}-peer.key`,
  }
  for (const [name, source] of Object.entries(files)) {
    const place = join(directory, name)
    copyFileSync(join(pki, source), place)
    chmodSync(place, name.endsWith('.key') ? 0o600 : 0o644)
    chownSync(place, etcdUserId, etcdUserId)
  }
}
