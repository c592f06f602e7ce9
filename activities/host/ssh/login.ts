import type { Duplex } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import { messageOf } from '../../../dsl/util/text.ts'

/** The connection broke. If `sent` is false, the host never received the command. */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
  readonly sent: boolean

  constructor(message: string, sent: boolean) {
    super(message)
    this.sent = sent
  }
}

/** The time that a host has to close its end of a connection. */
const closeTimeoutMs = 2_000

/** One login to a host: a TCP connection with as many sessions as the SSH server allows. */
export class Login {
  readonly closed: Promise<void>
  readonly #client: Client
  readonly #abandon: () => void
  #open = true
  #lastError = 'the host closed the connection'
  #sessions = 0
  #limit = Infinity

  constructor(client: Client, socket: Duplex) {
    this.#client = client
    let onClose = (): void => undefined
    this.closed = new Promise((resolve) => (onClose = resolve))
    this.#abandon = () => {
      this.#open = false
      socket.destroy()
      onClose()
    }
    // A channel through a bastion stays half open when the host ends the connection.
    client.once('end', this.#abandon).once('close', this.#abandon)
    client.on('error', (error) => {
      this.#open = false
      this.#lastError = error.message
    })
  }

  get open(): boolean {
    return this.#open
  }

  get lastError(): string {
    return this.#lastError
  }

  /** True if the host will probably accept another session, judged by earlier refusals. */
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
  async exec(commandLine: string): Promise<ClientChannel> {
    this.#sessions++
    try {
      const channel = await this.#exec(commandLine)
      channel.once('close', () => this.#sessions--)
      return channel
    } catch (error) {
      this.#sessions--
      const refused = this.#open && error instanceof ConnectionLost && !error.sent
      if (refused && this.inUse) this.#limit = this.#sessions
      throw error
    }
  }

  /** Opens a TCP connection from the host. */
  forward(address: string, port: number): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      this.#client.forwardOut('127.0.0.1', 0, address, port, (error, channel) => {
        if (error === undefined) resolve(channel)
        else reject(error)
      })
    })
  }

  async close(): Promise<void> {
    this.#open = false
    this.#client.end()
    // A host without power never closes its end.
    const timer = setTimeout(this.#abandon, closeTimeoutMs)
    await this.closed
    clearTimeout(timer)
  }

  /** Sets `sent` by ssh2's message: "Unable to exec" is the only error after the request was sent. */
  #exec(commandLine: string): Promise<ClientChannel> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        const message = messageOf(error)
        reject(new ConnectionLost(this.#open ? message : this.#lastError, message === 'Unable to exec'))
      }
      try {
        this.#client.exec(commandLine, (error, channel) => {
          if (error === undefined) resolve(channel)
          else fail(error)
        })
      } catch (error) {
        fail(error)
      }
    })
  }
}
