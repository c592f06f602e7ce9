import { createServer, type Server, type Socket } from 'node:net'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openConnection } from './connection.ts'
import { Unreachable } from './errors.ts'

const sockets = new Set<Socket>()
let silent: Server
let silentAddress: string

beforeAll(async () => {
  silent = createServer((socket) => void sockets.add(socket))
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
  const address = silent.address()
  silentAddress = typeof address === 'object' && address !== null ? `127.0.0.1:${address.port}` : ''
})
afterAll(() => {
  sockets.forEach((socket) => socket.destroy())
  silent.close()
})

test('the error for a closed port says what to do', async () => {
  const opening = openConnection({ environment: { TEMPORAL_ADDRESS: '127.0.0.1:1' } })
  await expect(opening).rejects.toThrow(Unreachable)
  await expect(opening).rejects.toThrow(/^Temporal is not responding at 127\.0\.0\.1:1 .*`quorate up`/)
})

test('a silent server does not block the client', async () => {
  const opening = openConnection({ environment: { TEMPORAL_ADDRESS: silentAddress } })
  await expect(opening).rejects.toThrow(`Temporal is not responding at ${silentAddress}`)
}, 15_000)

test('the environment takes precedence over the fallback', async () => {
  const opening = openConnection({
    environment: { TEMPORAL_ADDRESS: '127.0.0.1:1' },
    fallbackAddress: '127.0.0.1:2',
  })
  await expect(opening).rejects.toThrow('127.0.0.1:1')
  for (const environment of [{}, { TEMPORAL_ADDRESS: '' }])
    await expect(openConnection({ environment, fallbackAddress: '127.0.0.1:2' })).rejects.toThrow(
      'is not responding at 127.0.0.1:2',
    )
})

test('unreadable settings are reported', async () => {
  const opening = openConnection({
    environment: { TEMPORAL_CONFIG_FILE: '/nowhere/at/all.toml', TEMPORAL_PROFILE: 'x' },
  })
  await expect(opening).rejects.toThrow(/^Could not read the Temporal configuration: /)
})
