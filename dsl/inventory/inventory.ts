import type { BackupStore } from './backup-settings.ts'
import type { Timeouts } from './timeouts.ts'
import { bracketed } from '../util/address.ts'
import type { Values } from '../util/json.ts'

/** An inventory after parsing. Defaults are filled in, and all paths are absolute. */

/** What the inventory tells this machine's `ssh` about a host. Its configuration has the rest. */
export interface OpenSshSettings {
  /** A file that takes the place of the user's configuration. */
  readonly config?: string
  /** The name of the host for `ssh`. Default: its address. */
  readonly alias?: string
  /** A name whose settings hold for the host, at the host's own address. */
  readonly like?: string
  readonly user?: string
  readonly port?: number
  readonly identity?: string
  readonly knownHosts?: string
}

export interface SshSettings {
  /** Set for `transport: openssh`. The port, the user and the two files below may then be defaults that do not hold. */
  readonly openssh?: OpenSshSettings
  readonly port: number
  readonly user: string
  /** A private key file on the worker's machine. */
  readonly identity: string
  readonly knownHosts: string
  /** A reference to the passphrase of the key: `env:NAME` or `file:PATH`. */
  readonly passphrase?: string
  /** The address under which `knownHosts` has the host's key. Default: the address of the host. */
  readonly keyOf?: string
  /** The name of a host to connect through. */
  readonly via?: string
  /** True if commands that change something run with sudo. */
  readonly sudo: boolean
  /** A reference to the password for sudo. */
  readonly sudoPassword?: string
  /** `relay` if copies to and from this host always go through the worker. Default `auto`. */
  readonly copy?: 'auto' | 'relay'
}

export interface Host {
  readonly name: string
  readonly address: string
  /** Labels by which an input selects hosts: `role: web`. */
  readonly labels?: Readonly<Record<string, string>>
  readonly vars?: Values
  readonly ssh: SshSettings
  /** The directory for jobs and backups on the host. */
  readonly workDir: string
  /** The longest that its clusters set, or else those under `defaults`. Read them with `timeoutsOf`. */
  readonly timeouts?: Partial<Timeouts>
}

/** etcd is controlled by commands. They run without a shell. */
export interface ScriptService {
  readonly manager: 'script'
  readonly start: readonly string[]
  readonly stop: readonly string[]
  /** Exits with 0 while etcd runs, and with 3 while it does not. */
  readonly status: readonly string[]
  /** Undoes `disable`. */
  readonly enable: readonly string[]
  /** Fences the host: afterwards neither `start` nor a reboot may start etcd. */
  readonly disable: readonly string[]
  /** The log file of etcd. */
  readonly log?: string
}

