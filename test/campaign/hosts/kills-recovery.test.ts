import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { bareMembers, describeCluster } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import {
  announcedDiscards,
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { whoIsWhere } from '../../support/world.ts'
import { repeatedByKills } from './kills.ts'
import { approve } from '../../hosts/decisions.ts'
import { untilSound } from '../../support/membership.ts'

/** The worker is killed at every step of etcd-bootstrap and of the runbooks that restore a cluster. */
describeOnHosts('kill -9 of the worker at every step of', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.6',
      spares: 1,
      start: false,
      prepare: (lab) => describeCluster({ lab }),
    })
  })
  afterAll(() => world?.close())

  const start = (runbook: string, inputs: object = {}) =>
    world.start(runbook, { cluster: 'demo', stable: '1s', ...inputs })

  test('etcd-bootstrap', async () => {
    expect(await repeatedByKills(world, await start('etcd-bootstrap'))).toEqual([])
    await untilSound(world, 3)
  })

  test.each<[string, object, 'no write' | 'at most the announced entries' | 'the writes after the backup']>([
    ['etcd-recover', { way: 'start' }, 'no write'],
    ['etcd-restore-survivor', {}, 'at most the announced entries'],
    ['etcd-restore-snapshot', {}, 'the writes after the backup'],
  ])('%s %j, which loses %s', async (runbook, inputs, losing) => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    let acknowledged = new Map<string, number>()
    let discards = 0
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      const { hosts } = whoIsWhere(world)
      const [first = '', second = ''] = Object.keys(bareMembers).map((member) => hosts[member] ?? '')
      await world.lab.stopEtcd(first)
      await moreWrites(client)
      await world.lab.stopEtcd(second)
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const run = await start(runbook, inputs)
      discards = announcedDiscards(await approve(run))
      expect(await repeatedByKills(world, run)).toEqual([])
    })
    const lost = await lostRevisions(world, writer)
    if (losing === 'no write') expect(lost).toEqual([])
    else if (losing === 'at most the announced entries') expect(lost.length).toBeLessThanOrEqual(discards)
    else expect(lost).toEqual(revisionsAbove(acknowledged, Number(backup['revision'])))
    await untilSound(world, 3)
  })
})
