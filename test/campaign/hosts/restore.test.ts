import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { fill } from '../../../lab/writer.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { liveEndpoints } from '../../support/world.ts'
import { approve, begun, decide, waitingOf } from '../../hosts/decisions.ts'
import { holdNextStop } from '../../hosts/held-stop.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'

/** etcd-restore-snapshot on real hosts with TLS. All hosts work, but two members are stopped. */

const sh = async (world: HostsWorld, host: string, script: string): Promise<string> =>
  (await world.lab.run(host, ['sh', '-c', script])).stdout.trim()

describeOnHosts('etcd 3.7 is restored from a snapshot', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.7', spares: 1 })
    await fill(await liveEndpoints(world), 500, 'fill/', world.tls)
  })
  afterAll(() => world?.close())

  test('if a disk is full, the run waits, and a rollback restores the old members', async () => {
    await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const before = await clusterNow(world)
    await world.lab.stopEtcd('h1')
    await world.lab.stopEtcd('h2')
    await untilLeaderless(world)
    const whileStopping = await holdNextStop(world, 'h3')
    const run = await world.start('etcd-restore-snapshot', { cluster: 'demo', stable: '1s' })
    await approve(run)
    await whileStopping(async () => {
      await begun(run, 'disable')
      await world.lab.fillDisk('h2')
    })
    const { failure, offers } = await waitingOf(run)
    expect(failure.message).toMatch(/h2|room|space/i)
    expect(offers).toContain('rollback')
    await world.lab.freeDisk('h2')
    await decide(run, 'rollback')
    await expect(run.handle.result()).rejects.toMatchObject({
      cause: { message: expect.stringMatching(/Rolled back/) },
    })
    for (const host of ['h1', 'h2', 'h3']) {
      expect(await sh(world, host, 'ls -d /var/lib/etcd /var/lib/etcd.quorate-* 2>/dev/null')).not.toMatch(
        /quorate-\S*-2/,
      )
    }
    await Promise.all(['h1', 'h2', 'h3'].map((host) => world.lab.startEtcd(host)))
    const after = await untilSound(world, 3)
    expect(after.listed.map(({ id }) => id).toSorted()).toEqual(before.listed.map(({ id }) => id).toSorted())
  })

  test('only the writes after the snapshot are lost', async () => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const revision = Number(backup['revision'])
    let acknowledged = new Map<string, number>()
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      await world.lab.stopEtcd('h1')
      await world.lab.stopEtcd('h2')
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const run = await world.start('etcd-recover', { cluster: 'demo', way: 'snapshot', stable: '1s' })
      expect(await approve(run)).toMatch(/NOTHING NEEDS TO BE LOST/)
      const { outputs } = await run.result()
      expect(outputs).toMatchObject({ way: 'snapshot', margin: 1, problems: [] })
      expect(outputs['clusterId']).not.toBe(outputs['clusterIdBefore'])
    })
    expect(await lostRevisions(world, writer)).toEqual(revisionsAbove(acknowledged, revision))
    await untilSound(world, 3)
  })
})
