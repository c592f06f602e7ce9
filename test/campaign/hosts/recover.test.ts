import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { fill } from '../../../lab/writer.ts'
import {
  announcedDiscards,
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { liveEndpoints, textOf } from '../../support/world.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'

/**
 * etcd-recover on real hosts with TLS while a client writes. The cluster loses quorum three times, in different ways.
 */
describeOnHosts('etcd-recover of etcd 3.5', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', spares: 2 })
    await fill(await liveEndpoints(world), 300, 'fill/', world.tls)
  })
  afterAll(() => world?.close())

  const recover = (inputs: object = {}) =>
    world.start('etcd-recover', { cluster: 'demo', stable: '1s', ...inputs })
  const addressesNow = async (): Promise<readonly string[]> =>
    (await untilSound(world, 3)).members.map(({ endpoint }) => endpoint.split(':')[0] ?? '').toSorted()
  const addressesOf = (...hosts: readonly string[]): readonly string[] =>
    hosts.map((host) => world.lab.host(host).address).toSorted()

  test('refuses if only this machine is cut off from the members, even with acknowledgeUnreachable', async () => {
    const members = ['h1', 'h2', 'h3']
    for (const host of members) await world.lab.cutOff(host, { from: ['worker'] })
    const run = await recover({ acknowledgeUnreachable: members })
    expect(await failureMessage(run)).toMatch(
      /determine whether demo has lost quorum: etcd-1 on h1 accepts connections from h4, h5, but neither.*responds to this machine/,
    )
    await world.lab.heal()
    await untilSound(world, 3)
  })

  test('starts members that are only stopped, and no write is lost', async () => {
    expect(await failureMessage(await recover())).toMatch(/demo has not lost (its )?quorum/)
    const before = await clusterNow(world)
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      await world.lab.stopEtcd('h1')
      await world.lab.stopEtcd('h3')
      await untilLeaderless(world)
      const run = await recover()
      const question = await approve(run)
      expect(question).toMatch(/start etcd on h1, h3 .*Data loss: none\./s)
      expect(question).toContain('Chosen: start.')
      const { outputs } = await run.result()
      expect(outputs).toMatchObject({ way: 'start', lost: '', margin: 1, problems: [] })
      expect(outputs['clusterId']).toBe(outputs['clusterIdBefore'])
    })
    expect(await lostRevisions(world, writer)).toEqual([])
    const after = await untilSound(world, 3)
    expect(after.listed.map(({ id }) => id).toSorted()).toEqual(before.listed.map(({ id }) => id).toSorted())
  })

  test('uses the data of the last member if two hosts are dead, because it is newer than the backup', async () => {
    let discards = 0
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      await world.lab.kill('h1')
      await moreWrites(client)
      await world.lab.kill('h2')
      await untilLeaderless(world)
      const run = await recover({ acknowledgeUnreachable: ['h1', 'h2'] })
      const question = await approve(run)
      discards = announcedDiscards(question)
      // The database of a running member cannot be read, but the member reports its revision.
      expect(question).toMatch(/Chosen: survivor\. The data on h3/)
      expect(question).toContain('h1, h2')
      const { outputs } = await run.result()
      expect(outputs).toMatchObject({ way: 'survivor', margin: 1, problems: [] })
      expect(outputs['clusterId']).not.toBe(outputs['clusterIdBefore'])
      expect(Number(outputs['revision'])).toBeGreaterThan(Number(backup['revision']))
    })
    expect((await lostRevisions(world, writer)).length).toBeLessThanOrEqual(discards)
    expect(await addressesNow()).toEqual(addressesOf('h3', 'h4', 'h5'))
  })

  test('restores the backup if all data is corrupt, and only the writes after it are lost', async () => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const revision = Number(backup['revision'])
    let mustBeLost: readonly number[] = []
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      for (const host of ['h3', 'h4', 'h5']) await world.lab.stopEtcd(host)
      const acknowledged = new Map(client.acknowledged())
      await world.lab.corruptData('h3', 'db')
      await world.lab.corruptData('h4', 'db')
      await world.lab.corruptData('h5', 'db')
      const run = await recover()
      const question = await approve(run)
      expect(question).toMatch(/Recovery from a survivor is not possible/)
      expect(question).toMatch(/Chosen: snapshot/)
      expect(question).toContain(`revision ${revision}, taken at ${textOf(backup['takenAt'])}`)
      const { outputs } = await run.result()
      expect(outputs).toMatchObject({ way: 'snapshot', margin: 1, problems: [] })
      mustBeLost = revisionsAbove(acknowledged, revision)
    })
    expect(await lostRevisions(world, writer)).toEqual(mustBeLost)
    expect(mustBeLost.length).toBeGreaterThan(0)
    expect(await addressesNow()).toEqual(addressesOf('h3', 'h4', 'h5'))
    for (const host of ['h3', 'h4', 'h5'])
      expect((await world.lab.run(host, ['sh', '-c', 'ls -d /var/lib/etcd.quorate-*'])).stdout).toMatch(
        /quorate-/,
      )
  })
})
