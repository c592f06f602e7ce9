import { Duplex, Readable } from 'node:stream'
import type { SshChannel } from './login.ts'
import { byte, type WireField, type WireReader } from './wire.ts'

/** Channel message numbers. Source: RFC 4254, section 9. */
export const messages = {
  open: 90,
  opened: 91,
  notOpened: 92,
  window: 93,
  data: 94,
  stderr: 95,
  eof: 96,
  close: 97,
  request: 98,
  success: 99,
  failure: 100,
} as const

/** The receive window and maximum packet size for this end, in bytes. Both match OpenSSH's values. */
export const ownWindow = 2 * 1024 * 1024
export const ownPacket = 32 * 1024

export type SendMessage = (type: number, ...fields: readonly WireField[]) => void

/** An open channel through a control master. Source: RFC 4254, sections 5.2 to 5.4, 6.5 and 6.10. */
export class MasterChannel extends Duplex implements SshChannel {
  readonly stderr = new Readable({ read: () => undefined })
  readonly #sendMessage: SendMessage
  readonly #id: number
  readonly #longest: number
  #window: number
  #writing: { rest: Buffer; readonly done: () => void } | undefined
  /** Bytes received since the last window adjustment was sent to the host. */
  #taken = 0
  #onAnswer: ((accepted: boolean) => void) | undefined
  #exit: readonly [status?: number | null, signal?: string] = []
  #closing = false
  #silent = false

  /** `confirmation` must be positioned at the host's channel number. */
  constructor(send: SendMessage, confirmation: WireReader) {
    super({ emitClose: false, autoDestroy: false })
    this.#sendMessage = send
    this.#id = confirmation.number()
    this.#window = confirmation.number()
    this.#longest = Math.min(confirmation.number(), ownPacket)
  }

  /** Returns false if the host rejects the command or never replies. */
  exec(line: string): Promise<boolean> {
    return new Promise((resolve) => {
      this.#onAnswer = resolve
      if (this.#closing) resolve(false)
      this.#send(messages.request, 'exec', byte(1), line)
    })
  }

  close(): void {
    this.#send(messages.close)
    this.#closing = true
    this.#flush()
  }

  /** Handles a message from the host. `message` is positioned after the channel number. */
  receive(type: number, message: WireReader): void {
    if (type === messages.data) this.#takeData(this, message.string())
    else if (type === messages.stderr && message.number() === 1) this.#takeData(this.stderr, message.string())
    else if (type === messages.window) this.#widen(message.number())
    else if (type === messages.eof) this.#endOutputs()
    else if (type === messages.request) this.#takeRequest(message)
    else if (type === messages.success || type === messages.failure)
      this.#onAnswer?.(type === messages.success)
  }

  /** Called when the host closes the channel or the connection is lost. Emits `close` once the output has been read. */
  ended(): void {
    this.close()
    this.#onAnswer?.(false)
    this.#endOutputs()
    const tell = () => void this.emit('close', ...this.#exit)
    if (this.readableEnded || this.destroyed) process.nextTick(tell)
    else this.once('end', tell)
  }

  override _read(): void {
    if (this.#taken < ownWindow / 2) return
    this.#send(messages.window, this.#taken)
    this.#taken = 0
  }

  override _write(rest: Buffer, _encoding: string, done: () => void): void {
    this.#writing = { rest, done }
    this.#flush()
  }

  override _final(done: () => void): void {
    this.#send(messages.eof)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.close()
    done(error)
  }

  #send(type: number, ...fields: readonly WireField[]): void {
    if (!this.#closing) this.#sendMessage(type, this.#id, ...fields)
  }

  #widen(bytes: number): void {
    this.#window += bytes
    this.#flush()
  }

  #flush(): void {
    const writing = this.#writing
    if (writing === undefined) return
    while (writing.rest.length > 0 && !this.#closing) {
      const part = writing.rest.subarray(0, Math.min(this.#window, this.#longest))
      if (part.length === 0) return
      this.#send(messages.data, part)
      this.#window -= part.length
      writing.rest = writing.rest.subarray(part.length)
    }
    this.#writing = undefined
    writing.done()
  }

  #takeData(output: Readable, data: Buffer): void {
    this.#taken += data.length
    if (!this.#silent && output.push(data)) this._read()
  }

  #endOutputs(): void {
    if (this.#silent) return
    this.#silent = true
    this.stderr.push(null)
    this.push(null)
  }

  #takeRequest(message: WireReader): void {
    const [name, wantsAnswer] = [message.text(), message.byte() !== 0]
    if (name === 'exit-status') this.#exit = [message.number()]
    if (name === 'exit-signal') this.#exit = [null, `SIG${message.text()}`]
    // sshd uses such requests as keepalive probes.
    if (wantsAnswer) this.#send(messages.failure)
  }
}
