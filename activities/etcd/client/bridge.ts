import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { messageOf } from '../../../dsl/util/text.ts'
import { ActionError } from '../../common/failure.ts'

/** A Unix socket that leads to a stream. */
export interface Bridge {
  readonly path: string
  /** True after either end has closed. */
  isClosed(): boolean
  close(): void
}

/**
 * Offers a stream as a Unix socket, because gRPC connects only to addresses. A port on loopback would be open to every
 * user of this machine. The socket is in a private directory, accepts one connection, and is then removed.
 */
export async function openBridge(stream: Duplex): Promise<Bridge> {
  let closed = false
  let near: Duplex | undefined
  let directory: string | undefined
  const server = createServer().unref()
  const withdraw = (): void => {
    server.close()
    if (directory !== undefined) rmSync(directory, { recursive: true, force: true })
  }
  const close = (): void => {
    closed = true
    withdraw()
    // The last bytes may be the alert that says why TLS failed.
    near?.end()
    // A channel of SSH closes only after its output was read.
    stream.unpipe().resume().destroy()
  }
  stream.on('error', close).once('end', close).once('close', close)
  server.once('connection', (socket) => {
    near = socket.unref()
    withdraw()
    socket.on('error', close).once('close', close)
    socket.on('data', (chunk) => closed || stream.write(chunk))
    stream.pipe(socket)
  })
  try {
    directory = mkdtempSync(join(Buffer.byteLength(tmpdir()) > longestParent ? '/tmp' : tmpdir(), 'quorate-'))
    const path = join(directory, 'etcd')
    await once(server.listen(path), 'listening')
    return { path, isClosed: () => closed, close }
  } catch (cause) {
    close()
    throw new ActionError(
      `The worker needs a temporary directory to reach etcd through SSH: ${messageOf(cause)}. ` +
        'Set TMPDIR to a directory that it can write.',
      { cause },
    )
  }
}

/** The path of a Unix socket has at most 108 bytes on Linux (unix(7)), and fewer elsewhere. */
const longestParent = 80
