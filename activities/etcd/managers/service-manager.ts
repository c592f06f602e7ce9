/** The commands that control etcd's service. They run as root. */
export interface ServiceManager {
  /** Starts etcd. Succeeds after etcd ran for one second. Else prints the reason on stderr. */
  readonly start: readonly string[]
  /** Stops etcd and waits until the service manager reports it as stopped. */
  readonly stop: readonly string[]
  /** The exit code is 0 while etcd runs, 3 while it is stopped and 5 while it is being restarted. */
  readonly status: readonly string[]
  /** Removes the fence, and lets etcd start at boot. */
  readonly enable: readonly string[]
  /** Sets the fence: etcd can be started neither by hand nor at boot. Does not stop a running etcd. */
  readonly disable: readonly string[]
  /** The exit code is 0 if etcd is fenced, else 3. Missing if the service manager cannot tell. */
  readonly fenced?: readonly string[]
}
