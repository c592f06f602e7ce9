import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import type { Site } from './site.ts'

/** An inventory host, which can run one member. Several hosts can share a machine. */
export interface Place {
  /** Starts at 1. Members come first, then spares. */
  readonly number: number
  readonly host: string
  /** The lab's host. */
  readonly machine: string
  readonly address: string
  /** The member that initially runs here. Undefined for a spare. */
  readonly member: string | undefined
  readonly clientPort: number
  readonly peerPort: number
  readonly dataDir: string
  readonly walDir: string | undefined
  readonly unit: string
  readonly configPath: string
}

/** How a cluster is installed. Each oddity changes a few fields of `ordinarySetup`. */
export interface Setup {
  size: number
  spares: number
  version: EtcdMinor
  spareVersion?: EtcdMinor
  /** Versions that a runbook installs. */
  moreVersions: EtcdMinor[]
  ipv6: boolean
  oneMachine: boolean
  memberName: (number: number) => string

  /** The user and group of etcd. */
  user: string
  dataDir: string
  walDir?: string
  /**
   * `link`: binDir is a symlink to one version. `files`: it contains the binaries. `links`: it contains symlinks to
   * them.
   */
  programs: 'link' | 'files' | 'links'
  binDir: string
  unit: string
  unitDirectory: string
  /** Additional lines for the unit's `[Service]` section. */
  service: string[]
  execStart: (program: string) => string
  format: 'environment' | 'quoted' | 'yaml' | 'unit'
  configPath: string
  /** Additional settings, keyed by flag. They override the defaults. */
  settings: ((place: Place) => Record<string, string>)[]

  clientPorts: number[]
  peerPorts: number[]
  /** The hosts in the URLs that a member listens on for clients, listens on for peers, and advertises. */
  clientListeners: (place: Place) => string[]
  peerListeners: (place: Place) => string[]
  advertised: (place: Place) => string
  /** `server`: clients need no certificate. */
  clientTls: 'none' | 'server' | 'mutual'
  peerTls: 'none' | 'auto' | 'mutual'
  /** The paths of a host's certificates and keys. */
  pki: (host: string) => Record<'ca' | 'cert' | 'key' | 'peerCert' | 'peerKey', string>
  auth: 'none' | 'password' | 'certificate'

  ssh: { user: string; port: number; bastion: boolean }
  /** False if nothing is written to the cluster before the run. */
  written: boolean

  /** Scripts that run as root on each host before etcd starts. They can use `$data`, `$user` and `$host`. */
  scripts: string[]
  /** Steps to run after the cluster has started. */
  afterwards: ((site: Site) => Promise<unknown>)[]
  /** Slowdowns to apply while Quorate is working. Each lasts until its signal is aborted. */
  slowness: ((site: Site, signal: AbortSignal) => Promise<unknown>)[]
}

export const ordinarySetup = (): Setup => ({
  size: 3,
  spares: 1,
  version: '3.6',
  moreVersions: [],
  ipv6: false,
  oneMachine: false,
  memberName: (number) => `etcd-${number}`,
  user: 'etcd',
  dataDir: '/var/lib/etcd',
  programs: 'link',
  binDir: '/opt/etcd/current',
  unit: 'etcd',
  unitDirectory: '/usr/lib/systemd/system',
  service: [],
  execStart: (program) => program,
  format: 'environment',
  configPath: '/etc/etcd/etcd.env',
  settings: [],
  clientPorts: [2379],
  peerPorts: [2380],
  clientListeners: ({ address }) => [address],
  peerListeners: ({ address }) => [address],
  advertised: ({ address }) => address,
  clientTls: 'mutual',
  peerTls: 'mutual',
  pki: () => ({
    ca: '/etc/etcd/pki/ca.crt',
    cert: '/etc/etcd/pki/server.crt',
    key: '/etc/etcd/pki/server.key',
    peerCert: '/etc/etcd/pki/peer.crt',
    peerKey: '/etc/etcd/pki/peer.key',
  }),
  auth: 'none',
  ssh: { user: 'ops', port: 22, bastion: false },
  written: true,
  scripts: [],
  afterwards: [],
  slowness: [],
})

/** Returns the hosts of the members and spares. `addressOf` returns the address of a machine. */
export function placesOf(setup: Setup, addressOf: (machine: string) => string): Place[] {
  return Array.from({ length: setup.size + setup.spares }, (_, index) => {
    const number = index + 1
    const machine = setup.oneMachine ? 'h1' : `h${number}`
    const own = (name: string): string => (setup.oneMachine ? `${name}-${number}` : name)
    const offset = setup.oneMachine ? 10_000 + 100 * number : 0
    return {
      number,
      host: `h${number}`,
      machine,
      address: addressOf(machine),
      member: number <= setup.size ? setup.memberName(number) : undefined,
      clientPort: (setup.clientPorts[0] ?? 0) + offset,
      peerPort: (setup.peerPorts[0] ?? 0) + offset,
      dataDir: own(setup.dataDir),
      walDir: setup.walDir && own(setup.walDir),
      unit: `${own(setup.unit)}.service`,
      configPath:
        setup.format === 'unit' ? `${setup.unitDirectory}/${own(setup.unit)}.service` : own(setup.configPath),
    }
  })
}

export const urlOf = (tls: string, host: string, port: number): string =>
  `${tls === 'none' ? 'http' : 'https'}://${host.includes(':') ? `[${host}]` : host}:${port}`

export const peerUrlsOf = (setup: Setup, place: Place, hosts = [setup.advertised(place)]): string[] =>
  hosts.flatMap((host) =>
    [place.peerPort, ...setup.peerPorts.slice(1)].map((port) => urlOf(setup.peerTls, host, port)),
  )

export const clientUrlsOf = (setup: Setup, place: Place, hosts = [setup.advertised(place)]): string[] =>
  hosts.flatMap((host) =>
    [place.clientPort, ...setup.clientPorts.slice(1)].map((port) => urlOf(setup.clientTls, host, port)),
  )

export const hasMargin = ({ size }: Setup): boolean => size >= 3
export const ownMachines = ({ oneMachine }: Setup): boolean => !oneMachine
export const hasMarginOfMachines = (setup: Setup): boolean => hasMargin(setup) && ownMachines(setup)
