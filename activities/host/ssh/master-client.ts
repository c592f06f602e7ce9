import type { Socket } from 'node:net'
import { MasterChannel, messages, ownPacket, ownWindow, type SendMessage } from './master-channel.ts'
import { type SshChannel, ChannelRefused, type Transport } from './login.ts'
import { byte, encoded, Packets, type WireField, type WireReader } from './wire.ts'

const [hello, version, askForProxy, isProxy] = [1, 4, 0x1000_000f, 0x8000_000f]

/**
 * Opens channels through an OpenSSH control master in proxy mode: the socket carries RFC 4254 messages and ssh encrypts
 * them. Spawning `ssh` for each command would be slower, and exit code 255 could mean either a lost connection or a
 * failed command. Source: OpenSSH, PROTOCOL.mux, "Requesting proxy mode"; since OpenSSH 7.4.
 */
export class MasterClient implements Pick<Transport, 'exec' | 'forward'> {
  /** False if the socket closed before the master accepted proxy mode. */
  readonly ready: Promise<boolean>
  readonly #socket: Socket
  readonly #opening = new Map<number, (opened: MasterChannel | Error) => void>()
  readonly #channels = new Map<number, MasterChannel>()
  #next = 0
  #abandoned = false

  constructor(socket: Socket) {
    this.#socket = socket
    const packets = new Packets()
    let isReady = false
    this.ready = new Promise((resolve) => {
      socket.on('data', (chunk: Buffer) => {
        try {
          for (const packet of packets.push(chunk))
            if (isReady) this.#take(packet)
            else if ((isReady = packet.number() === isProxy)) resolve(true)
        } catch {
          socket.destroy()
        }
      })
      socket.on('error', () => {}).once('close', () => resolve(false))
    })
    socket.write(encoded(encoded(hello, version), encoded(askForProxy, 0)))
  }

  async exec(line: string): Promise<SshChannel> {
    const channel = await this.#open('session')
    if (await channel.exec(line)) return channel
    channel.close()
    throw new Error('Unable to exec')
  }

  forward(address: string, port: number): Promise<SshChannel> {
    return this.#open('direct-tcpip', address, port, '127.0.0.1', 0)
  }

  /** Closes all channels after the connection is lost. */
  abandon(): void {
    this.#abandoned = true
    this.#socket.destroy()
    for (const tell of this.#opening.values()) tell(notConnected())
    for (const channel of this.#channels.values()) channel.ended()
    this.#opening.clear()
    this.#channels.clear()
  }

  #open(kind: string, ...fields: readonly WireField[]): Promise<MasterChannel> {
    return new Promise((resolve, reject) => {
      if (this.#abandoned) return reject(notConnected())
      const id = this.#next++
      this.#opening.set(id, (opened) => (opened instanceof Error ? reject(opened) : resolve(opened)))
      this.#send(messages.open, kind, id, ownWindow, ownPacket, ...fields)
    })
  }

  /** Sends a message. The first byte is the padding length, which is always 0. */
  readonly #send: SendMessage = (type, ...fields) => {
    if (!this.#socket.destroyed) this.#socket.write(encoded(encoded(byte(0), byte(type), ...fields)))
  }

  #take(packet: WireReader): void {
    const [, type, id] = [packet.byte(), packet.byte(), packet.number()]
    const tell = this.#opening.get(id)
    this.#opening.delete(id)
    if (type === messages.notOpened) tell?.(new ChannelRefused(packet.number(), packet.text()))
    else if (type === messages.opened) {
      const channel = new MasterChannel(this.#send, packet)
      this.#channels.set(id, channel)
      tell?.(channel)
    } else if (type === messages.close) {
      this.#channels.get(id)?.ended()
      this.#channels.delete(id)
    } else this.#channels.get(id)?.receive(type, packet)
  }
}

const notConnected = (): Error => new Error('Not connected')
