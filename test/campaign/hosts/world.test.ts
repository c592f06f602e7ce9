import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import { actingOn } from '../../hosts/acting.ts'
import { liveEndpoints, manyWrites, whileWriting } from '../../support/world.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'

/** Tests the environment that `startHostsWorld` creates for other tests. */
describeOnHosts('a world on real hosts', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ extras: ['docker', 'supervise', 'script', 'haproxy'], uploads: ['3.7'] })
  })
  afterAll(() => world?.close())

  test('its inventory has no difference from the hosts', async () => {
    const { environment } = actingOn(world.lab.inventory)
    try {
      expect((await compareWithInventory(environment, 'demo')).differences).toEqual([])
    } finally {
      await environment.close()
    }
  })

  test('its cluster is sound, and a check changes nothing', async () => {
    const before = await hostsFootprint(world)
    await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
    expect(await hostsFootprint(world)).toEqual(before)
  })

  test('no acknowledged write is lost while a host dies and comes back', async () => {
    const { acknowledged, lost, figures } = await whileWriting(
      world,
      async () => {
        await world.lab.kill('h1')
        expect((await liveEndpoints(world)).length).toBe(2)
        await world.lab.boot('h1')
        await untilSound(world, 3)
      },
      manyWrites,
    )
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(50)
    expect(figures.longestGapMs).toBeLessThan(20_000)
    expect((await clusterNow(world)).learners).toEqual([])
  })
})