/** etcd is a systemd unit. The fence is a drop-in with an assertion that is never true. */
export interface SystemdService {
  readonly manager: 'systemd'
  /** Including the suffix: `etcd.service`. */
  readonly unit: string
  /** False if a stopping etcd never gets SIGHUP. Default: true. */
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
 * etcd is a service directory of daemontools that `svscan` watches. The fence is a `down` file and a `run` file that
 * is not executable.
 */
export interface SuperviseService {
  readonly manager: 'supervise'
  readonly directory: string
  /** The log file of etcd. Default: `log/main/current` in the service directory. */
  readonly log?: string
}

/** etcd is a static pod, as kubeadm installs it. The fence is a directory in the place of the manifest. */
export interface StaticPodService {
  readonly manager: 'static-pod'
  /** The file in the kubelet's folder from which it starts etcd. It also holds etcd's settings. */
  readonly manifest: string
}

export type Service = ScriptService | SystemdService | DockerService | SuperviseService | StaticPodService

/**
 * The file with etcd's settings: variables (`ETCD_NAME=…`), etcd's own YAML format, or flags in the `ExecStart` of a
 * systemd unit, in a start script or in the manifest of a static pod.
 */
export interface EtcdConfig {
  readonly format: 'environment' | 'yaml' | 'unit' | 'script' | 'manifest'
  readonly path: string
}

/** How a host runs etcd for a cluster. Settings of the host override those of the cluster. */
export interface EtcdLayout {
  readonly scheme: 'http' | 'https'
  /** The address for peers and clients. Default: the address of the host. */
  readonly address: string
  /** The scheme of the peer URL, if it is not `scheme`. */
  readonly peerScheme?: 'http' | 'https'
  /** The address for clients, if it is not `address`. */
  readonly clientAddress?: string
  readonly clientPort: number
  readonly peerPort: number
  readonly dataDir: string
  /** The directory of the write-ahead log, if it is not inside the data directory. */
  readonly walDir?: string
  /** Directories of the host, with the paths under which etcd sees them. */
  readonly mounts?: Readonly<Record<string, string>>
  /** The owner of the data as USER:GROUP, for hosts where nothing else tells it. */
  readonly owner?: string
  /** The directory of `etcd`, `etcdctl` and `etcdutl`. */
  readonly binDir: string
  /** A directory with one subdirectory for each version of etcd. `binDir` is then a link to one of them. */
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

/** A user in etcd's access control. */
export interface EtcdAuth {
  readonly user: string
  /** A reference to the password: `env:NAME` or `file:PATH`. */
  readonly password: string
}

/** Other systems that must know the members of the cluster. Each kind has its own action. */
export interface AfterSteps {
  readonly haproxy: readonly {
    readonly host: string
    readonly path: string
    readonly backend: string
    readonly reload: readonly string[]
  }[]
  readonly kubeApiserver: readonly {
    readonly host: string
    readonly kind: 'manifest' | 'unit'
    readonly path: string
    /** Not needed for a static manifest, because the kubelet notices the change. */
    readonly restart?: readonly string[]
  }[]
  /** Rules for the client and peer ports, on every host with a member. */
  readonly firewall?: {
    readonly path: string
    readonly reload: readonly string[]
    /** Addresses or networks of clients. */
    readonly clients: readonly string[]
  }
  readonly hostsFile: readonly { readonly host: string; readonly path: string }[]
  readonly prometheus: readonly { readonly host: string; readonly path: string; readonly port?: number }[]
}

export interface Cluster {
  readonly name: string
  /** Labels by which a fleet selects clusters: `env: prod`. */
  readonly labels?: Readonly<Record<string, string>>
  readonly vars?: Values
  /** What the cluster runs. etcd if it is left out. */
  readonly kind?: string
  /** Host names by member name. */
  readonly members: Readonly<Record<string, string>>
  /** Hosts to which a member may move. */
  readonly spares: readonly string[]
  /** Hosts that did not respond when their member was removed or the cluster was restored. Their data is stale. */
  readonly leftOut?: readonly string[]
  /** IDs of the cluster from before it was restored. They identify stale data on hosts that return. */
  readonly formerIds?: readonly string[]
  /** By host name. Includes the hosts of members, spares and the hosts under `leftOut`. */
  readonly etcd: Readonly<Record<string, EtcdLayout>>
  readonly tls?: ClientTls
  readonly auth?: EtcdAuth
  /** A directory on the worker's machine with one subdirectory for each version of etcd, for uploads. */
  readonly binaries?: string
  readonly backup?: BackupStore
  /** The most bytes a second for a copy or a backup. */
  readonly bandwidth?: number
  /** Read them with `timeoutsOf`. */
  readonly timeouts?: Partial<Timeouts>
  /** True if runs that change the cluster measure its availability. */
  readonly probe?: boolean
  readonly after: AfterSteps
}

/** The file in which each entry of an inventory is written. */
export interface InventoryParts {
  readonly defaults: string | undefined
  readonly hosts: Readonly<Record<string, string | undefined>>
  readonly clusters: Readonly<Record<string, string | undefined>>
}

export interface Inventory {
  /** The file, or the directory of its files. */
  readonly file: string
  /** Set if `file` is a directory. */
  readonly parts?: InventoryParts
  readonly hosts: Readonly<Record<string, Host>>
  /** Host names by group. Left out if there are no groups. */
  readonly groups?: Readonly<Record<string, readonly string[]>>
  readonly clusters: Readonly<Record<string, Cluster>>
}

export const noAfterSteps: AfterSteps = { haproxy: [], kubeApiserver: [], hostsFile: [], prometheus: [] }

export const clientUrl = ({ scheme, address, clientAddress = address, clientPort }: EtcdLayout): string =>
  `${scheme}://${bracketed(clientAddress)}:${clientPort}`

export const peerUrl = ({ scheme, peerScheme = scheme, address, peerPort }: EtcdLayout): string =>
  `${peerScheme}://${bracketed(address)}:${peerPort}`
