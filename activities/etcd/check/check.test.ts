import { expect, test } from '@jest/globals'
import { noAfterSteps } from '../../../dsl/inventory/inventory.ts'
import type { EtcdEnvironment } from '../client/environment.ts'
import { checkInventory } from './check.ts'

test('a host that was left out and cannot be checked is reported with the reason', async () => {
  const layout = {
    scheme: 'http',
    address: 'h1',
    clientPort: 1,
    peerPort: 2,
    dataDir: '/data',
    binDir: '/bin',
    service: { manager: 'systemd', unit: 'etcd.service' },
    config: { format: 'environment', path: '/etc/etcd.env' },
  }
  const demo = {
    name: 'demo',
    members: {},
    spares: [],
    leftOut: ['h1'],
    after: noAfterSteps,
    etcd: { h1: layout },
  }
  const exec = async () => ({ code: 1, stdout: '', stderr: 'out of memory' })
  const environment = {
    inventory: async () => ({ clusters: { demo } }),
    etcd: { cluster: () => ({ name: 'demo', hosts: [] }) },
    hosts: () => ({ host: (name: string) => ({ name, exec }) }),
  } as unknown as EtcdEnvironment
  const found = await checkInventory(environment, 'demo')
  expect(found.find(({ where }) => where === 'h1')?.seen).toMatch(
    /^the host cannot be checked: .*out of memory/,
  )
})
