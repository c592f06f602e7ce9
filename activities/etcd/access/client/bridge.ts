import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'

/** A Unix socket that forwards to a stream. */
export interface Bridge {
  readonly path: string
  /** True after either end has closed. */
  isClosed(): boolean
  /** When the stream last delivered data, or 0. */
  heardAtMs(): number
  close(): void
}

/**
 * Exposes a stream as a Unix socket, because gRPC can only connect to addresses. A loopback port would be open to
 * every user on this machine. The socket is in a private directory, accepts one connection and is then removed.
 */
export async function openBridge(stream: Duplex): Promise<Bridge> {
  let closed = false
  let heardAtMs = 0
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
    // The last bytes may be the TLS alert that explains the failure.
    near?.end()
    // An SSH channel closes only after its output has been read.
    stream.unpipe().resume().destroy()
  }
  stream.on('error', close).once('end', close).once('close', close)
  server.once('connection', (socket) => {
    near = socket.unref()
    withdraw()
    socket.on('error', close).once('close', close)
    socket.on('data', (chunk) => closed || stream.write(chunk))
    stream.pipe(socket)
    stream.on('data', () => (heardAtMs = Date.now()))
  })
  try {
    directory = mkdtempSync(join(Buffer.byteLength(tmpdir()) > longestParent ? '/tmp' : tmpdir(), 'quorate-'))
    const path = join(directory, 'etcd')
    await once(server.listen(path), 'listening')
    return { path, isClosed: () => closed, heardAtMs: () => heardAtMs, close }
  } catch (cause) {
    close()
    throw new ActionError(
      `The worker needs a temporary directory to reach etcd through SSH: ${messageOf(cause)}. ` +
        'Set TMPDIR to a writable directory.',
      { cause },
    )
  }
}

/** A Unix socket path is limited to 108 bytes on Linux (unix(7)), and fewer on other systems. */
const longestParent = 80
