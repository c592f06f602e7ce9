import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { startWriter } from '../../../lab/writer.ts'
import { createConfigMapClient } from '../../support/config-map-client.ts'
import { lostToApi } from '../../hosts/api-writer.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { moreWrites } from '../../support/recovery.ts'
import { whileWriting } from '../../support/world.ts'
import { addressesIn, everywhere, givenIn, leave, type Net, nets, receive } from './new-addresses.ts'

/** etcd-readdress on kubeadm control planes, where kubeadm's CA signs the new certificates. */
describeOnKubeadm('etcd-readdress with static pods', () => {
  let world: HostsWorld
  let now: Net = nets.first
  const { second, third } = nets
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'
  const readdress = async (net: Net) => {
    const inputs = { cluster: 'demo', addresses: givenIn(world, net), soak: '1s' }
    return (await (await world.start('etcd-readdress', inputs)).result()).outputs
  }

  async function expectIn(net: Net, former: Net): Promise<void> {
    const addresses = addressesIn(world, net)
    const access = { ...everywhere(world), endpoints: addresses.map((address) => `${address}:2379`) }
    const { listed } = await untilSound(access, ['h1', 'h2', 'h3'])
    expect(listed.flatMap(({ peerUrls }) => peerUrls).toSorted()).toEqual(
      addresses.map((address) => `https://${address}:2380`).toSorted(),
    )
    for (const [index, host] of ['h1', 'h2', 'h3'].entries()) {
      const text = await shell(world.lab, host, `cat ${manifest}`)
      expect(text).toContain(`etcd.advertise-client-urls: https://${addresses[index]}:2379\n`)
      expect(text).toContain(`--listen-client-urls=https://127.0.0.1:2379,https://${addresses[index]}:2379\n`)
      for (const address of addressesIn(world, former)) expect(text).not.toContain(`//${address}:`)
    }
  }

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 0 })
  })
  afterAll(() => world?.close())

  test('one member after another, while a client writes through the API servers', async () => {
    await receive(world, second)
    const { endpoints = [], tls } = world.lab.kubernetes ?? {}
    const connect = createConfigMapClient
    const rate = { workers: 2, pauseMs: 50, timeoutMs: 3000 }
    const writer = startWriter({ endpoints, prefix: 'api/', ...rate, connect, ...(tls && { tls }) })
    try {
      await moreWrites(writer)
      expect(await readdress(second)).toMatchObject({ way: 'rolling' })
      await moreWrites(writer)
    } finally {
      await writer.stop()
    }
    expect(await lostToApi(world.lab, writer)).toEqual([])
    await expectIn(second, now)
    await leave(world, now, second)
    now = second
  })

  test('all members together, when the former network is gone', async () => {
    await receive(world, third)
    const { lost } = await whileWriting(everywhere(world), async (writer) => {
      await moreWrites(writer)
      await leave(world, now, third)
      expect(await readdress(third)).toMatchObject({ way: 'together' })
      await moreWrites(writer)
    })
    expect(lost).toEqual([])
    await expectIn(third, now)
  })
})
