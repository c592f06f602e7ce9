import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, test } from '@jest/globals'
import { sshAnswers } from './lab-host.ts'

test.each<[string, (socket: Socket) => void, boolean]>([
  ['greets', (socket) => socket.end('SSH-2.0-lab\r\n'), true],
  ['speaks another protocol', (socket) => socket.end('220 mail\r\n'), false],
  ['closes before it greets, as one that is killed does', (socket) => socket.end(), false],
  ['resets the connection', (socket) => socket.resetAndDestroy(), false],
])(
  'sshAnswers with a server that %s',
  async (_, serve, answers) => {
    const server = createServer(serve).listen(0, '127.0.0.1')
    await once(server, 'listening')
    try {
      expect(await sshAnswers('127.0.0.1', (server.address() as AddressInfo).port, 60_000)).toBe(answers)
    } finally {
      server.close()
    }
  },
  10_000,
)
