import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, jest, test } from '@jest/globals'
import { launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { hostNamed } from '../../common/look-up.ts'
import { createHosts } from './hosts.ts'

/** Linux drops connection requests once a listener's queue is full, like a host without power. Source: listen(2). */
const neverAccepts = `
const server = require('net').createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
  require('fs').writeSync(1, String(server.address().port))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120000)
})`

test('a host that stayed silent for a whole timeout gets a short one next', async () => {
  const lab = await launchHosts(['a'])
  const listener = spawn(process.execPath, ['-e', neverAccepts])
  const port = Number(String((await once(listener.stdout, 'data'))[0]))
  const queued = [1, 2, 3].map(() => connect(port, '127.0.0.1').on('error', () => {}))
  await Promise.all(queued.slice(0, 2).map((socket) => once(socket, 'connect')))
  const a = hostNamed(lab.inventory, 'a')
  const inventory = { ...lab.inventory, hosts: { a: { ...a, ssh: { ...a.ssh, port } } } }
  const hosts = createHosts(inventory, { connectTimeoutMs: 1500 })
  const ask = () => hosts.host('a').exec({ reads: true, argv: ['true'] })
  try {
    await expect(ask()).rejects.toThrow(/no response within 1\.\d+ s/)
    const timers = jest.spyOn(globalThis, 'setTimeout')
    await expect(ask()).rejects.toThrow(/no response within 1\.\d+ s/)
    expect(timers.mock.calls.map(([, ms]) => ms)).toContain(500)
  } finally {
    for (const socket of queued) socket.destroy()
    listener.kill('SIGKILL')
    await Promise.all([hosts.close(), lab.stop()])
  }
})
