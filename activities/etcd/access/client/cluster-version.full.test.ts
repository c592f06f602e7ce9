import { createServer, type Server, type Socket } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { allocatePorts } from '../../../../lab/ports.ts'
import { startEtcd } from '../../../../test/support/etcd-processes.ts'
import type { CallOptions } from './channel.ts'
import { createPages } from './pages.ts'
import { createEtcdPool } from './pool.ts'
import { createDialer } from './way.ts'

async function textAt(page: string, options: CallOptions): Promise<string> {
  const pages = createPages(page, createDialer(page), undefined)
  return pages.get(page, options).finally(() => pages.close())
}

/** Accepts connections like a frozen host. The response depends on the path. */
let server: Server
let url: string
const open = new Set<Socket>()

beforeAll(async () => {
  server = createServer((socket) => {
    open.add(socket.on('error', () => {}))
    socket.once('data', (asked) => {
      if (asked.includes('/half')) socket.write('HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf of')
      if (asked.includes('/whole'))
        socket.end('HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 5\r\n\r\nwhole')
    })
  })
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  const address = server.address()
  url = typeof address === 'object' ? `http://127.0.0.1:${address?.port}` : ''
})
afterAll(() => {
  for (const socket of open) socket.destroy()
  server.close()
})

test('the version is found if a member serves HTTP on another address', async () => {
  const lease = await allocatePorts(1)
  const flags = [`--listen-client-http-urls=http://127.0.0.1:${lease.ports[0]}`]
  const etcd = await startEtcd({ size: 1, flags })
  const pool = createEtcdPool()
  try {
    expect(await pool.cluster(etcd.inventory).endpoint('a').clusterVersion()).toBe('3.6.0')
  } finally {
    pool.close()
    await etcd.end()
    lease.release()
  }
})

test('the response is returned', async () => {
  await expect(textAt(`${url}/whole`, {})).resolves.toBe('whole')
})

test.each([
  ['/nothing', /no response within 300 ms/],
  ['/half', /aborted|no response within 300 ms/],
])('a member that says %s does not hold up who asks, whatever garbage is collected', async (path, why) => {
  setFlagsFromString('--expose-gc')
  const collect: unknown = runInNewContext('gc')
  if (typeof collect !== 'function') throw new Error('this Node cannot be told to collect garbage')
  const collecting = setInterval(() => collect(), 20)
  try {
    const { signal } = new AbortController()
    await expect(textAt(url + path, { timeoutMs: 300, signal })).rejects.toThrow(why)
  } finally {
    clearInterval(collecting)
  }
})

test('a request can be cancelled', async () => {
  const asking = new AbortController()
  const told = textAt(`${url}/nothing`, { signal: asking.signal })
  asking.abort()
  await expect(told).rejects.toThrow(/abort/i)
})
