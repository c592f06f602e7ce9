import type { Duplex, Readable } from 'node:stream'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'

export interface ConnectSettings {
  /** The timeout for the TCP connection, key exchange and authentication. With OpenSSH it excludes authentication. */
  readonly connectTimeoutMs: number
  /** A shorter timeout for a direct TCP connection alone. OpenSSH does not have one. */
  readonly reachTimeoutMs?: number | undefined
  /** A dead connection is detected after about `keepaliveCount + 1` intervals. */
  readonly keepaliveIntervalMs: number
  readonly keepaliveCount: number
  /** False if ssh2 must not use the SSH agent. Default true. */
  readonly agent?: boolean
  /** Called when the first bytes from the SSH server arrive. */
  readonly onGreeting?: () => void
}

/** Derives connection settings so that a connection is declared dead shortly before a new login would time out. */
export function connectSettingsOf(host: Host): ConnectSettings {
  const [connectTimeoutMs, keepaliveIntervalMs] = [timeoutsOf(host).sshLogin, 2000]
  const keepaliveCount = Math.max(1, Math.floor(connectTimeoutMs / keepaliveIntervalMs) - 2)
  return { connectTimeoutMs, keepaliveIntervalMs, keepaliveCount }
}

/**
 * A running command. `close` is emitted once the command's output has been read. The event carries either the exit
 * code, or `null` and a signal name. It has no arguments if neither was received.
 */
export interface SshChannel extends Duplex {
  readonly stderr: Readable
  close(): void
}

/** The transport for a login: the ssh2 library or an OpenSSH control master. */
export interface Transport {
  /** Throws an error with the message "Unable to exec", as ssh2 does, if the command may have reached the host. */
  exec(line: string): Promise<SshChannel>
  /** Throws `ChannelRefused` if the host rejects the request. */
  forward(address: string, port: number): Promise<Duplex>
  /** Disconnects gracefully. */
  end(): void
  destroy(): void
}

/** The host refused to open a channel. Source of the reason codes: RFC 4254, section 5.1. */
export class ChannelRefused extends Error {
  override readonly name = 'ChannelRefused'
  readonly reason: number

  constructor(reason: number, message: string) {
    super(message)
    this.reason = reason
  }
}

/** The host is reachable but accepts none of this machine's keys or algorithms. */
export class LoginRefused extends ActionError {}

/** The host has neither accepted nor refused a direct TCP connection. */
export class HostSilent extends ActionError {}

/** The connection dropped. If `sent` is false, the host never received the command. */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
  readonly sent: boolean

  constructor(message: string, sent: boolean) {
    super(message)
    this.sent = sent
  }
}

/** How long to wait for a host to close its end of a connection. */
const closeTimeoutMs = 2_000

/** One login to a host: a connection with as many sessions as the SSH server allows. */
export class Login {
  readonly closed: Promise<void>
  readonly #transport: Transport
  #onClose = (): void => undefined
  #open = true
  #lastError: string | undefined
  #sessions = 0
  #limit = Infinity

  constructor(transport: Transport) {
    this.#transport = transport
    this.closed = new Promise((resolve) => (this.#onClose = resolve))
  }

  /** Marks the connection as lost. Only the first reason is kept. */
  lose(why?: string): void {
    this.#open = false
    this.#lastError ??= why
    this.#transport.destroy()
    this.#onClose()
  }

  get open(): boolean {
    return this.#open
  }

  get lastError(): string {
    return this.#lastError ?? 'the host closed the connection'
  }

  /** True if the host will probably accept another session, based on earlier refusals. */
  get hasRoom(): boolean {
    return this.#open && this.#sessions < this.#limit
  }

  /** True if a session is open or being opened. */
  get inUse(): boolean {
    return this.#sessions > 0
  }

  /**
   * Starts a command line in a new session. Throws `ConnectionLost`; `sent` is false if the host refused the session.
   */
  async exec(commandLine: string): Promise<SshChannel> {
    this.#sessions++
    try {
      const channel = await this.#transport.exec(commandLine)
      channel.once('close', () => this.#sessions--)
      return channel
    } catch (error) {
      this.#sessions--
      const message = messageOf(error)
      const sent = message === 'Unable to exec'
      if (this.#open && !sent && this.inUse) this.#limit = this.#sessions
      throw new ConnectionLost(this.#open ? message : this.lastError, sent)
    }
  }

  /** Opens a TCP connection from the host. */
  forward(address: string, port: number): Promise<Duplex> {
    return this.#transport.forward(address, port)
  }

  async close(): Promise<void> {
    this.#open = false
    this.#transport.end()
    // A host that has lost power never closes its end.
    const timer = setTimeout(() => this.lose(), closeTimeoutMs)
    await this.closed
    clearTimeout(timer)
  }
}
