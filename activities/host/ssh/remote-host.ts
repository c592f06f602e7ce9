import type { OnPrint } from '../../common/output-piece.ts'
import type { NamedSecrets } from '../../common/redact/secrets.ts'

/** The interface through which actions use a host. The rest of this directory implements it over SSH. */
export interface RemoteHost {
  readonly name: string
  readonly address: string
  /** The directory on the host for Quorate's jobs and backups. */
  readonly workDir: string
  /**
   * Runs a command that changes nothing and returns its exit code. Throws `ActionError` if the host is unreachable or
   * the command was killed after its timeout or 64 MiB of stdout, `RefusedError` for an invalid host key, and
   * `UnknownOutcomeError` if the connection dropped before the exit code arrived.
   */
  exec(command: RemoteCommand): Promise<Exited>
  /**
   * Runs a command that makes changes. It runs only once, even if the connection or the worker fails: a second call
   * with the same `key` attaches to the same job. Throws `ActionError` for a non-zero exit code, and
   * `UnknownOutcomeError` if the job disappeared without an exit code. Keeps only the last MiB of stdout.
   */
  job(key: string, command: RemoteCommand, options?: JobOptions): Promise<Exited>
  /** Set only during planning: records the data that would be sent to this host and stops the action. */
  readonly refuseTransfer?: (what: string) => never
  /** Set if this wraps the real host, which commands that stream need. */
  readonly readFrom?: RemoteHost
}

export interface RemoteCommand {
  /** Use `['sh', '-c', SCRIPT, 'name', ...args]` for a script, and never interpolate arguments into the script. */
  readonly argv: readonly string[]
  /** The command as shown in a plan, without wrapper programs. */
  readonly shown?: readonly string[]
  /** Set if the command writes a file. A plan shows this diff instead of the command. */
  readonly edits?: { readonly path: string; readonly difference: readonly string[] }
  readonly stdin?: string
  /** The user's secrets in `stdin`, which are redacted from the output however short they are. */
  readonly received?: NamedSecrets
  /**
   * For `exec`: the command is strictly read-only and does not even create temporary files. Planning runs only commands
   * with this flag.
   */
  readonly reads?: true
  /**
   * For `exec`: the command only writes Quorate's own temporary files and can safely run twice. Like a read, it then
   * uses an open shell, which saves two round trips and the processes of a new session.
   */
  readonly repeatable?: true
  /** The output may contain the cluster's keys and values, so the audit log stores only its digest. */
  readonly prints?: 'data'
  /** For `exec`: uses sudo if `ssh.sudo` is set. A job always does. */
  readonly privileged?: boolean
  /** For `exec`. Defaults to `timeouts.sshCommand`; a longer inventory value takes precedence. Jobs have no timeout. */
  readonly timeoutMs?: number
  /** For `exec`: the command can print any amount, and only the last MiB is kept. */
  readonly keepsEnd?: true
  /** For `exec` without `reads` or `repeatable`: receives the output as it arrives. Implies `keepsEnd`. */
  readonly onStdout?: (chunk: Buffer) => void
  /** Receives both streams while the command runs, for the log of its step. */
  readonly onPrint?: OnPrint | undefined
}

export interface Exited {
  readonly code: number
  /** The whole output. Reading it throws `ActionError` if `cutStdout` is set. */
  readonly stdout: string
  /** The last MiB of a longer output. Set only for a job, or with `keepsEnd`. See `endOfStdout`. */
  readonly cutStdout?: string
  /** The last MiB, for messages. */
  readonly stderr: string
}

export interface JobOptions {
  readonly signal?: AbortSignal | undefined
  /** Called about once per second while the job's output grows, with the tail of the output so far. */
  readonly onOutput?: (stdout: string) => void
}

/** Returns the stderr of a failed command, or its exit code if stderr is empty. */
export const whyFailed = ({ code, stderr }: Pick<Exited, 'code' | 'stderr'>): string =>
  stderr.trim() || `exit code ${code}`
