import { once, setMaxListeners } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { parseDocument } from 'yaml'
import { allocatePorts } from './ports.ts'

/**
 * Adds clusters with continuous backup to an inventory. Their hosts are loopback addresses that accept connections but
 * never respond. Returns a function that closes the listeners.
 */
export async function addUnresponsiveClusters(
  file: string,
  count: number,
  backup: object,
): Promise<() => void> {
  const lease = await allocatePorts(3)
  const [port = 0, clientPort = 0, peerPort = 0] = lease.ports
  const stop = new AbortController()
  setMaxListeners(0, stop.signal)
  const inventory = parseDocument(readFileSync(file, 'utf8'))
  for (let number = 0; number < count; number++) {
    const [name, host] = [`silent-${number}`, `127.1.${number >> 7}.${(number % 128) + 1}`]
    for (const one of [port, clientPort]) {
      const server = createServer((socket) => socket.unref().resume().on('error', Boolean))
      await once(server.listen({ host, port: one, signal: stop.signal }), 'listening')
    }
    inventory.setIn(['hosts', name], { address: host, ssh: { port }, etcd: { clientPort, peerPort } })
    inventory.setIn(['clusters', name], { members: { one: name }, backup: { ...backup, continuous: true } })
  }
  writeFileSync(file, inventory.toString())
  return () => {
    stop.abort()
    lease.release()
  }
}
