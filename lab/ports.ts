import { mkdirSync } from 'node:fs'
import { createServer, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { once } from 'node:events'
import { type HeldLock, tryLock } from './lock.ts'

/** Ports that are reserved for this process until it calls `release` or exits. */
export interface PortLease {
  /** TCP ports that were free on 127.0.0.1. */
  readonly ports: readonly number[]
  /** Releases the ports. Call it after their servers have stopped. Idempotent. */
  readonly release: () => void
}

export interface PortOptions {
  /** The first and the last port. */
  readonly range?: readonly [number, number]
  /** Ports to try first. */
  readonly preferred?: readonly number[] | undefined
  /** The lock directory. All of a user's processes must use the same one. */
  readonly directory?: string
}

/**
 * Reserves free TCP ports on 127.0.0.1. A per-port lock stops other callers of this function from taking a port before
 * a server listens on it. The lock expires when its process exits. Throws if the range has too few free ports.
 */
export async function allocatePorts(count: number, options: PortOptions = {}): Promise<PortLease> {
  const [first, last] = options.range ?? BELOW_THE_EPHEMERAL_PORTS
  const directory = options.directory ?? join(tmpdir(), `quorate-ports-${process.getuid?.() ?? ''}`)
  mkdirSync(directory, { recursive: true })
  const leased = new Map<number, HeldLock>()
  const release = () => {
    for (const lock of leased.values()) lock.release()
    leased.clear()
  }
  try {
    const size = last - first + 1
    // Start at a random port, so that processes started at the same time do not try the same ports.
    const start = Math.floor(Math.random() * size)
    const { preferred = [] } = options
    for (let tried = -preferred.length; tried < size && leased.size < count; tried++) {
      const port = tried < 0 ? (preferred.at(tried) ?? first) : first + ((start + tried) % size)
      if (leased.has(port)) continue
      const lock = await leasePort(port, directory)
      if (lock !== undefined) leased.set(port, lock)
    }
    if (leased.size < count)
      throw new Error(
        `Not enough free TCP ports on ${LOOPBACK} between ${first} and ${last}: ${count} needed, ${leased.size} found; ` +
          'stop the programs that are using these ports, or choose another range.',
      )
  } catch (error) {
    release()
    throw error
  }
  return { ports: [...leased.keys()], release }
}

/** True if a server is listening on this port on 127.0.0.1. */
export async function isListening(port: number): Promise<boolean> {
  const socket = connect({ port, host: LOOPBACK })
  const connected = await once(socket, 'connect').catch(() => undefined)
  socket.destroy()
  return connected !== undefined
}

/** Ephemeral ports start at 32768 on Linux and at 49152 on macOS. */
const BELOW_THE_EPHEMERAL_PORTS = [20_000, 29_999] as const

export const LOOPBACK = '127.0.0.1'

async function leasePort(port: number, directory: string): Promise<HeldLock | undefined> {
  const lock = tryLock(join(directory, String(port)))
  if (lock.kind === 'held') return undefined
  if (await isFree(port)) return lock
  lock.release()
  return undefined
}

/**
 * Checks that a port is free by both connecting and binding, because macOS allows binding 127.0.0.1 while another
 * server listens on all addresses.
 */
async function isFree(port: number): Promise<boolean> {
  return !(await isListening(port)) && (await canListen(port))
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ port, host: LOOPBACK, exclusive: true }, () => server.close(() => resolve(true)))
  })
}
