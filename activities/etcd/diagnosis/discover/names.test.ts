import { expect, test } from '@jest/globals'
import { z } from 'zod'
import { hostNames } from './names.ts'

test.each([
  [2381, 'h2'],
  [2382, 'h1-b'],
])('a member found on peer port %i through another SSH port of its machine is on %s', (port, expected) => {
  const host = (name: string, sshPort: number) => ({ name, address: '10.0.0.1', ssh: { port: sshPort } })
  const hosts = { h1: host('h1', 22), h2: host('h2', 23) }
  const etcd = { h2: { scheme: 'http', address: '10.0.0.1', peerPort: 2381 } }
  const seats = [
    { host: hosts.h1, member: { name: 'a', peerUrls: ['http://10.0.0.1:2380'] } },
    { host: hosts.h1, member: { name: 'b', peerUrls: [`http://10.0.0.1:${port}`] } },
  ]
  const inventory = { hosts, clusters: { demo: { members: { a: 'h1', b: 'h2' }, etcd } } }
  const given = z.custom<Parameters<typeof hostNames>>().parse([[{ seats }], inventory, []])
  expect([...hostNames(...given).values()]).toEqual(['h1', expected])
})
