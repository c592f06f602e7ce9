import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openConnection } from './connection.ts'
import { Unreachable } from './errors.ts'

const sockets = new Set<Socket>()
const silent = createServer((socket) => void sockets.add(socket))
let silentAddress: string
let closedAddress: string
let fallback: { address: string; namespace: string }

/** Reserves a port that refuses connections: the local end of a connection is bound, but does not listen. */
async function reserveClosedAddress(): Promise<string> {
  const socket = connect({ port: silentPort(), host: '127.0.0.1', localAddress: '127.0.0.1' })
  sockets.add(socket)
  await once(socket, 'connect')
  return `127.0.0.1:${socket.localPort}`
}

const silentPort = (): number => (silent.address() as AddressInfo).port

beforeAll(async () => {
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  silentAddress = `127.0.0.1:${silentPort()}`
  closedAddress = await reserveClosedAddress()
  fallback = { address: await reserveClosedAddress(), namespace: 'default' }
})
afterAll(() => {
  sockets.forEach((socket) => socket.destroy())
  silent.close()
})

test('the error for a closed port says what to do', async () => {
  const opening = openConnection({ environment: { TEMPORAL_ADDRESS: closedAddress } })
  await expect(opening).rejects.toThrow(Unreachable)
  await expect(opening).rejects.toThrow(
    new RegExp(`^Temporal is not responding at ${closedAddress} .*ECONNREFUSED.*\`quorate up\``),
  )
})

test('a silent server does not block the client', async () => {
  const opening = openConnection({ environment: { TEMPORAL_ADDRESS: silentAddress } })
  await expect(opening).rejects.toThrow(`Temporal is not responding at ${silentAddress}`)
}, 15_000)

test('the environment takes precedence over the fallback', async () => {
  const opening = openConnection({ environment: { TEMPORAL_ADDRESS: closedAddress }, fallback })
  await expect(opening).rejects.toThrow(`is not responding at ${closedAddress}`)
  for (const environment of [{}, { TEMPORAL_ADDRESS: '' }])
    await expect(openConnection({ environment, fallback })).rejects.toThrow(
      `is not responding at ${fallback.address}`,
    )
})

test('unreadable settings are reported', async () => {
  const opening = openConnection({
    environment: { TEMPORAL_CONFIG_FILE: '/nowhere/at/all.toml', TEMPORAL_PROFILE: 'x' },
  })
  await expect(opening).rejects.toThrow(/^Could not read the Temporal configuration: /)
})
