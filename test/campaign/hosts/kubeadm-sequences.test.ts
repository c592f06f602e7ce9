import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { startApiWriter } from '../../hosts/api-writer.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { moreWrites } from '../../support/recovery.ts'
import { eventually } from '../../support/until.ts'
import type { NextStep } from '../../../activities/engine/action/advice.ts'

describeOnKubeadm('faults and manual repairs on a control plane', () => {
  let world: HostsWorld
  const all = ['h1', 'h2', 'h3']
  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 0 })
  })
  afterAll(() => world?.close())

  const on = (hosts: readonly string[], script: string) =>
    Promise.all(hosts.map((host) => shell(world.lab, host, script)))
  const run = async (runbook: string) =>
    (await (await world.start(runbook, { cluster: 'demo' })).result()).outputs
  const wipe = 'rm -rf /var/lib/etcd/member'
  const revert = `${wipe}; cp -a /root/image /var/lib/etcd/member`

  // The kubelets start etcd again by themselves.
  test.each([
    ['all data is lost after a backup', all, wipe],
    ['a majority goes back to an old image, without a new backup', ['h2', 'h3'], revert],
    ['all go back to an old image after a backup', all, revert],
  ])('%s', async (_what, hosts, damage) => {
    await on(
      all,
      'rm -rf /root/image; pkill -STOP -x etcd; cp -a --sparse=always /var/lib/etcd/member /root/image; pkill -CONT -x etcd',
    )
    const writer = startApiWriter(world.lab)
    try {
      await moreWrites(writer, 300)
    } finally {
      await writer.stop()
    }
    if (hosts === all) await run('etcd-backup')
    else await world.lab.stopEtcd('h1')
    await on(hosts, 'pkill -STOP -x etcd')
    await on(hosts, `${damage}; pkill -KILL -x etcd`)
    const next = await eventually(async () => {
      const step = (await run('etcd-inspect'))['next'] as NextStep
      expect([step.runbook, step.text]).toEqual(['etcd-recover', step.text])
      return step
    }, 240_000)
    const restore = await world.start(next.runbook, { cluster: 'demo', ...next.inputs, stable: '1s' })
    await approve(restore)
    await restore.result()
    expect((await writer.verify(hostAndPort(world.lab.host('h1').address, apiServerPort))).lost).toEqual([])
    expect((await run('etcd-inspect'))['next']).toMatchObject({ kind: 'none' })
  })
})
