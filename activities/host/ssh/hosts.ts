import { PassThrough, Transform } from 'node:stream'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { ActionError, InputError, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import type { OwnHost } from './own-host.ts'
import { AfterMark } from './after-mark.ts'
import { Tail } from './tail.ts'
import { CommandTimeout, type SshResult, type SshRunOptions, type Connection } from './connection.ts'
import { endOfStdout, OutputTooLong, tailBytes } from './cut-output.ts'
import { JobFailed, JobStorageError, runJob, whyFull } from './job.ts'
import { type SshChannel, ConnectionLost, type ConnectSettings } from './login.ts'
import { ownHost, type RecentFailures } from './own-host.ts'
import { ConnectionPool } from './pool.ts'
import type { RemoteCommand, Exited, JobOptions, RemoteHost } from './remote-host.ts'
import { describeHost } from './ssh-words.ts'
import { rightsOf, sudo, whyNoSudo } from './sudo.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { hostNamed } from '../../common/look-up.ts'
import { shellScript } from '../../common/shell-script.ts'

export interface HostsOptions extends Partial<ConnectSettings> {
  /** How long to keep trying to reconnect to a host while a job is running on it. Default 60 s. */
  readonly reconnectMs?: number
}

/** The action attempt that the commands belong to. */
export interface HostScope {
  /** Called for each command. */
  readonly onCommand?: CommandObserver
  /** The attempt's ID. It stays the same if the worker dies and the attempt is repeated. See `JobRequest`. */
  readonly attempt?: string
  /** True for a repeated attempt, in which case the crashed worker may already have started its jobs. */
  readonly repeated?: boolean
  /** Aborts `exec`. For a job, see `JobOptions`. */
  readonly signal?: AbortSignal
  /** Can answer `exec` with the result of an identical read instead of running it. */
  readonly share?: (
    host: Pick<RemoteHost, 'name' | 'address'>,
    command: RemoteCommand,
    exec: () => Promise<Exited>,
  ) => Promise<Exited>
}

/**
 * Called before a command is sent. If it throws, the command is not sent. The returned function is called with the
 * command's outcome.
 */
export type CommandObserver = (command: CommandSent) => Promise<(outcome: CommandOutcome) => Promise<void>>

export interface CommandSent {
  readonly kind: 'exec' | 'job'
  readonly host: string
  readonly argv: readonly string[]
  /** The job key; set only for jobs. */
  readonly key?: string
  readonly reads?: true | undefined
  readonly prints?: 'data' | undefined
  readonly received?: RemoteCommand['received'] | undefined
}

/** Has the last MiB of each output stream. */
export interface CommandOutcome extends Pick<SshResult, 'stdout' | 'stderr' | 'lost'> {
  /** The duration in milliseconds. */
  readonly ms: number
  /** Missing if the command did not run or its exit code never arrived. */
  readonly code?: number
  readonly error?: string
  /** The command failed but may still have taken effect. */
  readonly unknown?: true
}

export interface Hosts {
  /** Returns a host, which connects on first use. Throws `InputError` for an unknown name. */
  host(name: string, scope?: HostScope): RemoteHost
  /** Returns a host from which to connect to the members running on it. `inventory` has the current clusters. */
  ownHost(name: string, inventory: Inventory): OwnHost
  close(): Promise<void>
}

/** Provides access to all hosts in an inventory, with one shared connection per host. The caller must close it. */
export function createHosts(inventory: Inventory, options: HostsOptions = {}): Hosts {
  const { reconnectMs = 60_000, ...connecting } = options
  const pool = new ConnectionPool(inventory, connecting)
  const shared: Shared = { pool, reconnectMs, workDirs: new WeakMap() }
  const recent: RecentFailures = new Map()
  return {
    ownHost: (name, current) => ownHost(pool, current, hostNamed(inventory, name), recent),
    host: (name, scope = {}) => new SshHost(shared, hostNamed(inventory, name), scope),
    close: () => pool.close(),
  }
}

/** Returns an inventory with a different address for one host. The host must present the same key at that address. */
export function atAddress(inventory: Inventory, name: string, address: string): Inventory {
  const host = hostNamed(inventory, name)
  const ssh = { ...host.ssh, keyOf: host.ssh.keyOf ?? host.address }
  return { ...inventory, hosts: { ...inventory.hosts, [name]: { ...host, address, ssh } } }
}

/** State shared by all hosts in an inventory. */
interface Shared {
  readonly pool: ConnectionPool
  readonly reconnectMs: number
  /** Resolves once the work directory of a connection's host exists and is writable. */
  readonly workDirs: WeakMap<Connection, Promise<void>>
}

export class SshHost implements RemoteHost {
  readonly name: string
  readonly address: string
  readonly workDir: string
  readonly host: Host
  readonly #shared: Shared
  readonly #scope: HostScope

  constructor(shared: Shared, host: Host, scope: HostScope) {
    this.name = host.name
    this.address = host.address
    this.workDir = host.workDir
    this.host = host
    this.#shared = shared
    this.#scope = scope
  }

  exec(command: RemoteCommand): Promise<Exited> {
    const exec = () => this.#exec(command)
    return this.#scope.share?.(this, command, exec) ?? exec()
  }

  #exec(command: RemoteCommand): Promise<Exited> {
    const { stdin = '', reads, prints, received, keepsEnd, onStdout, onPrint } = command
    const repeatable = reads ?? command.repeatable ?? false
    const least = this.host.timeouts?.sshCommand ?? 0
    const timeoutMs = Math.max(command.timeoutMs ?? timeoutsOf(this.host).sshCommand, least)
    const argv = command.privileged === true ? this.privilegedArgv(command.argv) : command.argv
    const { signal } = this.#scope
    return this.#observed({ kind: 'exec', host: this.name, argv, reads, prints, received }, () =>
      this.runWithRetry(argv, {
        stdin,
        timeoutMs,
        signal,
        repeatable,
        keepsEnd,
        onPrint,
        ...(onStdout && { onStdout }),
      }),
    )
  }

  job(key: string, command: RemoteCommand, options: JobOptions = {}): Promise<Exited> {
    const argv = this.privilegedArgv(command.argv)
    const { attempt, repeated = false } = this.#scope
    const { reconnectMs } = this.#shared
    const { stdin = '', onPrint } = command
    const request = { key, argv, stdin, repeated, reconnectMs, attempt, onPrint }
    return this.#observed(
      { kind: 'job', host: this.name, argv, key, received: command.received },
      async () => {
        await this.#ownWorkDir()
        return runJob(this, request, options).catch(async (error: unknown) => {
          if (!(error instanceof JobStorageError && this.host.ssh.sudo)) throw error
          // The directory may have been removed.
          await this.#makeWorkDir()
          return runJob(this, request, options)
        })
      },
    )
  }

  /**
   * Creates the work directory with sudo, because the SSH user may not have write access to its parent (such as
   * /var/lib).
   */
  async #ownWorkDir(): Promise<void> {
    const { pool, workDirs } = this.#shared
    // Leave an unreachable host to `runJob`, which waits for it and reports the error.
    const connection =
      this.host.ssh.sudo &&
      (await pool.connection(this.name).catch((error: unknown) => {
        if (this.#scope.repeated !== true && !(error instanceof ConnectionLost)) throw error
      }))
    if (!connection) return
    const made = workDirs.get(connection) ?? this.#makeWorkDir()
    workDirs.set(connection, made)
    await made.catch((error: unknown) => {
      workDirs.delete(connection)
      throw error
    })
  }

  async #makeWorkDir(): Promise<void> {
    const run = (...argv: readonly string[]) =>
      this.runWithRetry(argv, { timeoutMs: timeoutsOf(this.host).sshCommand, repeatable: true })
    const owner = (await run('sh', '-c', ownerScript, 'workDir', this.workDir)).stdout.trim()
    if (owner === '') return
    const { code, stderr } = await run(...sudo, 'sh', '-c', workDirScript, 'workDir', this.workDir, owner)
    if (code === 0) return
    const advice = whyFull(stderr) || ' Allow the SSH user to run `sudo sh`, or fix workDir in the inventory.'
    throw new ActionError(
      `Could not create ${this.workDir} on ${describeHost(this.host)}: ${stderr.trim()}.${advice}`,
    )
  }

  /** Returns true if sudo needs a password or a terminal. Throws `ConnectionLost` or a login error. */
  async sudoAsks(): Promise<boolean> {
    return this.host.ssh.sudo && (await this.#shared.pool.connection(this.name)).sudoAsks()
  }

  /** Runs a command without retrying or calling `onCommand`. Throws `ConnectionLost` or a login error. */
  async run(argv: readonly string[], options: SshRunOptions): Promise<SshResult> {
    const connection = await this.#shared.pool.connection(this.name)
    const ran = await connection.run(argv, options)
    // Do not mistake sudo's own exit code for the command's.
    const advice = ran.code === 1 && rightsOf(argv).length > 0 ? whyNoSudo(ran.stderr) : ''
    if (advice === '') return ran
    const said = JSON.stringify(ran.stderr.trim().slice(-500))
    throw new ActionError(
      `sudo on ${describeHost(this.host)} did not run the command. Output: ${said}.${advice}`,
    )
  }

  /**
   * Runs a command without calling `onCommand`. Retries once on a new connection if the old one was found dead before
   * the command was sent. Throws the same errors as `exec`.
   */
  runWithRetry(argv: readonly string[], options: SshRunOptions): Promise<SshResult> {
    const run = () => this.run(argv, options)
    return this.#explained(
      argv,
      run().catch((error: unknown) => {
        if (error instanceof ConnectionLost && !error.sent) return run()
        throw error
      }),
    )
  }

  /**
   * Runs a command that may have side effects, streaming its stdin. Does not retry. Throws the same errors as `exec`.
   */
  send(argv: readonly string[], options: SshRunOptions): Promise<Exited> {
    const all = this.privilegedArgv(argv)
    return this.#observed({ kind: 'exec', host: this.name, argv: all }, () =>
      this.#explained(all, this.run(all, options)),
    )
  }

  /**
   * Runs `argv` on this host with the output of `readArgv` on `source` as its stdin. Does not retry. The caller must
   * compare digests, because an interrupted source looks the same as one that finished. Throws the same errors as
   * `exec`.
   */
  receiveFrom(
    source: SshHost,
    readArgv: readonly string[],
    argv: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<Exited> {
    const writing = this.privilegedArgv(argv)
    return this.#observed({ kind: 'exec', host: this.name, argv: writing }, async () => {
      const reading = source.privilegedArgv(readArgv)
      const reader = await source.#explained(reading, source.#channel(reading))
      const mark = new AfterMark()
      const unmark = new Transform({ transform: (chunk: Buffer, _, done) => done(null, mark.rest(chunk)) })
      const stdin = reader.pipe(unmark)
      try {
        return await this.#explained(writing, this.run(writing, { stdin, signal }))
      } finally {
        // A channel stays open until its output has been read.
        reader.unpipe().resume()
        reader.close()
      }
    })
  }

  /** Streams a command's output with backpressure, then returns its exit status. Throws the same errors as `exec`. */
  async *output(
    argv: readonly string[],
    signal: AbortSignal,
  ): AsyncGenerator<Buffer, Omit<Exited, 'stdout'>> {
    const all = this.privilegedArgv(argv)
    const channel = await this.#explained(all, this.#channel(all))
    const [said, errorMark] = [new Tail(2000), new AfterMark()]
    channel.stderr.on('data', (chunk: Buffer) => said.push(errorMark.rest(chunk)))
    const closed = new Promise<unknown>((resolve) => channel.once('close', resolve))
    const chunks = channel.pipe(new PassThrough())
    const abort = () => chunks.destroy(new ActionError('The read was cancelled.'))
    signal.addEventListener('abort', abort, { once: true })
    void closed.then(() => chunks.end())
    try {
      signal.throwIfAborted()
      const mark = new AfterMark()
      for await (const chunk of chunks) yield mark.rest(chunk)
      const code = await closed
      if (typeof code === 'number') return { code, stderr: errorMark.unmarked || said.text() }
      throw this.#explain(all, new ConnectionLost('no exit code was received', true))
    } finally {
      signal.removeEventListener('abort', abort)
      // A channel stays open until its output has been read.
      channel.unpipe().resume()
      channel.close()
    }
  }

  /** Connects from this host to a TCP port. Throws `ConnectionLost` or a login error. */
  async dial(address: string, port: number, signal: AbortSignal): ReturnType<Connection['dial']> {
    const connection = await this.#shared.pool.connection(this.name)
    return connection.dial(address, port, signal)
  }

  async #channel(argv: readonly string[]): Promise<SshChannel> {
    const connection = await this.#shared.pool.connection(this.name)
    const channel = await connection.channel(argv)
    channel.on('error', () => {}).stderr.resume()
    channel.end()
    return channel
  }

  /** Returns the argv prefixed with sudo if `ssh.sudo` is set. */
  privilegedArgv(argv: readonly string[]): readonly string[] {
    return this.host.ssh.sudo ? [...sudo, ...argv] : argv
  }

  /** Converts errors from a running command into the error types that `exec` throws. */
  #explained<Result>(argv: readonly string[], running: Promise<Result>): Promise<Result> {
    return running.catch((error: unknown) => {
      throw this.#explain(argv, error)
    })
  }

  #explain(argv: readonly string[], cause: unknown): unknown {
    const command = `${argv[0]} on ${describeHost(this.host)}`
    if (cause instanceof CommandTimeout) return new ActionError(`${command}: ${cause.message}.`, { cause })
    if (!(cause instanceof ConnectionLost)) return cause
    if (!cause.sent) return new ActionError(`${command} did not run: ${cause.message}.`, { cause })
    return new UnknownOutcomeError(
      `The connection dropped while ${command} was running (${cause.message}), so its exit code is unknown.`,
      { cause },
    )
  }

  async #observed(sent: CommandSent, run: () => Promise<SshResult>): Promise<SshResult> {
    const onOutcome = await this.#scope.onCommand?.(sent)
    const startMs = performance.now()
    const took = (): number => Math.round(performance.now() - startMs)
    let ran: SshResult
    try {
      ran = await run()
    } catch (cause) {
      await onOutcome?.({ ms: took(), ...failedOutcome(cause) })
      throw cause
    }
    await onOutcome?.({ ms: took(), ...exitedOutcome(ran) })
    return ran
  }
}

