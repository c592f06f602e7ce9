import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { actingOn } from '../../hosts/acting.ts'
import { whileWritingToApi } from '../../hosts/api-writer.ts'
import { failureMessage } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { type Inputs, whoIsWhere } from '../../support/world.ts'

/** Runbooks that change the membership of kubeadm's control planes, while a client writes to the API servers. */
describeOnKubeadm('etcd as static pods gets other members', () => {
  let world: HostsWorld
  const members = ['h1', 'h2', 'h3']
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  const run = (runbook: string, inputs: Inputs) => world.start(runbook, { cluster: 'demo', ...inputs })

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 2 })
  })
  afterAll(() => world?.close())

  test('etcd-finish-join clears the way after a `kubeadm join` that broke off', async () => {
    const url = `https://${world.lab.host('h4').address}:2380`
    expect(
      await world.lab.etcdctl('h1', 'member', 'add', 'h4', `--peer-urls=${url}`, '--learner'),
    ).toMatchObject({ code: 0 })
    const { outputs } = await (await run('etcd-finish-join', {})).result()
    expect(outputs).toMatchObject({ removed: [expect.any(String)], voters: 3, problems: [] })
  })

  test.each<[runbook: string, inputs: Inputs, more: Readonly<Record<string, string>>]>([
    ['etcd-add-member', { name: 'h4', to: 'h4' }, { h4: 'h4' }],
    ['etcd-migrate-node', { member: 'h4', to: 'h5' }, { h4: 'h5' }],
    ['etcd-migrate-cluster', { members: ['h4'], hosts: ['h4'], ask: false }, { h4: 'h4' }],
    ['etcd-replace-member', { member: 'h4', to: 'h5' }, { h5: 'h5' }],
    ['etcd-replace-members', { members: ['h5'], hosts: ['h4'], ask: false }, { h4: 'h4' }],
    ['etcd-expand', { hosts: ['h5'], ask: false }, { h4: 'h4', h5: 'h5' }],
    ['etcd-remove-member', { member: 'h5' }, { h4: 'h4' }],
    ['etcd-shrink', { members: ['h4'], ask: false }, {}],
  ])('%s %j works', async (runbook, inputs, more) => {
    const { lost } = await whileWritingToApi(world.lab, async () =>
      (await run(runbook, { stable: '1s', ...inputs })).result(),
    )
    expect(lost).toEqual([])
    const hosts = { h1: 'h1', h2: 'h2', h3: 'h3', ...more }
    await untilSound(world, Object.keys(hosts))
    expect(whoIsWhere(world).hosts).toEqual(hosts)
  })

  test('a fenced host is noticed when somebody puts a manifest there', async () => {
    const { act, environment } = actingOn(world.lab.inventory)
    const fence = async () => (await act('service.status', { host: 'h4' })) as { readonly fence: string }
    try {
      expect(await fence()).toMatchObject({ fence: 'up', state: 'stopped' })
      await sh('h4', `cp /etc/kubernetes/quorate/etcd.yaml ${manifest}`)
      expect(await sh('h4', 'systemctl restart kubelet; sleep 5; pidof etcd || echo none')).toBe('none')
      await sh('h4', `mv ${manifest}/etcd.yaml ${manifest}.again`)
      await until('it to be noticed', async () => (await fence()).fence === 'down')
      await act('service.stop', { host: 'h4' })
      expect(await fence()).toMatchObject({ fence: 'up', state: 'stopped' })
    } finally {
      await environment.close()
    }
  })

  test('etcd-bootstrap names kubeadm, and etcd-enable-tls has nothing to do', async () => {
    const footprint = () => Promise.all(members.map((host) => sh(host, `pidof etcd; cat ${manifest}`)))
    const before = await footprint()
    expect(await failureMessage(await run('etcd-bootstrap', {}))).toMatch(
      /must be created with kubeadm\. Run `kubeadm init`/,
    )
    await (await run('etcd-enable-tls', { backup: false })).result()
    expect(await footprint()).toEqual(before)
  })
})
