import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { createHosts, type Hosts } from '../ssh/hosts.ts'
import type { Port } from './ports.ts'
import { lookUpSrv } from './srv-records.ts'

let lab: HostsFixture
let hosts: Hosts
const servers: Server[] = []

beforeAll(async () => {
  lab = await launchHosts(['a'])
  hosts = createHosts(lab.inventory)
})
afterAll(async () => {
  await hosts.close()
  await lab.stop()
  for (const server of servers) server.close()
})

const words = (...values: readonly number[]) => Buffer.from(Uint16Array.from(values).buffer).swap16()

/** Returns a record for the name in the question, with port 2380. Source: RFC 2782. */
function record(label: string): Buffer {
  const target = Buffer.from(`${String.fromCharCode(label.length)}${label}\x04test\0`)
  return Buffer.concat([words(0xc00c, 33, 1, 0, 0, 6 + target.length, 0, 0, 2380), target])
}

/** Starts a name server on loopback that sends its response in two parts. Without `code`, it never responds. */
async function nameServer(code?: number, labels: readonly string[] = []): Promise<Port> {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => {})
    socket.once('data', (query: Buffer) => {
      if (code === undefined) return
      const header = words(query.readUInt16BE(2), 0x8180 + code, 1, labels.length, 0, 0)
      const question = query.subarray(14, query.indexOf(0, 14) + 5)
      const answer = Buffer.concat([header, question, ...labels.map(record)])
      socket.write(words(answer.length))
      setTimeout(() => socket.end(answer), 20)
    })
  })
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const bound = server.address()
  return { address: '127.0.0.1', port: typeof bound === 'object' && bound !== null ? bound.port : 0 }
}

async function closedPort(): Promise<Port> {
  const port = await nameServer()
  servers.pop()?.close()
  return port
}

const lookUp = (...asked: readonly Port[]) => lookUpSrv(hosts.host('a'), asked, '_etcd-server._tcp.lab.test')

test('records come in lower case, also more than fit into 512 bytes', async () => {
  const labels = Array.from({ length: 40 }, (_, index) => `Member-${index}`)
  const records = labels.map((label) => ({ target: `${label.toLowerCase()}.test`, port: 2380 }))
  expect(await lookUp(await nameServer(0, labels))).toEqual({ kind: 'records', records })
})

test.each([
  ['does not exist', 3],
  ['has only other records', 0],
])('a name that %s has none', async (_what, code) => {
  expect(await lookUp(await nameServer(code))).toEqual({ kind: 'none' })
})

test.each([
  ['SERVFAIL', 2],
  ['REFUSED', 5],
])('%s does not mean that there are no records', async (word, code) => {
  expect(await lookUp(await nameServer(code))).toEqual({ kind: 'failed', why: expect.stringContaining(word) })
})

test('the next server is asked if one is closed or silent', async () => {
  const asked = [await nameServer(), await nameServer(0, ['a'])]
  const records = [{ target: 'a.test', port: 2380 }]
  expect(await lookUp(await closedPort(), ...asked)).toEqual({ kind: 'records', records })
})

test('the records are unknown if no server answers', async () => {
  const why = expect.stringMatching(/^no name server responded over TCP \(127\.0\.0\.1: .+\)$/)
  expect(await lookUp(await closedPort())).toEqual({ kind: 'failed', why })
})
