import { expect, test } from '@jest/globals'
import type { EtcdHost } from './etcd-host.ts'
import { testRunningMember } from './peer-port.ts'

/** A mock host with one answer per expected probe. A real member cannot be stopped reliably between two probes. */
function hostAnswering(name: string, states: string[]) {
  const exec = ({ argv }: { argv: string[] }) => {
    expect(argv.slice(-2)).toEqual(['h1.test', '2380'])
    expect(states).not.toEqual([])
    return Promise.resolve({ code: 0, stdout: `${states.shift()}\n` })
  }
  return {
    name,
    layout: { address: `${name}.test`, peerPort: 2380 },
    remote: { exec },
  } as unknown as EtcdHost
}

test.each([
  ['is reachable', ['open'], ['open'], []],
  ['is behind a firewall', ['open', 'open'], ['closed'], [{ peer: 'h2', state: 'closed' }]],
  ['is not listening', ['closed'], [], undefined],
  ['stops during the test', ['open', 'closed'], ['closed'], undefined],
])('tests the peer port of a member that %s', async (_, own, fromPeer, blocked) => {
  expect(await testRunningMember(hostAnswering('h1', own), [hostAnswering('h2', fromPeer)])).toEqual(blocked)
  expect([...own, ...fromPeer]).toEqual([])
})
