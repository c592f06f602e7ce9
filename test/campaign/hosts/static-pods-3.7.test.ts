import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { whileWritingToApi } from '../../hosts/api-writer.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { untilLeaderless } from '../../support/recovery.ts'
import type { Inputs } from '../../support/world.ts'

/** The manifests are those of kubeadm 1.37, with feature gates and a named probe port. The kubelet is the lab's. */
describeOnKubeadm('etcd 3.7 as static pods', () => {
  let world: HostsWorld
  const run = (runbook: string, inputs: Inputs) => world.start(runbook, { cluster: 'demo', ...inputs })

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, version: '3.7', versions: ['3.6'], spares: 1 })
  })
  afterAll(() => world?.close())

  test('an inspection finds nothing', async () => {
    const { outputs } = await (await run('etcd-inspect', {})).result()
    expect(outputs).toMatchObject({ problems: [], unknown: [], runbooks: [] })
    expect(await shell(world.lab, 'h1', 'cat /etc/kubernetes/manifests/etcd.yaml')).toMatch(
      /--feature-gates=.*etcd:3\.7\..*port: probe-port/s,
    )
  })

  test.each<[runbook: string, inputs: () => Inputs]>([
    ['etcd-backup', () => ({})],
    ['etcd-backup-drill', () => ({ host: 'h4' })],
    ['etcd-maintenance', () => ({ members: 'all', soak: '1s' })],
    ['etcd-reconfigure', () => ({ settings: ['listen-metrics-urls=http://127.0.0.1:2391'], soak: '1s' })],
    ['etcd-downgrade', () => ({ version: versionOf(world.lab, '3.6'), soak: '1s' })],
    ['etcd-rolling-upgrade', () => ({ version: versionOf(world.lab, '3.7'), ask: false, soak: '1s' })],
    ['etcd-migrate-node', () => ({ member: 'h3', to: 'h4', stable: '1s' })],
    ['etcd-replace-member', () => ({ member: 'h3', to: 'h3', stable: '1s' })],
  ])('%s works', async (runbook, inputs) => {
    const { lost } = await whileWritingToApi(world.lab, async () => (await run(runbook, inputs())).result())
    expect(lost).toEqual([])
    await untilSound(world, 3)
  })

  test('kubernetes-restore rebuilds the control plane from a survivor', async () => {
    expect(await world.lab.etcdctl('h1', 'put', 'witness', 'kept')).toMatchObject({ code: 0 })
    for (const host of ['h2', 'h3']) {
      await world.lab.stopEtcd(host)
      await world.lab.corruptData(host)
      await shell(world.lab, host, 'cd /etc/kubernetes && mv etcd.yaml.stopped manifests/etcd.yaml')
    }
    await untilLeaderless(world)
    const restoring = await run('kubernetes-restore', { way: 'survivor', stable: '1s' })
    await approve(restoring)
    await restoring.result()
    await untilSound(world, 3)
    expect((await world.lab.etcdctl('h2', 'get', 'witness')).stdout).toContain('kept')
  })
})
