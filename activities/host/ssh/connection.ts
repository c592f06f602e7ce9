import { constants } from 'node:os'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { interactiveLoginMs } from '../../../dsl/inventory/timeouts.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { ActionError, InputError } from '../../common/failure.ts'
import { asPieces, type OnChunk, type OnPrint } from '../../common/output-piece.ts'
import type { Route } from './race.ts'
import { AfterMark } from './after-mark.ts'
import { longestStdout, OutputTooLong, tailBytes, withCutStdout } from './cut-output.ts'
import { loginCommandLine, type LoginShell, shellByAnswer, shellQuestion } from './login-shell.ts'
import { type SshChannel, ChannelRefused, ConnectionLost, type Login } from './login.ts'
import { type Dialled, relayArgv, relayOn } from './relay.ts'
import type { Exited } from './remote-host.ts'
import type { OpenShell } from './open-shell.ts'
import { Shells } from './shells.ts'
import { Slots } from './slots.ts'
import { describeHost } from './ssh-words.ts'
import { rightsOf, Sudo, sudoArgv, type SudoNeeds } from './sudo.ts'
import { Tail } from './tail.ts'

/** The command timed out. It was killed if the host was still reachable. */
export class CommandTimeout extends Error {
  override readonly name = 'CommandTimeout'
}

export interface SshRunOptions {
  readonly stdin?: string | Readable
  readonly timeoutMs?: number
  readonly signal?: AbortSignal | undefined
  /** What to do with the command after a timeout or abort. Default `kill`. */
  readonly onStop?: 'kill' | 'leave'
  /** The command can safely run twice, so it can use an open shell. */
  readonly repeatable?: boolean
  /** See `RemoteCommand`. */
  readonly keepsEnd?: true | undefined
  /** Receives the whole output, and implies `keepsEnd`. If it throws, the command is stopped with that error. */
  readonly onStdout?: (chunk: Buffer) => void
  /** See `RemoteCommand`. */
  readonly onPrint?: OnPrint | undefined
}

/** The exit code is 128 + N if signal N terminated the command. */
export interface SshResult extends Exited {
  /** The number of bytes truncated from the start of each output stream. Absent if nothing was truncated. */
  readonly lost?: { readonly stdout: number; readonly stderr: number }
}

type ShellOptions = SshRunOptions & { readonly stdin?: string }

/** A shell can only pass on text. A command that may be too long for the host gets a session, which explains that. */
function fitsShell(argv: readonly string[], options: SshRunOptions): options is ShellOptions {
  const { stdin = '' } = options
  const isShortText = typeof stdin === 'string' && stdin.length <= 65_536 && !/[\0\p{Surrogate}]/u.test(stdin)
  return isShortText && argv.reduce((bytes, word) => bytes + Buffer.byteLength(word), 0) <= 65_536
}

/**
 * Maximum concurrent sessions, not counting those of `Shells`. OpenSSH allows 10 sessions per login (MaxSessions) and
 * frees a session only some time after its channel closes.
 */
const sessions = 6
const justHeardMs = 1000
const refusedPauseMs = 50
const refusedLimitMs = 5_000

/**
 * The shared connection to one host. It starts with one login and adds logins if the host allows too few sessions.
 */
