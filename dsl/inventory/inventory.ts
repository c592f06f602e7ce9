import type { BackupStore } from './backup-settings.ts'
import type { Timeouts } from './timeouts.ts'
import { bracketed } from '../util/address.ts'
import type { Values, DeepReadonly } from '../util/json.ts'
import type { AfterSource, ClusterSource } from './inventory-schema.ts'

/** An inventory after parsing. Defaults are filled in, and all paths are absolute. */

/** Host settings that the inventory passes to the local `ssh`. Other settings come from the SSH configuration. */
export interface OpenSshSettings extends Partial<SshLogin> {
  /** A file to use instead of the user's SSH configuration. */
  readonly config?: string
  /** The host name to pass to `ssh`. Default: the address of the host. */
  readonly alias?: string
  /** A host name whose SSH settings are used. The connection still goes to this host's own address. */
  readonly like?: string
}

type SshLogin = Pick<SshSettings, 'user' | 'port' | 'identity' | 'knownHosts'>

export interface SshSettings {
  /** Set for `transport: openssh`. `port`, `user`, `identity` and `knownHosts` may then hold unused defaults. */
  readonly openssh?: OpenSshSettings
  readonly port: number
  readonly user: string
  /** A private key file on the worker's machine. */
  readonly identity: string
  readonly knownHosts: string
  /** A reference to the passphrase of the key: `env:NAME` or `file:PATH`. */
  readonly passphrase?: string
  /** The address under which `knownHosts` lists the host key. Default: the address of the host. */
  readonly keyOf?: string
  /** The name of a jump host to connect through. */
  readonly via?: string
  /** True if commands that make changes run with sudo. */
  readonly sudo: boolean
  /** A reference to the password for sudo. */
  readonly sudoPassword?: string
  /** `relay` if copies to and from this host always go through the worker. Default `auto`. */
  readonly copy?: 'auto' | 'relay'
}

export interface Host {
  readonly name: string
  readonly address: string
  /** Labels that inputs use to select hosts: `role: web`. */
  readonly labels?: Readonly<Record<string, string>>
  readonly vars?: Values
  readonly ssh: SshSettings
  /** The directory for jobs and backups on the host. */
  readonly workDir: string
  /** The longest timeouts among the host's clusters, falling back to `defaults`. Read them with `timeoutsOf`. */
  readonly timeouts?: Partial<Timeouts>
}

/** etcd is controlled by commands. They run without a shell. */
export interface ScriptService {
  readonly manager: 'script'
  readonly start: readonly string[]
  readonly stop: readonly string[]
  /** Exits with code 0 if etcd is running and 3 if it is not. */
  readonly status: readonly string[]
  /** Undoes `disable`. */
  readonly enable: readonly string[]
  /** Fences the host, so that neither `start` nor a reboot can start etcd. */
  readonly disable: readonly string[]
  /** The etcd log file. */
  readonly log?: string
}

/** etcd is a systemd unit. The fence is a drop-in with an assertion that is never true. */
export interface SystemdService {
  readonly manager: 'systemd'
  /** Including the suffix: `etcd.service`. */
  readonly unit: string
  /** False to never send SIGHUP to a stopping etcd. Default: true. */
  readonly sighup?: boolean
}

/**
 * etcd is an existing Docker container, with data directory and configuration mounted from the host. The fence is a
 * different container name.
 */
export interface DockerService {
  readonly manager: 'docker'
  readonly container: string
}

/**
 * etcd is a daemontools service directory watched by `svscan`. The fence is a `down` file plus a non-executable `run`
 * file.
 */
export interface SuperviseService {
  readonly manager: 'supervise'
  readonly directory: string
  /** The etcd log file. Default: `log/main/current` in the service directory. */
  readonly log?: string
}

/** etcd is a static pod, as installed by kubeadm. The fence is a directory at the manifest's path. */
export interface StaticPodService {
  readonly manager: 'static-pod'
  /** The manifest from which the kubelet starts etcd. It also contains the etcd configuration. */
  readonly manifest: string
}

export type Service = ScriptService | SystemdService | DockerService | SuperviseService | StaticPodService

/**
 * The etcd configuration file: environment variables (`ETCD_NAME=…`), etcd's own YAML format, or flags in a systemd
 * unit's `ExecStart`, a start script or a static pod manifest.
 */
