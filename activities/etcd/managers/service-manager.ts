import type { EtcdConfig } from '../../../dsl/inventory/inventory.ts'
import type { Answer } from '../../common/answer.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'

/** The words of a command. It runs as root. */
export type ServiceCommand = readonly string[]

/** Everything that Quorate knows about a service manager. `serviceManager` in manager.ts is the registry. */
export interface ServiceManager extends ServiceControl, ServiceSources, ServiceTraits {}

/** The commands that control etcd's service. */
export interface ServiceControl {
  /** Starts etcd. Succeeds after etcd ran for one second. Else prints the reason on stderr. */
  readonly start: ServiceCommand
  /** Stops etcd and waits until the service manager reports it as stopped. */
  readonly stop: ServiceCommand
  /** The exit code is 0 while etcd runs, 3 while it is stopped and 5 while it is being restarted. */
  readonly status: ServiceCommand
  /** The name of `status` in a message. */
  readonly statusText: string
  /** Removes the fence, and lets etcd start at boot. */
  readonly enable: ServiceCommand
  /** Sets the fence: etcd can be started neither by hand nor at boot. Does not stop a running etcd. */
  readonly disable: ServiceCommand
  /** The exit code is 0 if etcd is fenced, else 3. Missing if the service manager cannot tell. */
  readonly fenced?: ServiceCommand
  /** Answers whether the service manager itself is ready to stop and start etcd. Missing if nothing needs a check. */
  readonly checkReady?: (host: RemoteHost) => Promise<Answer>
}

/** The commands that read how etcd is run. */
interface ServiceSources {
  /** Prints the end of etcd's log. Missing if the place of the log is unknown. */
  readonly log?: (limits: LogLimits) => ServiceCommand
  /** Prints a mark for the present end of the log. Default: the host's time, in seconds since 1970. */
  readonly logMark?: ServiceCommand
  /** Prints the USER:GROUP that etcd runs as, or nothing. */
  readonly owner: (dataDir: string) => ServiceCommand
  /** Prints `HOST-PATH<tab>ETCD-PATH` for each mount. Present if only the service manager knows the paths that etcd sees. */
  readonly mounts?: ServiceCommand
  /** The texts with settings besides the configuration file. Later ones override earlier ones. */
  readonly settings?: (config: EtcdConfig) => readonly SettingsSource[]
  /** Prints what would be started, with the functions of sources-functions.sh. The caller adds their arguments. */
  readonly startSources: ServiceCommand
  /** Prints `etcd --version` of the etcd that it will start. Missing if `startSources` or `binDir` tells that. */
  readonly version?: ServiceCommand
  /** The arguments of the start command, if the inventory has them. They may hold settings. */
  readonly startArguments?: string
}

/** What is special about a service manager. A missing trait does not hold. */
interface ServiceTraits {
  /** etcd's program comes from an image, and not from `binDir`. */
  readonly programsInImage?: boolean
  /** Quorate cannot change the image, and so not the version of etcd. */
  readonly hasFixedImage?: boolean
  /** The host has no programs of etcd. A run brings them to `binDir` when it needs them. */
  readonly needsProgramsBrought?: boolean
  /** The service manager parses a file of variables itself. Otherwise a shell reads that file. */
  readonly parsesVariables?: boolean
  /** kubeadm creates the cluster, names each member after its node and signs the certificates. */
  readonly isSetUpByKubeadm?: boolean
}

export interface LogLimits {
  readonly lines: number
  /** Older lines are left out, as far as the log has times. */
  readonly minutes?: number
  /** The output of `logMark`. Everything that was logged before is left out. */
  readonly mark?: string
}

export interface SettingsSource {
  readonly format: 'unit' | 'script' | 'environment'
  /** Prints the text. */
  readonly command: ServiceCommand
}