/** Returns true if the connection dropped before a command finished. The command may still have taken effect. */
export function isConnectionDropped(error: unknown): error is Error {
  return (
    error instanceof UnknownOutcomeError ||
    (error instanceof ActionError && error.cause instanceof ConnectionLost)
  )
}

/** Retries a call a few times if the connection to a host drops. The call must be idempotent. */
export async function retryOnDisconnect<Result>(
  signal: AbortSignal | undefined,
  call: () => Promise<Result>,
): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await call()
    } catch (error) {
      if (!isConnectionDropped(error) || tries === maxTries || signal?.aborted === true) throw error
    }
  }
}

const maxTries = 4

function exitedOutcome(ran: SshResult): Omit<CommandOutcome, 'ms'> {
  const { code, stderr, lost } = ran
  const stdout = endOfStdout(ran)
  const excess = ran.cutStdout === undefined ? Buffer.byteLength(stdout) - tailBytes : 0
  if (excess <= 0) return { code, stdout, stderr, ...(lost && { lost }) }
  const end = Buffer.from(stdout).toString('utf8', excess)
  return { code, stdout: end, stderr, lost: { stdout: excess, stderr: lost?.stderr ?? 0 } }
}

function failedOutcome(cause: unknown): Omit<CommandOutcome, 'ms'> {
  const error = messageOf(cause)
  if (cause instanceof JobFailed) return { ...exitedOutcome(cause.printed), error }
  const notSent = cause instanceof ConnectionLost && !cause.sent
  const killed =
    cause instanceof OutputTooLong || (cause instanceof Error && cause.cause instanceof CommandTimeout)
  const notRun = notSent || (cause instanceof ActionError && !killed)
  const refused = cause instanceof InputError || cause instanceof RefusedError
  return { stdout: '', stderr: '', error, ...(notRun || refused ? {} : { unknown: true }) }
}

/** Prints the user's UID:GID unless the directory is writable. Creates `jobs` first so that root does not own it. */
const ownerScript = String.raw`
[ -w "$1" ] && [ -x "$1" ] || exec echo "$(id -u):$(id -g)"
mkdir -m 700 -- "$1/jobs"
`

const workDirScript = `${shellScript('host/files/durable-functions.sh')}
umask 022
make_directory "$1" && mkdir -p -m 700 -- "$1/jobs" && chown -h "$2" "$1/" "$1/jobs" && flush_entry "$1/jobs"`
