import { hostAndPort } from './names.ts'
import type { HostsLabRecord } from './record.ts'

export const clientPort = 2379
const peerPort = 2380
export const dataDir = '/var/lib/etcd'
export const environmentFile = '/etc/etcd/etcd.env'
export const pkiDir = '/etc/etcd/pki'

/** etcd settings, keyed by flag name. */
export type EtcdFlags = Readonly<Record<string, string>>

export const urlOf = ({ tls }: HostsLabRecord, address: string, port: number): string =>
  `${tls ? 'https' : 'http'}://${hostAndPort(address, port)}`

const addressOf = (lab: HostsLabRecord, host: string): string =>
  lab.hosts.find(({ name }) => name === host)?.address ?? host

export const peerUrlOf = (lab: HostsLabRecord, host: string): string =>
  urlOf(lab, addressOf(lab, host), peerPort)

/** Returns a member's configuration. */
export function memberSettings(lab: HostsLabRecord, member: string, host: string): EtcdFlags {
  const client = urlOf(lab, addressOf(lab, host), clientPort)
  const peer = peerUrlOf(lab, host)
  const peers = Object.entries(lab.members).map(([name, on]) => `${name}=${peerUrlOf(lab, on)}`)
  return {
    name: member,
    'data-dir': dataDir,
    'listen-peer-urls': peer,
    'listen-client-urls': client,
    'initial-advertise-peer-urls': peer,
    'advertise-client-urls': client,
    'initial-cluster': peers.join(','),
    'initial-cluster-state': 'new',
    'initial-cluster-token': `lab-${lab.number}`,
    ...tlsSettings(lab),
  }
}

/** Returns the TLS flags, which are the same for all members. Empty for a lab without TLS. */
export function tlsSettings({ tls }: Pick<HostsLabRecord, 'tls'>): Record<string, string> {
  if (!tls) return {}
  return {
    'cert-file': `${pkiDir}/server.crt`,
    'key-file': `${pkiDir}/server.key`,
    'trusted-ca-file': `${pkiDir}/ca.crt`,
    'client-cert-auth': 'true',
    'peer-cert-file': `${pkiDir}/peer.crt`,
    'peer-key-file': `${pkiDir}/peer.key`,
    'peer-trusted-ca-file': `${pkiDir}/ca.crt`,
    'peer-client-cert-auth': 'true',
  }
}

/** Formats flags as an environment file: `name` becomes `ETCD_NAME`. Source: etcd, "Configuration options". */
export function environmentText(settings: EtcdFlags): string {
  const lines = Object.entries(settings).map(([flag, value]) => `${variableOf(flag)}=${value}\n`)
  return `# etcd on this host, read by etcd.service.\n${lines.join('')}`
}

export function flagsText(settings: EtcdFlags): string {
  return Object.entries(settings)
    .map(([flag, value]) => `--${flag}=${value}`)
    .join(' \\\n  ')
}

/** Converts environment variables to flags: `ETCD_NAME` becomes `name`. */
export const flagsOf = (environment: Readonly<Record<string, string>>): EtcdFlags =>
  Object.fromEntries(Object.entries(environment).map(([name, value]) => [flagOf(name), value]))

const flagOf = (variable: string): string =>
  variable
    .replace(/^ETCD_/, '')
    .replaceAll('_', '-')
    .toLowerCase()

const variableOf = (flag: string): string => `ETCD_${flag.replaceAll('-', '_').toUpperCase()}`
