import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, connect, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createAuthority } from '../lab/hosts/pki.ts'
import { createBinaryFinder } from '../lab/programs/binaries.ts'
import { startTemporal, type TemporalServer } from '../lab/temporal.ts'
import { acceptsStrangers } from './open-server.ts'

/** The dev server has neither TLS nor an authorizer, so a TLS proxy and a stand-in supply them. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-open-'))
const servers: Server[] = []
let temporal: TemporalServer
beforeAll(async () => {
  const { path: binary } = await createBinaryFinder().temporal()
  temporal = await startTemporal({ binary, logFile: join(directory, 'temporal.log') })
})
afterAll(async () => {
  for (const server of servers) server.close()
  await temporal?.stop()
  rmSync(directory, { recursive: true })
})

async function listen(server: Server): Promise<string> {
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test.each([{}, { TEMPORAL_API_KEY: 'ignored', TEMPORAL_TLS: 'false' }])(
  'a server without authentication is open, given %j',
  async (settings) => {
    expect(await acceptsStrangers({ TEMPORAL_ADDRESS: temporal.address, ...settings })).toBe(true)
  },
)

test.each([
  ['requires', false],
  ['merely accepts', true],
])('a server that %s client certificates is open: %s', async (name, isOpen) => {
  const authority = await createAuthority(join(directory, name), 'test')
  const own = join(directory, name, 'both')
  await authority.issue(own, { commonName: 'both', names: ['localhost'] })
  const [ca, cert, key] = [authority.certificate, `${own}.crt`, `${own}.key`]
  const files = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) }
  const settings = {
    TEMPORAL_TLS_SERVER_CA_CERT_PATH: ca,
    TEMPORAL_TLS_CLIENT_CERT_PATH: cert,
    TEMPORAL_TLS_CLIENT_KEY_PATH: key,
    TEMPORAL_TLS_SERVER_NAME: 'localhost',
  }
  const options = { ...files, ALPNProtocols: ['h2'], requestCert: true, rejectUnauthorized: !isOpen }
  const proxy = createServer(options, (socket) => {
    const behind = connect(Number(temporal.address.split(':')[1]), '127.0.0.1')
    for (const one of [socket, behind]) one.on('error', () => undefined)
    socket.pipe(behind).pipe(socket)
  })
  expect(await acceptsStrangers({ TEMPORAL_ADDRESS: await listen(proxy), ...settings })).toBe(isOpen)
})

test.each([
  [7, false],
  [16, false],
  [12, true],
  [14, true],
])('a server that answers %i without the API key is open: %s', async (status, isOpen) => {
  const standIn = createHttp2Server().on('stream', (stream, { authorization }) => {
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': authorization ? 0 : status }))
    stream.resume().end(Buffer.alloc(authorization ? 5 : 0))
  })
  const settings = { TEMPORAL_ADDRESS: await listen(standIn), TEMPORAL_API_KEY: 'key', TEMPORAL_TLS: 'false' }
  expect(await acceptsStrangers(settings)).toBe(isOpen)
})