export interface EtcdConfig {
  readonly format: 'environment' | 'yaml' | 'unit' | 'script' | 'manifest'
  readonly path: string
}

/** How a host runs etcd for a cluster. Host settings override cluster settings. */
export interface EtcdLayout {
  readonly scheme: 'http' | 'https'
  /** The address for peers and clients. Default: the address of the host. */
  readonly address: string
  /** The scheme of the peer URL, if different from `scheme`. */
  readonly peerScheme?: 'http' | 'https'
  /** The address for clients, if different from `address`. */
  readonly clientAddress?: string
  readonly clientPort: number
  readonly peerPort: number
  readonly dataDir: string
  /** The directory of the write-ahead log, if it is not inside the data directory. */
  readonly walDir?: string
  /** Maps host directories to the paths under which etcd sees them. */
  readonly mounts?: Readonly<Record<string, string>>
  /** The owner of the data as USER:GROUP, for hosts where it cannot be determined otherwise. */
  readonly owner?: string
  /** The directory that contains `etcd`, `etcdctl` and `etcdutl`. */
  readonly binDir: string
  /** A directory with one subdirectory per etcd version. `binDir` is then a symlink to one of the versions. */
  readonly versionsDir?: string
  readonly service: Service
  readonly config: EtcdConfig
}

/** The client certificate for connections to members. The files are on the worker's machine. */
export interface ClientTls {
  readonly ca: string
  readonly cert?: string
  readonly key?: string
}

/** The user for etcd authentication. */
export type EtcdAuth = Readonly<NonNullable<ClusterSource['auth']>>

/** External systems that need to know the member list. Each kind has its own action. */
export type AfterSteps = DeepReadonly<AfterSource>

export interface Cluster {
  readonly name: string
  /** Labels that a fleet uses to select clusters: `env: prod`. */
  readonly labels?: Readonly<Record<string, string>>
  readonly vars?: Values
  /** The system that the cluster runs. Default: etcd. */
  readonly kind?: string
  /** Host names by member name. */
  readonly members: Readonly<Record<string, string>>
  /** Hosts that a member can be moved to. */
  readonly spares: readonly string[]
  /** Hosts that did not respond when their member was removed or the cluster was restored. Their data is stale. */
  readonly leftOut?: readonly string[]
  /** IDs that the cluster had before it was restored. They identify stale data on hosts that come back online. */
  readonly formerIds?: readonly string[]
  /** The layout by host name, for member hosts, spares and the hosts under `leftOut`. */
  readonly etcd: Readonly<Record<string, EtcdLayout>>
  readonly tls?: ClientTls
  readonly auth?: EtcdAuth
  /** A directory on the worker's machine with one subdirectory for each version of etcd, for uploads. */
  readonly binaries?: string
  readonly backup?: BackupStore
  /** The maximum bytes per second for a copy or backup. */
  readonly bandwidth?: number
  /** Read them with `timeoutsOf`. */
  readonly timeouts?: Partial<Timeouts>
  /** True if runs that change the cluster measure its availability. */
  readonly probe?: boolean
  readonly after: AfterSteps
}

/** The file that defines each entry of an inventory. */
export interface InventoryParts {
  readonly defaults: string | undefined
  readonly hosts: Readonly<Record<string, string | undefined>>
  readonly clusters: Readonly<Record<string, string | undefined>>
}

export interface Inventory {
  /** The inventory file or directory. */
  readonly file: string
  /** Set if `file` is a directory. */
  readonly parts?: InventoryParts
  readonly hosts: Readonly<Record<string, Host>>
  /** Host names by group. Absent if there are no groups. */
  readonly groups?: Readonly<Record<string, readonly string[]>>
  readonly clusters: Readonly<Record<string, Cluster>>
}

export const noAfterSteps: AfterSteps = { haproxy: [], kubeApiserver: [], hostsFile: [], prometheus: [] }

export const clientUrl = ({ scheme, address, clientAddress = address, clientPort }: EtcdLayout): string =>
  `${scheme}://${bracketed(clientAddress)}:${clientPort}`

export const peerUrl = ({ scheme, peerScheme = scheme, address, peerPort }: EtcdLayout): string =>
  `${peerScheme}://${bracketed(address)}:${peerPort}`
