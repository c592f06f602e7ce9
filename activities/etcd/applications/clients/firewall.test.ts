import { expect, test } from '@jest/globals'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ActionError } from '../../../common/failure.ts'
import { firewallPorts } from './firewall.ts'
import { noAfterSteps } from '../../../../dsl/etcd/layout.ts'

test('a former host whose rules cannot be replaced may still let clients through', async () => {
  const firewall = { path: '/etc/nftables.d/etcd.nft', reload: ['true'], clients: [] }
  const demo = {
    name: 'demo',
    members: {},
    spares: ['h1'],
    after: { ...noAfterSteps, firewall },
    etcd: { h1: { address: '10.0.0.1', clientPort: 2379, peerPort: 2380 } },
  }
  const host = {
    exec: async () => ({ code: 0, stdout: '+-\nformer rules', stderr: '' }),
    job: async () => {
      throw new ActionError('no such luck')
    },
  }
  const context = {
    inventory: { hosts: {}, clusters: { demo } },
    run: { key: 'run' },
    step: 'rules',
    host: () => host,
    signal: new AbortController().signal,
  } as unknown as ActionContext
  const action = firewallPorts.prepare({ cluster: 'demo', planned: true })
  expect(await action.run(context)).toMatchObject({
    hosts: [{ note: 'The host has no member, but its firewall may still allow clients: no such luck' }],
  })
})
