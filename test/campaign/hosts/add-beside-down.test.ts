import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { planRun } from '../../../client/plan-run.ts'
import { failureOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { whileWriting } from '../../support/world.ts'

/** Only newer etcd versions can add a fifth member while one of four is down. The plan must predict the outcome. */
describeOnHosts('adding a member while another is down', () => {
  describe.each(['3.7', '3.4'] as const)('etcd %s', (version) => {
    let world: HostsWorld
    beforeAll(async () => {
      world = await startHostsWorld({ version, members: 4, spares: 2 })
      await world.lab.stopEtcd('h1')
    })
    afterAll(() => world?.close())

    const rows = [
      ['etcd-add-member', { name: 'etcd-5', to: 'h5' }],
      ['etcd-expand', { hosts: ['h6'], even: true, ask: false }],
    ] as const
    test.each(rows)('%s', async (runbook, asked) => {
      const inputs = { cluster: 'demo', stable: '1s', ...asked }
      const { verdict } = await planRun(world.connection, { runbook, inputs, cluster: 'demo', by: 'test' })
      if (version === '3.4') {
        expect(verdict.kind).not.toBe('ready')
        const { message } = await failureOf(await world.start(runbook, inputs))
        expect(message).toMatch(
          /etcd-1 is not responding.*only 3 of 4 voting members.*etcd 3\.4\.\d+ cannot add a member/is,
        )
        return
      }
      expect(verdict.kind).toBe('ready')
      const { lost } = await whileWriting(world, async () => (await world.start(runbook, inputs)).result())
      expect(lost).toEqual([])
    })

    test('the member that was down joins again', async () => {
      await world.lab.startEtcd('h1')
      const names = ['etcd-1', 'etcd-2', 'etcd-3', 'etcd-4']
      const all = version === '3.4' ? names : [...names, 'etcd-5', 'etcd-6']
      expect((await untilSound(world, all)).listed).toHaveLength(all.length)
    })
  })
})
