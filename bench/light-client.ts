import { type ClientHttp2Session, connect } from 'node:http2'
import { type EtcdTls, putMethod, type PutOutcome } from '../lab/etcd-client.ts'
import { etcdWriterClient, type WriterClient } from '../lab/writer.ts'

/**
 * Creates a client that writes to etcd over plain HTTP/2. The gRPC library would take an extra eighth of a core away
 * from the system under test.
 * Source: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
 */
export function lightClient(endpoint: string, tls: EtcdTls | undefined): WriterClient {
  const reader = etcdWriterClient(endpoint, tls)
  let session: ClientHttp2Session | undefined
  const open = (): ClientHttp2Session => {
    if (session !== undefined && !session.closed && !session.destroyed) return session
    session = connect(`${tls ? 'https' : 'http'}://${endpoint}`, { ...tls, servername: 'localhost' })
    // Safe to ignore, because the request fails too.
    return session.on('error', () => undefined)
  }
  return {
    ...reader,
    put: (key, value, timeoutMs) => put(open(), putMethod.request(key, value), timeoutMs),
    close() {
      session?.destroy()
      reader.close()
    },
  }
}

/** Each message is prefixed with a one-byte compression flag and a four-byte length. */
const PREFIX_BYTES = 5

const headers = {
  ':method': 'POST',
  ':path': putMethod.path,
  'content-type': 'application/grpc',
  te: 'trailers',
}

function put(session: ClientHttp2Session, message: Buffer, timeoutMs: number): Promise<PutOutcome> {
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeUInt32BE(message.length, 1)
  return new Promise((resolve) => {
    const chunks: Buffer[] = []
    let status: unknown
    const timer = setTimeout(() => session.destroy(), timeoutMs)
    session
      .request(headers)
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('trailers', (trailers: Record<string, unknown>) => (status = trailers['grpc-status']))
      // Handled by the `close` event that follows.
      .on('error', () => undefined)
      .on('close', () => {
        clearTimeout(timer)
        const reply = Buffer.concat(chunks).subarray(PREFIX_BYTES)
        if (status === '0') resolve({ kind: 'acknowledged', revision: putMethod.revisionIn(reply) })
        else resolve({ kind: 'unknown', reason: 'etcd did not acknowledge the write' })
      })
      .end(Buffer.concat([prefix, message]))
  })
}
