import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterEach, expect, test } from '@jest/globals'
import { s3Transport } from './s3-transport.ts'

let server: Server
afterEach(() => server.close().closeAllConnections())

async function store(listener: RequestListener) {
  server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { method: 'GET', protocol: 'http:', hostname: '127.0.0.1', port, path: '/bucket/a', headers: {} }
}

const { signal } = new AbortController()
const impatient = s3Transport(signal, { asking: 100, moving: 100 })

test('an upload arrives whole, with its length and query', async () => {
  const request = await store((asked, response) => {
    void text(asked).then(({ length }) =>
      response.end(`${asked.url} ${asked.headers['content-length']} ${length}`),
    )
  })
  const headers = { 'content-length': '300000', Expect: '100-continue' }
  const upload = { ...request, method: 'PUT', query: { id: 'a b' }, headers, body: Buffer.alloc(300_000) }
  const { response } = await s3Transport(signal).handle(upload)
  expect(await text(response.body)).toBe('/bucket/a?id=a%20b 300000 300000')
})

test('a silent store fails the request', async () => {
  await expect(impatient.handle(await store(() => {}))).rejects.toThrow('no response for 0.1 s')
})

test('a lost connection has the code that the SDK retries', async () => {
  const request = await store(({ socket }) => socket.destroy())
  await expect(s3Transport(signal).handle(request)).rejects.toMatchObject({ code: 'ECONNRESET' })
})

test.each(['http:', 'https:'])('cancelling ends a request that waits: %s', async (protocol) => {
  const stop = new AbortController()
  const request = await store(() => {})
  server.on('clientError', () => {}).on('connection', () => stop.abort(new Error('cancelled')))
  const patient = s3Transport(stop.signal, { asking: 0, moving: 0 })
  await expect(patient.handle({ ...request, protocol })).rejects.toThrow('cancelled')
})
