import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'

/** The server side of a WebSocket, limited to what Slack's client needs: single-frame text, pings and closing. */
export interface ServerSocket {
  send(text: string): void
  /** Closes the connection with a close frame. */
  close(): void
  /** Drops the connection without a close frame. */
  cut(): void
}

/** Completes the WebSocket handshake. See https://www.rfc-editor.org/rfc/rfc6455. */
export function acceptSocket(
  request: IncomingMessage,
  stream: Duplex,
  on: { text(text: string): void; closed(): void },
): ServerSocket {
  const key = `${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`
  const accept = createHash('sha1').update(key).digest('base64')
  stream.write(
    `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
  )
  let received = Buffer.alloc(0)
  stream.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    for (let frame = readFrame(received); frame !== undefined; frame = readFrame(received)) {
      received = received.subarray(frame.length)
      if (frame.kind === TEXT) on.text(frame.payload.toString())
      if (frame.kind === PING) stream.write(frameOf(PONG, frame.payload))
      if (frame.kind === CLOSE) stream.end(frameOf(CLOSE, frame.payload))
    }
  })
  stream.on('close', on.closed)
  stream.on('error', () => stream.destroy())
  return {
    send: (text) => void stream.write(frameOf(TEXT, Buffer.from(text))),
    close: () => void stream.write(frameOf(CLOSE, Buffer.from([0x03, 0xe8]))),
    cut: () => void stream.destroy(),
  }
}

const [TEXT, CLOSE, PING, PONG] = [1, 8, 9, 10]

interface Frame {
  readonly kind: number
  readonly payload: Buffer
  /** The frame size in bytes, including the header. */
  readonly length: number
}

/** Returns the first frame, or undefined if it is incomplete. Client frames must be masked. */
function readFrame(bytes: Buffer): Frame | undefined {
  if (bytes.length < 2) return undefined
  const [first, second] = [bytes.readUInt8(0), bytes.readUInt8(1)]
  if ((first & 0x80) === 0 || (second & 0x80) === 0) throw new Error('A frame is in parts, or not masked.')
  const short = second & 0x7f
  const head = short < 126 ? 2 : short === 126 ? 4 : 10
  if (bytes.length < head + 4) return undefined
  const size = short < 126 ? short : short === 126 ? bytes.readUInt16BE(2) : Number(bytes.readBigUInt64BE(2))
  const length = head + 4 + size
  if (bytes.length < length) return undefined
  const mask = bytes.subarray(head, head + 4)
  const payload = Buffer.from(bytes.subarray(head + 4, length).map((byte, at) => byte ^ (mask[at % 4] ?? 0)))
  return { kind: first & 0x0f, payload, length }
}

function frameOf(kind: number, payload: Buffer): Buffer {
  const { length } = payload
  const head = Buffer.alloc(length < 126 ? 2 : length < 65_536 ? 4 : 10)
  head.writeUInt8(0x80 | kind, 0)
  head.writeUInt8(length < 126 ? length : length < 65_536 ? 126 : 127, 1)
  if (head.length === 4) head.writeUInt16BE(length, 2)
  if (head.length === 10) head.writeBigUInt64BE(BigInt(length), 2)
  return Buffer.concat([head, payload])
}
