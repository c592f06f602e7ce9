import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { moreWrites } from '../../support/recovery.ts'
import { type Inputs, inventoryText, membersNow, whileWriting } from '../../support/world.ts'
import {
  addressesIn,
  certificatesFor,
  everywhere,
  givenIn,
  leave,
  type Net,
  nets,
  receive,
} from './new-addresses.ts'

/** etcd-readdress on real hosts while a client writes. Each test moves the cluster to another network. */
describeOnHosts('etcd-readdress', () => {
  let world: HostsWorld
  const names = ['etcd-1', 'etcd-2', 'etcd-3']
  const { first, second, third } = nets
  const start = (net: Net, inputs: Inputs = {}) =>
    world.start('etcd-readdress', { cluster: 'demo', addresses: givenIn(world, net), soak: '1s', ...inputs })
  const ids = async () => (await membersNow(everywhere(world))).map(({ memberId }) => memberId).toSorted()

  /** Checks that the members and their configuration use only the addresses of this network. */
  async function expectIn(net: Net): Promise<void> {
    const addresses = addressesIn(world, net)
    const access = { ...everywhere(world), endpoints: addresses.map((address) => `${address}:2379`) }
    const { listed } = await untilSound(access, names)
    expect(listed.flatMap(({ peerUrls }) => peerUrls).toSorted()).toEqual(
      addresses.map((address) => `https://${address}:2380`).toSorted(),
    )
    const others = Object.values(nets).filter((other) => other !== net)
    const former = others.flatMap((other) => addressesIn(world, other))
    for (const [index, host] of ['h1', 'h2', 'h3'].entries()) {
      const settings = await world.lab.readFile(host, '/etc/etcd/etcd.env')
      expect(settings).toContain(addresses[index])
      for (const address of former) expect(settings.split(/[^\d.]/)).not.toContain(address)
    }
  }

  function setModes(mode: number): void {
    for (const file of [world.lab.inventory, join(world.lab.directory, 'ssh', 'known_hosts')])
      chmodSync(file, mode)
  }

  beforeAll(async () => {
    world = await startHostsWorld({ spares: 0 })
  })
  afterAll(() => world?.close())

  test('hosts without the new addresses, and certificates without them, are refused before anything changes', async () => {
    const before = await hostsFootprint(world)
    expect(await failureMessage(await start(second))).toMatch(/h1/)
    await receive(world, second)
    expect(await failureMessage(await start(second))).toMatch(/must be valid for .*openssl req/s)
    expect(await hostsFootprint(world)).toEqual(before)
  })

  test('while both networks work, one member after another gets its new address, also with read-only files', async () => {
    const [before, text] = [await ids(), inventoryText(world)]
    setModes(0o444)
    const certificates = await certificatesFor(world, first, second)
    const { result, lost, figures } = await whileWriting(everywhere(world), async () =>
      (await start(second, { certificates })).result(),
    )
    expect(result.outputs).toMatchObject({ way: 'rolling' })
    expect(lost).toEqual([])
    expect(figures.longestGapMs).toBeLessThan(10_000)
    await leave(world, first, second)
    await expectIn(second)
    expect([await ids(), inventoryText(world)]).toEqual([before, text])
    const inspected = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
    expect(inspected.outputs).toMatchObject({ problems: [], unknown: [] })
  })

  test('when the former network is gone, the members come back with all their data', async () => {
    const before = await ids()
    setModes(0o644)
    const certificates = await certificatesFor(world, second, third)
    await receive(world, third)
    const { result, lost } = await whileWriting(everywhere(world), async (writer) => {
      await moreWrites(writer)
      await leave(world, second, third)
      const ended = await (await start(third, { certificates })).result()
      await moreWrites(writer)
      return ended
    })
    expect(result.outputs).toMatchObject({ way: 'together' })
    expect(lost).toEqual([])
    await expectIn(third)
    for (const address of addressesIn(world, third)) expect(inventoryText(world)).toContain(address)
    expect(await ids()).toEqual(before)
    for (const host of ['h1', 'h2', 'h3'])
      expect((await world.lab.run(host, ['sh', '-c', 'nft list tables; ip route'])).stdout).not.toMatch(
        /quorate|proto 187/,
      )
  })
})