export class Connection {
  readonly host: Host
  readonly closed: Promise<void>
  readonly #first: Login
  readonly #logIn: () => Promise<Login>
  readonly #more = new Set<Login>()
  readonly #slots = new Slots(sessions)
  readonly #shells = new Shells(async (rights) =>
    this.#session([...rights, 'sh'], await this.#needsOf(rights), (line) => this.#first.exec(line)),
  )
  readonly #sudo: Sudo
  /** The addresses and ports to which sshd refused to forward. */
  readonly #notForwarded = new Set<string>()
  #shell: Promise<LoginShell> | undefined
  /** When a command in an open shell last finished. */
  #heardMs = -Infinity

  constructor(host: Host, first: Login, logIn: () => Promise<Login>) {
    this.host = host
    this.#first = first
    this.#logIn = logIn
    const limit = { timeoutMs: interactiveLoginMs }
    this.#sudo = new Sudo(host, async (argv, needs) => this.#finish(await this.#channel(argv, needs), limit))
    this.closed = first.closed
    void first.closed.then(() => this.#closeOthers())
  }

  get open(): boolean {
    return this.#first.open
  }

  /**
   * Runs a command and waits for it to finish. Throws `ConnectionLost`, `CommandTimeout`, `OutputTooLong` or the
   * signal's reason.
   */
  async run(argv: readonly string[], options: SshRunOptions = {}): Promise<SshResult> {
    const needs = await this.#needsOf(argv)
    const ran =
      options.repeatable === true && fitsShell(argv, options) && (await this.#runInShell(argv, options))
    if (ran) return ran
    return this.#finish(await this.#channel(argv, needs), options, rightsOf(argv))
  }

  /** Returns true if sudo needs a password or a terminal, which only a session of this connection can provide. */
  async sudoAsks(): Promise<boolean> {
    return (await this.#sudo.needs()) !== undefined
  }

  async #needsOf(argv: readonly string[]): Promise<SudoNeeds | undefined> {
    return rightsOf(argv).length === 0 ? undefined : this.#sudo.needs()
  }

  /** Returns undefined if no shell is free, or if the shell exited before the command finished. */
  async #runInShell(argv: readonly string[], options: ShellOptions): Promise<SshResult | undefined> {
    const rights = rightsOf(argv)
    if (options.onStdout === undefined) {
      const shell = await this.#shells.take(rights)
      return shell && this.#finishInShell(shell, argv, options)
    }
    // A shell accepts a command even if its host has just died, which leaves the outcome unknown. A session would fail.
    if (performance.now() - this.#heardMs > justHeardMs) return undefined
    // A command whose output is followed can take hours, so its shell leaves the pool and counts as a session.
    const release = await this.#slots.take()
    try {
      const shell = await this.#shells.borrow(rights)
      if (shell === undefined || shell.isClosed) return undefined
      const ran = await this.#finishInShell(shell, argv, options)
      // A session explains a login that ends before the shell starts. Otherwise the command may have run.
      if (ran !== undefined || (shell.processGroup === undefined && this.open)) return ran
      throw new ConnectionLost(this.#first.lastError, true)
    } finally {
      release()
    }
  }

  #finishInShell(shell: OpenShell, argv: readonly string[], options: ShellOptions) {
    const { stdin = '', onPrint, onStdout } = options
    const rights = rightsOf(argv)
    const print = onPrint && asPieces(onPrint)
    return new Promise<SshResult | undefined>((resolve, reject) => {
      let stopped = false
      const stop = (error: unknown): void => {
        stopped = true
        shell.close()
        if (options.onStop !== 'leave') void this.#kill(shell.processGroup, rights)
        reject(error)
      }
      const cancel = whenStopped(options, stop)
      if (stopped) return
      const onChunk: OnChunk = (stream, chunk) => {
        if (stopped) return
        print?.(stream, chunk)
        try {
          if (stream === 'stdout') onStdout?.(chunk)
        } catch (error) {
          stop(error)
        }
      }
      const end = (exited: Exited | undefined): void => {
        cancel()
        if (exited) this.#heardMs = performance.now()
        // A followed command that fails may have left processes in the shell's group, which a later timeout would kill.
        if (exited && !stopped && (exited.code === 0 || !onStdout)) this.#shells.keep(shell, rights)
        else shell.close()
        resolve(exited)
      }
      const following = { keepsEnd: onStdout !== undefined, ...((print ?? onStdout) && { onChunk }) }
      void shell.run(argv.slice(rights.length), stdin, following).then(end)
    })
  }

  /** Starts a command. Its slot is released when the channel closes. Read its output through `AfterMark`. */
  async channel(argv: readonly string[]): Promise<SshChannel> {
    return this.#channel(argv, await this.#needsOf(argv))
  }

  async #channel(argv: readonly string[], needs: SudoNeeds | undefined): Promise<SshChannel> {
    const release = await this.#slots.take()
    try {
      const channel = await this.#session(argv, needs, (line) => this.#start(line))
      channel.once('close', release)
      return channel
    } catch (error) {
      release()
      throw error
    }
  }

  async #session(
    argv: readonly string[],
    needs: SudoNeeds | undefined,
    start: (line: string) => Promise<SshChannel>,
  ): Promise<SshChannel> {
    const shell = await this.#loginShell()
    // Only the first process of a session can acquire a controlling terminal.
    const line = needs ? loginCommandLine(shell, sudoArgv(argv, needs), true) : loginCommandLine(shell, argv)
    this.#refuseTooLong(line)
    const channel = await start(line)
    if (needs) await this.#sudo.answer(channel, needs)
    return channel
  }

  /** Linux limits one argument to 128 KiB, and sshd passes the whole command line to the shell as one argument. */
  #refuseTooLong(line: string): void {
    if (Buffer.byteLength(line) <= 128 * 1024 - 64) return
    throw new InputError(
      `The command for ${this.host.name} is longer than 128 KiB. Pass large data through stdin.`,
    )
  }

  #loginShell(): Promise<LoginShell> {
    return (this.#shell ??= this.#askForShell().catch((error: unknown) => {
      this.#shell = undefined
      throw error instanceof ConnectionLost ? new ConnectionLost(error.message, false) : error
    }))
  }

  async #askForShell(): Promise<LoginShell> {
    const channel = await this.#start(shellQuestion)
    const stdout = new Tail(64 * 1024)
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        channel.close()
        reject(this.#loginError(`did not finish within ${interactiveLoginMs / 1000} s`, stdout.text()))
      }, interactiveLoginMs)
      channel.on('error', () => {}).on('data', (chunk: Buffer) => stdout.push(chunk))
      channel.once('close', (status?: number | null) => {
        clearTimeout(timer)
        if (status === undefined) reject(new ConnectionLost(this.#first.lastError, true))
        else resolve(shellByAnswer(stdout.text()))
      })
      channel.end().stderr.resume()
    })
  }

  #loginError(problem: string, said: string): ActionError {
    const { name, ssh } = this.host
    const whose = ssh.openssh ? `on ${describeHost(this.host)}` : `as ${ssh.user} on ${name}`
    const quoted = said.trim() === '' ? '' : ` Output: ${JSON.stringify(said.trim().slice(-500))}.`
    return new ActionError(
      `The login ${whose} ${problem}, so no command ran.${quoted} ` +
        "Check that user's shell, login scripts and forced commands, or fix ssh.user in the inventory.",
    )
  }

  /** Starts a command line. Retries while sshd refuses a session, because sshd is slow to free closed sessions. */
  async #start(line: string): Promise<SshChannel> {
    for (let waitedMs = 0; ;) {
      const login = await this.#loginWithRoom()
      try {
        return await login.exec(line)
      } catch (error) {
        const refused = error instanceof ConnectionLost && !error.sent && login.open
        if (!refused) throw error
        if (login.inUse) continue
        if (waitedMs >= refusedLimitMs) throw noSessions(error)
        await sleep(refusedPauseMs)
        waitedMs += refusedPauseMs
      }
    }
  }

  /** Returns a login with a free session. Logs in again if there is none. */
  async #loginWithRoom(): Promise<Login> {
    if (!this.open) throw new ConnectionLost(this.#first.lastError, false)
    const known = [this.#first, ...this.#more].find(({ hasRoom }) => hasRoom)
    if (known) return known
    const login = await this.#logIn()
    this.#more.add(login)
    void login.closed.then(() => this.#more.delete(login))
    if (!this.open) await this.#closeOthers()
    return login
  }

  /** Connects from the host to a port using TCP forwarding, or a relay command if sshd does not allow forwarding. */
  async dial(
    address: string,
    port: number,
    signal: AbortSignal,
  ): Promise<Dialled & { readonly route: Route }> {
    const target = `${address} ${port}`
    if (!this.#notForwarded.has(target)) {
      try {
        const stream = await this.#first.forward(address, port)
        return { route: 'forwarding', stream: stream.on('error', () => {}) }
      } catch (error) {
        if (!this.open)
          throw new ConnectionLost(`The SSH connection dropped: ${this.#first.lastError}.`, false)
        const failed = connectFailure(error)
        if (failed !== undefined) return { route: 'forwarding', failed }
        this.#notForwarded.add(target)
      }
    }
    // A relay stays open, so it does not use a command slot.
    const line = loginCommandLine(await this.#loginShell(), relayArgv(address, port))
    const relayed = await relayOn(await this.#start(line), signal)
    if (!('cannot' in relayed)) return { route: 'relay', ...relayed }
    return {
      route: 'relay',
      cannot: `${this.host.name} does not allow TCP forwarding, and ${relayed.cannot}.`,
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#first.close(), this.#closeOthers()])
  }

  async #closeOthers(): Promise<void> {
    await Promise.all([...this.#more].map((login) => login.close()))
  }

  /**
   * Kills a process group by running a separate command, because sshd ignores signal requests for root and ssh2 does
   * not send them once stdin is closed.
   */
  async #kill(processGroup: string | undefined, prefix: readonly string[] = []): Promise<void> {
    if (processGroup === undefined || !this.open) return
    const argv = [...prefix, 'sh', '-c', 'kill -9 "-$1"', 'quorate-kill', processGroup]
    await this.run(argv, { timeoutMs: 5_000 }).catch(() => {})
  }

  #finish(channel: SshChannel, options: SshRunOptions, rights: readonly string[] = []): Promise<SshResult> {
    const marks = { stdout: new AfterMark(), stderr: new AfterMark() }
    const keepsEnd = options.keepsEnd ?? options.onStdout !== undefined
    const stdout = new Tail(keepsEnd ? tailBytes : longestStdout)
    const stderr = new Tail(tailBytes)
    const onChunk = options.onPrint && asPieces(options.onPrint)
    return new Promise((resolve, reject) => {
      let stopped = false
      const stop = (error: unknown): void => {
        stopped = true
        channel.close()
        if (options.onStop !== 'leave') void this.#kill(marks.stdout.processGroup, rights)
        reject(error)
      }
      const cancel = whenStopped(options, stop)
      channel.on('error', () => {})
      // For a fast command, `exit` can fire before this listener exists. `close` repeats the exit code and fires only
      // after the output has been read.
      channel.on('close', (status?: number | null, signal?: string) => {
        cancel()
        if (stopped) return
        const code = status === undefined ? undefined : (status ?? signalCode(signal))
        if (code === undefined) reject(new ConnectionLost(this.#first.lastError, true))
        else if (marks.stdout.processGroup === undefined)
          reject(this.#loginError(`exited with code ${code}`, marks.stdout.unmarked + marks.stderr.unmarked))
        else resolve(resultOf(this.host.name, code, stdout, stderr))
      })
      channel.on('data', (received: Buffer) => {
        const chunk = marks.stdout.rest(received)
        if (stopped || chunk.length === 0) return
        stdout.push(chunk)
        try {
          onChunk?.('stdout', chunk)
          if (!keepsEnd && stdout.lostBytes > 0) throw new OutputTooLong(this.host.name)
          options.onStdout?.(chunk)
        } catch (error) {
          // An exception that escapes a stream handler would crash the process.
          cancel()
          stop(error)
        }
      })
      channel.stderr.on('data', (received: Buffer) => {
        const chunk = marks.stderr.rest(received)
        stderr.push(chunk)
        onChunk?.('stderr', chunk)
      })
      if (options.signal?.aborted !== true) feed(channel, options.stdin ?? '')
    })
  }
}

/**
 * Returns the reason if sshd tried to connect and failed (RFC 4254, 5.1: SSH_OPEN_CONNECT_FAILED is 2). Returns
 * `undefined` if sshd's configuration or the operating system prohibited the connection.
 */
function connectFailure(error: unknown): string | undefined {
  if (!(error instanceof ChannelRefused) || error.reason !== 2) return undefined
  const why = error.message
  return /denied|permitted/i.test(why) ? undefined : why.slice(0, 200)
}

function resultOf(host: string, code: number, stdout: Tail, stderr: Tail): SshResult {
  const lost = { stdout: stdout.lostBytes, stderr: stderr.lostBytes }
  const exited =
    lost.stdout > 0
      ? withCutStdout(host, code, stdout.text(), stderr.text())
      : { code, stdout: stdout.text(), stderr: stderr.text() }
  return lost.stdout + lost.stderr > 0 ? Object.assign(exited, { lost }) : exited
}

/** Calls `stop` once, after the timeout or when the signal aborts. Returns a function that cancels the call. */
function whenStopped({ timeoutMs, signal }: SshRunOptions, stop: (error: Error) => void): () => void {
  const aborted = (): void => end(signal?.reason)
  const cancel = (): void => {
    clearTimeout(timer)
    signal?.removeEventListener('abort', aborted)
  }
  const end = (reason: unknown): void => {
    cancel()
    stop(reason instanceof Error ? reason : new Error(String(reason)))
  }
  const late = (): void =>
    end(new CommandTimeout(`it did not finish within ${(timeoutMs ?? 0) / 1000} s and was killed`))
  const timer = timeoutMs === undefined ? undefined : setTimeout(late, timeoutMs)
  signal?.addEventListener('abort', aborted)
  if (signal?.aborted === true) aborted()
  return cancel
}

function feed(channel: SshChannel, stdin: string | Readable): void {
  if (typeof stdin === 'string') channel.end(stdin)
  else stdin.on('error', () => channel.close()).pipe(channel)
}

const noSessions = ({ message }: ConnectionLost): ConnectionLost =>
  new ConnectionLost(
    `its SSH server is refusing new sessions (${message}); check MaxSessions in its sshd_config`,
    false,
  )

function signalCode(name: string | undefined): number {
  const numbers: Readonly<Record<string, number>> = constants.signals
  return 128 + (numbers[name ?? ''] ?? 0)
}
