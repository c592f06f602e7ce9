import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { labNames, labNetwork } from '../../../lab/hosts/names.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { editInventory } from '../../hosts/bare.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  hostsFootprint,
  type HostsWorld,
  shell,
  startHostsWorld,
} from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { moreWrites } from '../../support/recovery.ts'
import { type Inputs, inventoryText, whileWriting } from '../../support/world.ts'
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

/** etcd-readdress on the kinds of cluster that readdress.test.ts does not cover. */
describeOnHosts('etcd-readdress', () => {
  const start = (world: HostsWorld, net: Net, inputs: Inputs = {}) =>
    world.start('etcd-readdress', { cluster: 'demo', addresses: givenIn(world, net), soak: '1s', ...inputs })

  describe('of a cluster with firewall rules, from IPv4 to IPv6', () => {
    let world: HostsWorld
    const rules = '/etc/nftables.d/etcd.nft'
    const old = nets.first
    const second: Net = { before: 2, length: 80, ipv6: true }
    const third: Net = { before: 3, length: 80, ipv6: true }
    const fourth: Net = { before: 4, length: 80, ipv6: true }
    const everyAddress = () => everywhere(world, [old, second, third, fourth])

    beforeAll(async () => {
      world = await startHostsWorld({ spares: 0 })
      const { number } = world.lab
      const { gateway, length, network } = labNetwork({ number, ipv6: true })
      const ip = (...words: string[]) => runCommand('ip', words, { timeoutMs: 10_000 })
      // As for the lab's own network, this route keeps packets from leaving this machine if the bridge is gone.
      await ip('route', 'replace', 'unreachable', network, 'metric', '4000000')
      await ip('address', 'add', `${gateway}/${length}`, 'dev', labNames(number).bridge, 'nodad')
      const clients = [labNetwork({ number, ipv6: false }).gateway, gateway]
      editInventory(world, ({ clusters }) => {
        const firewall = { path: rules, reload: ['nft', '-f', rules], clients }
        clusters['demo'] = { ...clusters['demo'], after: { firewall } }
      })
      await (await world.start('etcd-after-change', { cluster: 'demo' })).result()
    })
    afterAll(() => world?.close())

    /** Checks that the members, their configuration, the inventory and the firewalls use only this network. */
    async function expectIn(net: Net, former: Net): Promise<void> {
      const addresses = addressesIn(world, net)
      const { listed } = await untilSound(everywhere(world, [net]), 3)
      expect(listed.flatMap(({ peerUrls }) => peerUrls).toSorted()).toEqual(
        addresses.map((address) => `https://[${address}]:2380`),
      )
      for (const [index, host] of ['h1', 'h2', 'h3'].entries()) {
        const settings = await world.lab.readFile(host, '/etc/etcd/etcd.env')
        expect(settings).toContain(`ETCD_LISTEN_PEER_URLS="https://[${addresses[index]}]:2380"\n`)
        expect(inventoryText(world)).toContain(addresses[index])
        const firewall = await world.lab.readFile(host, rules)
        for (const address of addresses) expect(firewall).toContain(address)
        for (const address of addressesIn(world, former)) expect(firewall + settings).not.toContain(address)
      }
    }

    test('from IPv4 to IPv6, only one member after another', async () => {
      await receive(world, second)
      const certificates = await certificatesFor(world, old, second)
      const before = await hostsFootprint(world)
      const together = await start(world, second, { certificates, way: 'together' })
      expect(await failureMessage(together)).toMatch(/one is IPv4 and the other IPv6/)
      expect(await hostsFootprint(world)).toEqual(before)
      const { result, lost } = await whileWriting(everyAddress(), async () => {
        const long = addressesIn(world, second).map(
          (address, index) => `h${index + 1}=[${address.toUpperCase().replace('::', ':0:00:0')}]`,
        )
        return (await start(world, second, { certificates, addresses: long })).result()
      })
      const endpointsBefore = addressesIn(world, old).map((address) => `https://${address}:2379`)
      const endpoints = addressesIn(world, second).map((address) => `https://[${address}]:2379`)
      expect(result.outputs).toEqual({
        summary: `demo is serving at ${givenIn(world, second).join(', ')}.`,
        highlights: ['patroni'],
        way: 'rolling',
        addresses: givenIn(world, second),
        endpointsBefore,
        endpoints,
        connected: endpointsBefore.map((url) => expect.stringContaining(`${url}: `)),
        patroni: [],
        todo: [expect.stringContaining(`the new endpoints: \`${endpoints.join(',')}\``)],
      })
      expect(lost).toEqual([])
      await leave(world, old, second)
      await expectIn(second, old)
    })

    test('from IPv6 to IPv6 on hosts that still connect from their former addresses', async () => {
      const certificates = await certificatesFor(world, second, third)
      await receive(world, third)
      // Source: ip-address(8), "preferred_lft". The kernel prefers any other address for new connections.
      for (const [index, address] of addressesIn(world, third).entries())
        await shell(
          world.lab,
          `h${index + 1}`,
          `ip address change ${address}/${third.length} dev host0 preferred_lft 0`,
        )
      const { result, lost, figures } = await whileWriting(everyAddress(), async (writer) => {
        const ended = await (await start(world, third, { certificates })).result()
        await leave(world, second, third)
        await moreWrites(writer)
        return ended
      })
      expect(result.outputs).toMatchObject({ way: 'rolling' })
      expect(lost).toEqual([])
      expect(figures.longestGapMs).toBeLessThan(20_000)
      await expectIn(third, second)
    })

    test('from IPv6 to IPv6, when the former network is gone', async () => {
      const certificates = await certificatesFor(world, third, fourth)
      await receive(world, fourth)
      const { result, lost } = await whileWriting(everyAddress(), async (writer) => {
        await moreWrites(writer)
        await leave(world, third, fourth)
        const ended = await (await start(world, fourth, { certificates })).result()
        await moreWrites(writer)
        return ended
      })
      expect(result.outputs).toMatchObject({ way: 'together' })
      expect(lost).toEqual([])
      await expectIn(fourth, third)
    })
  })

  describe('of a cluster with one member', () => {
    let world: HostsWorld
    const { first, second, third } = nets
    beforeAll(async () => {
      world = await startHostsWorld({ members: 1, spares: 0 })
    })
    afterAll(() => world?.close())

    async function expectIn(net: Net): Promise<void> {
      const [address] = addressesIn(world, net)
      const { listed } = await untilSound(everywhere(world, [net]), 1)
      expect(listed).toMatchObject([{ peerUrls: [`https://${address}:2380`] }])
      expect(inventoryText(world)).toContain(address)
    }

    test('while both networks work, a person first agrees to the pause', async () => {
      const certificates = await certificatesFor(world, first, second)
      await receive(world, second)
      const { result, lost } = await whileWriting(everywhere(world), async (writer) => {
        const run = await start(world, second, { certificates })
        expect(await approve(run)).toMatch(/demo has only one member/)
        const ended = await run.result()
        await moreWrites(writer)
        return ended
      })
      expect(result.outputs).toMatchObject({ way: 'rolling' })
      expect(lost).toEqual([])
      await leave(world, first, second)
      await expectIn(second)
    })

    test('when the former network is gone, it comes back with all its data', async () => {
      const certificates = await certificatesFor(world, second, third)
      await receive(world, third)
      const { result, lost } = await whileWriting(everywhere(world), async (writer) => {
        await moreWrites(writer)
        await leave(world, second, third)
        const ended = await (await start(world, third, { certificates })).result()
        await moreWrites(writer)
        return ended
      })
      expect(result.outputs).toMatchObject({ way: 'together' })
      expect(lost).toEqual([])
      await expectIn(third)
    })

    test('when the former network is gone and it listens on all addresses, it restarts once', async () => {
      const certificates = await certificatesFor(world, third, first)
      await receive(world, first)
      await shell(
        world.lab,
        'h1',
        `sed -i 's|^\\(ETCD_LISTEN_[A-Z]*_URLS=.*//\\)[0-9.]*:|\\10.0.0.0:|' /etc/etcd/etcd.env && systemctl restart etcd`,
      )
      const { result, lost } = await whileWriting(everywhere(world), async (writer) => {
        await moreWrites(writer)
        await leave(world, third, first)
        const run = await start(world, first, { certificates })
        expect(await approve(run)).toMatch(/demo has only one member/)
        const ended = await run.result()
        await moreWrites(writer)
        return ended
      })
      expect(result.outputs).toMatchObject({ way: 'together' })
      expect(lost).toEqual([])
      await expectIn(first)
    })
  })
})
