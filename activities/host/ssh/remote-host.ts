/** The interface through which actions use a host. The rest of this folder implements it over SSH. */
export interface RemoteHost {
  readonly name: string
  readonly address: string
  /** The directory on the host for Quorate's jobs and backups. */
  readonly workDir: string
  /**
   * Runs a command that changes nothing and returns its exit code. Throws `ActionError` if the host is unreachable or
   * the command timed out and was killed, `RefusedError` for an invalid host key, and `UnknownOutcomeError` if the
   * connection broke before the exit code arrived.
   */
  exec(command: RemoteCommand): Promise<Exited>
  /**
   * Runs a command that changes something. It runs only once, even if the connection or the worker fails: a second call
   * with the same `key` attaches to the same job. Throws `ActionError` for an exit code other than 0, and
   * `UnknownOutcomeError` if the job disappeared without an exit code.
   */
  job(key: string, command: RemoteCommand, options?: JobOptions): Promise<Exited>
  /** Only in a plan: notes the data that would be sent to this host, and ends the action. */
  readonly refuseTransfer?: (what: string) => never
  /** Only in a plan: the real host, for commands that stream their output. */
  readonly readFrom?: RemoteHost
}

export interface RemoteCommand {
  /** Use `['sh', '-c', SCRIPT, 'name', ...args]` for a script, and never paste arguments into its text. */
  readonly argv: readonly string[]
  /** The command as a plan shows it, without the programs that run it. */
  readonly shown?: readonly string[]
  /** The command writes a file. A plan shows these lines in place of the command. */
  readonly edits?: { readonly path: string; readonly difference: readonly string[] }
  readonly stdin?: string
  /**
   * For `exec`: the command changes nothing at all and creates no temporary file. A plan runs only commands with this
   * mark.
   */
  readonly reads?: true
  /** The output may contain keys and values of the cluster. The record stores only its digest. */
  readonly prints?: 'data'
  /** For `exec`: uses sudo if `ssh.sudo` is set. A job always does. */
  readonly privileged?: boolean
  /** For `exec`. Default `timeouts.sshCommand`, which also wins if the inventory sets it longer. A job has no timeout. */
  readonly timeoutMs?: number
}

export interface Exited {
  readonly code: number
  /** The last MiB of the output. */
  readonly stdout: string
  readonly stderr: string
}

export interface JobOptions {
  readonly signal?: AbortSignal | undefined
  /** Called about once a second while the job's output grows, with the end of the output so far. */
  readonly onOutput?: (stdout: string) => void
}

/** Returns the stderr of a failed command, or its exit code if stderr is empty. */
export const whyFailed = ({ code, stderr }: Pick<Exited, 'code' | 'stderr'>): string =>
  stderr.trim() || `exit code ${code}`
