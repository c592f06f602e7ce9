import { Readable } from 'node:stream'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { createHosts, type Hosts } from './hosts.ts'
import type { RemoteHost } from './remote-host.ts'
import { pipeTo, readBytes, streamOutput } from './streams.ts'

let lab: HostsFixture
let hosts: Hosts
const { signal } = new AbortController()
const endless = ['yes', 'something to read']

beforeAll(async () => {
  lab = await launchHosts(['a', 'b'])
})
afterEach(() => hosts.close())
afterAll(() => lab.stop())

test('a connection that breaks while bytes are read is a failure of the host', async () => {
  hosts = createHosts(lab.inventory)
  const dropOnce = (): boolean => {
    void lab.processes['a']?.dropConnections()
    return true
  }
  await expect(readBytes(hosts.host('a'), endless, dropOnce, signal)).rejects.toMatchObject({
    name: 'UnknownOutcomeError',
    message: expect.stringMatching(/^The connection dropped while yes on a \(/),
  })
})

test('a connection that breaks in a pipe is a failure of the receiving host', async () => {
  hosts = createHosts(lab.inventory)
  const [from, to] = [hosts.host('a'), hosts.host('b')]
  const piping = pipeBetween(from, to, ['sh', '-c', 'touch piping; cat >/dev/null'])
  const begun = to.exec({ argv: ['sh', '-c', 'until [ -e piping ]; do sleep 0.1; done'] })
  void begun.then(() => lab.processes['b']?.dropConnections())
  await expect(piping).rejects.toMatchObject({
    name: 'UnknownOutcomeError',
    message: expect.stringMatching(/^The connection dropped while sh on b \(/),
  })
})

test('pipes to a host that cannot be reached leave the sending host free', async () => {
  hosts = createHosts(withoutLogin(lab.inventory, 'b'))
  const [from, to] = [hosts.host('a'), hosts.host('b')]
  for (let tries = 0; tries < 8; tries++)
    await expect(pipeBetween(from, to, ['cat'])).rejects.toThrow(/login failed/)
  expect(await from.exec({ argv: ['echo', 'free'] })).toMatchObject({ stdout: 'free\n' })
})

test('output that breaks off is no output that has ended', async () => {
  hosts = createHosts(lab.inventory)
  const reading = async () => {
    let dropping: Promise<unknown> | undefined
    for await (const _ of streamOutput(hosts.host('a'), endless, 'it', signal))
      dropping ??= lab.processes['a']?.dropConnections()
  }
  await expect(reading()).rejects.toMatchObject({ name: 'UnknownOutcomeError' })
})

async function pipeBetween(from: RemoteHost, to: RemoteHost, write: readonly string[]) {
  const read = Readable.from(streamOutput(from, endless, 'it', signal)).on('error', () => {})
  return pipeTo(to, 'it', write, () => read, signal).finally(() => read.destroy())
}

function withoutLogin(inventory: Inventory, name: string): Inventory {
  const host = inventory.hosts[name]
  if (host === undefined) throw new Error(`the lab has no host ${name}`)
  const changed = { ...host, ssh: { ...host.ssh, user: 'nobody-here' } }
  return { ...inventory, hosts: { ...inventory.hosts, [name]: changed } }
}
