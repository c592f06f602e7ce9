import { afterAll, expect, test } from '@jest/globals'
import { until } from '../../support/until.ts'
import { approve } from '../../hosts/decisions.ts'
import { expectPromoted, promoteSite } from '../../hosts/patroni-site.ts'
import { insertingThroughout, type PatroniWorld, startPatroniWorld } from '../../hosts/patroni.ts'
import { describeOnHosts } from '../../hosts/world.ts'

describeOnHosts('Patroni on the hosts of etcd, with TLS, and not in the inventory', () => {
  let world: PatroniWorld
  afterAll(() => world?.close())

  test('a backup from before a promotion and a switchover brings back neither the role nor the stale server', async () => {
    world = await startPatroniWorld({ spares: 0, servers: ['h1', 'h2'], quick: true, standby: true })
    expect(JSON.stringify(await world.finish('etcd-inspect'))).toContain('patroni-undeclared')
    await world.finish('etcd-backup')
    const row = await promoteSite(world)
    await world.switchOver('h1', 'h2')
    await world.on('h1', 'systemctl stop patroni')
    const writers = await insertingThroughout(world, 'h2', async () => {
      await world.loseEtcd()
      await world.on('h1', 'systemctl start --no-block patroni')
      await until('the primary to be demoted', async () => !(await world.isPrimary('h2')))
      const run = await world.run('etcd-recover', { stable: '500ms' })
      const question = await approve(run)
      expect(question).toContain('3 under "/service/shop/"')
      expect(question).toContain('Patroni (/service/shop)')
      expect((await run.result()).outputs['patroni']).toEqual([
        '/service/shop: standby leader h1, timeline 1 in the restored data; primary h2, timeline 4 now',
      ])
      await world.untilStreams('h1')
    })
    expect(writers).toEqual(['h2'])
    await expectPromoted(world, row)
  }, 900_000)
})
