import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { type Inputs, membersNow, whileWriting } from '../../support/world.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld, versionOf } from '../../hosts/world.ts'
import { approve } from '../../hosts/decisions.ts'

/** All upgrades from etcd 3.4 to 3.7 and the downgrades that etcd supports, while a client writes. */
describeOnHosts('a cluster changes its version', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.4', versions: ['3.5', '3.6', '3.7'], spares: 0 })
  })
  afterAll(() => world?.close())

  const soak = '1s'

  test.each<[string, string, string, Inputs]>([
    ['etcd-rolling-upgrade', '3.4', '3.5', { ask: true }],
    ['etcd-rolling-upgrade', '3.5', '3.6', { ask: false }],
    ['etcd-rolling-upgrade', '3.6', '3.7', { ask: false }],
    ['etcd-downgrade', '3.7', '3.6', {}],
    ['etcd-downgrade', '3.6', '3.5', {}],
  ])('%s from %s to %s', async (runbook, from, to, inputs) => {
    const version = versionOf(world.lab, to)
    const before = await membersNow(world)
    const { result, lost, acknowledged, figures } = await whileWriting(world, async () => {
      const run = await world.start(runbook, { cluster: 'demo', version, soak, ...inputs })
      if (inputs['ask'] === true)
        expect(await approve(run)).toMatch(/the last member of demo still running 3\.4.*etcd-downgrade/s)
      return run.result()
    })
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(100)
    expect(figures.longestGapMs).toBeLessThan(5_000)
    expect(result.outputs).toMatchObject({
      from: versionOf(world.lab, from),
      to: version,
      clusterVersion: `${to}.0`,
      agree: true,
      storageVersion: ['3.4', '3.5'].includes(to) ? '' : `${to}.0`,
    })
    const after = await untilSound(world, 3)
    expect(after.members.map(({ memberId }) => memberId)).toEqual(before.map(({ memberId }) => memberId))
    for (const { name } of world.lab.hosts)
      expect((await world.lab.run(name, ['readlink', '/opt/etcd/current'])).stdout.trim()).toMatch(
        new RegExp(`(^|/)${version}$`),
      )
  })
})
