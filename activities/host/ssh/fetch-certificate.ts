import { createECDH, randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { byte, encoded, Packets, type WireField, type WireReader } from './wire.ts'

/** Source: RFC 4253, section 12, and RFC 5656, section 7.1. */
const [offer, exchange, reply] = [20, 30, 31]

export const hostKeyAlgorithms = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
] as const
const certificateTypes = hostKeyAlgorithms.map((type) => `${type}-cert-v01@openssh.com`)

/** Supported key exchange methods, each with a generator for its public value. */
const methods: Readonly<Record<string, () => Buffer>> = {
  'curve25519-sha256': () => randomBytes(32),
  'curve25519-sha256@libssh.org': () => randomBytes(32),
  'ecdh-sha2-nistp256': () => createECDH('prime256v1').generateKeys(),
  'ecdh-sha2-nistp384': () => createECDH('secp384r1').generateKeys(),
}

/**
 * Returns an SSH server's host certificate, or undefined if it has none, and closes the socket. ssh2 cannot request a
 * certificate, so this starts its own key exchange, as ssh-keyscan does. The reply does not need to be authenticated:
 * the CA has signed the certificate, and the host proves at login that it holds the key.
 */
export function fetchCertificate(socket: Duplex, timeoutMs: number): Promise<Buffer | undefined> {
  let timer: NodeJS.Timeout | undefined
  return new Promise<Buffer | undefined>((resolve, reject) => {
    const packets = new Packets()
    let greeting: string | undefined = ''
    const take = (chunk: Buffer): void => {
      if (greeting !== undefined) {
        greeting = `${greeting.slice(-8192)}${chunk.toString('latin1')}`
        const [, rest] = /(?:^|\n)SSH-[^\n]*\n([^]*)/.exec(greeting) ?? []
        if (rest === undefined) return
        greeting = undefined
        return take(Buffer.from(rest, 'latin1'))
      }
      for (const packet of packets.push(chunk)) {
        const [, type] = [packet.byte(), packet.byte()]
        if (type === reply) resolve(packet.string())
        else if (type === offer && !answer(socket, packet)) resolve(undefined)
      }
    }
    socket.on('data', (chunk: Buffer) => {
      try {
        take(chunk)
      } catch (error) {
        reject(error)
      }
    })
    socket.on('error', reject).once('end', () => reject(new Error('the host closed the connection')))
    timer = setTimeout(() => reject(new Error('its SSH server did not respond')), timeoutMs)
    socket.write('SSH-2.0-quorate\r\n')
  }).finally(() => {
    clearTimeout(timer)
    socket.destroy()
  })
}

/**
 * Replies to the server's algorithm offer. Returns false if the server has no certificate.
 * Source: RFC 4253, section 7.1.
 */
function answer(socket: Duplex, offered: WireReader): boolean {
  offered.take(16)
  const [exchanges = '', keys = '', ...others] = Array.from({ length: 10 }, () => offered.text())
  const method = Object.entries(methods).find(([name]) => exchanges.split(',').includes(name))
  const type = certificateTypes.find((each) => keys.split(',').includes(each))
  if (method === undefined || type === undefined) return false
  socket.write(packet(offer, { raw: randomBytes(16) }, method[0], type, ...others, byte(0), 0))
  socket.write(packet(exchange, method[1]()))
  return true
}

function packet(type: number, ...fields: readonly WireField[]): Buffer {
  const payload = encoded(byte(type), ...fields)
  const padding = 16 - ((payload.length + 5) % 8)
  return encoded(encoded(byte(padding), { raw: payload }, { raw: Buffer.alloc(padding) }))
}
