import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createEtcdClient } from '../../../lab/etcd-client.ts'
import { quorate } from '../../support/command.ts'
import { bareMembers, describeCluster, editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { type Started, textOf, whileWriting, whoIsWhere } from '../../support/world.ts'
import { approve } from '../../hosts/decisions.ts'

/** Returns the route of each copy in a run: `direct` from host to host, or `relay` through the worker. */
async function copyWays({ handle }: Started): Promise<readonly string[]> {
  const { events } = await handle.fetchHistory()
  return (events ?? []).flatMap(({ activityTaskCompletedEventAttributes: done }) => {
    const text = (done?.result?.payloads ?? []).map(({ data }) => Buffer.from(data ?? []).toString()).join()
    return [...text.matchAll(/"via":"(\w+)"/g)].map(([, way = '']) => way)
  })
}

/** The main procedures on hosts that have only IPv6 addresses. The inventory contains the addresses in several notations. */
describeOnHosts('a cluster on hosts with only IPv6', () => {
  let world: HostsWorld
  const names = Object.keys(bareMembers)
  const rules = '/etc/nftables.d/etcd.nft'
  const run = (runbook: string, inputs: object = {}) => world.start(runbook, { cluster: 'demo', ...inputs })
  const addressOf = (host: string): string => world.lab.host(host).address
  const read = async (host: string, path: string) => world.lab.readFile(host, path)

  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.6',
      spares: 2,
      start: false,
      ipv6: true,
      extras: ['haproxy'],
      prepare: (lab) => {
        const gateway = lab.host('h1').address.replace(/\w+$/, '1')
        describeCluster(
          { lab },
          {
            spares: ['h4', 'h5'],
            after: {
              firewall: {
                path: rules,
                reload: ['nft', '-f', rules],
                clients: [`[${gateway}]`, lab.host('lb').address],
              },
              haproxy: [
                {
                  host: 'lb',
                  path: '/etc/haproxy/haproxy.cfg',
                  backend: 'etcd',
                  reload: ['systemctl', 'reload', 'haproxy.service'],
                },
              ],
              hostsFile: [{ host: 'lb', path: '/etc/hosts' }],
              prometheus: [{ host: 'lb', path: '/etc/prometheus/etcd.json' }],
            },
          },
        )
        editInventory({ lab }, ({ hosts }) => {
          const write = (host: string, way: (address: string) => string) => {
            hosts[host] = { ...hosts[host], address: way(lab.host(host).address) }
          }
          write('h2', (address) => `[${address}]`)
          write('h4', (address) => address.toUpperCase().replace('::', ':0:0:0:'))
        })
      },
    })
  })
  afterAll(() => world?.close())

  test('is made, and etcd-after-change writes its addresses correctly', async () => {
    expect((await (await run('etcd-bootstrap', { stable: '1s' })).result()).outputs).toMatchObject({
      voters: 3,
      agree: true,
    })
    const { listed } = await untilSound(world, 3)
    expect(listed.flatMap(({ peerUrls }) => peerUrls).toSorted()).toEqual(
      ['h1', 'h2', 'h3'].map((host) => `https://[${addressOf(host)}]:2380`),
    )
    await (await run('etcd-after-change')).result()
    expect(await read('lb', '/etc/haproxy/haproxy.cfg')).toContain(`[${addressOf('h2')}]:2379`)
    expect(await read('lb', '/etc/prometheus/etcd.json')).toContain(`"[${addressOf('h2')}]:2379"`)
    expect(await read('lb', '/etc/hosts')).toContain(`${addressOf('h2')}\tetcd-2`)
    expect(await read('h1', rules)).toContain('ip6 saddr @peers6 accept')
    const balanced = createEtcdClient(world.lab.host('lb').endpoint, world.tls)
    try {
      expect(await balanced.put('through', 'lb', 5000)).toMatchObject({ kind: 'acknowledged' })
    } finally {
      balanced.close()
    }
  })

  test('has no difference from the inventory', async () => {
    const { code, out } = await quorate(['inventory', 'check', 'demo'], world.environment)
    expect([code, out]).toEqual([0, expect.stringContaining('demo: no differences from')])
    expect((await (await run('etcd-inspect')).result()).outputs).toMatchObject({
      problems: [],
      unknown: [],
      network: ['h1, h2, h3, h4, h5: each can reach the peer port on h1, h2, h3.'],
    })
  })

  test('has hosts that the lab can cut off', async () => {
    const reaches = async () =>
      (await world.lab.run('h1', ['timeout', '2', 'bash', '-c', 'exec 3<>/dev/tcp/h5/22'])).code === 0
    await world.lab.cutOff('h5', { from: ['h1'] })
    expect(await reaches()).toBe(false)
    await world.lab.heal('h5')
    expect(await reaches()).toBe(true)
  })

  test('loses no acknowledged write while members move, are replaced and restarted', async () => {
    const { acknowledged, lost } = await whileWriting(world, async () => {
      const moving = await run('etcd-migrate-node', { member: 'etcd-2', to: 'h4', stable: '1s' })
      expect((await moving.result()).outputs).toMatchObject({ from: 'h2', to: 'h4', agree: true })
      expect(await copyWays(moving)).toEqual(['direct', 'direct'])
      await world.lab.kill('h3')
      const dead = { member: 'etcd-3', to: 'h5', acknowledgeUnreachable: 'h3' }
      const replacing = await run('etcd-replace-member', { ...dead, stable: '1s', patience: '15s' })
      expect((await replacing.result()).outputs).toMatchObject({ to: 'h5', margin: 1 })
      await (await run('etcd-rolling-restart', { soak: '1s' })).result()
    })
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(50)
    const { listed } = await untilSound(world, names)
    expect(listed.flatMap(({ clientUrls }) => clientUrls).toSorted()).toEqual(
      ['h1', 'h4', 'h5'].map((host) => `https://[${addressOf(host)}]:2379`),
    )
    expect(await read('lb', '/etc/haproxy/haproxy.cfg')).toContain(`[${addressOf('h4')}]:2379`)
  })

  test('is restored from its backup', async () => {
    const { outputs: backup } = await (await run('etcd-backup')).result()
    const { hosts } = whoIsWhere(world)
    let acknowledged = new Map<string, number>()
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      for (const member of names.slice(0, 2)) await world.lab.stopEtcd(hosts[member] ?? '')
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const restoring = await run('etcd-restore-snapshot', { stable: '1s' })
      expect(await approve(restoring)).toContain(`taken at ${textOf(backup['takenAt'])}`)
      expect((await restoring.result()).outputs).toMatchObject({ agree: true })
    })
    const mustBeLost = revisionsAbove(acknowledged, Number(backup['revision']))
    expect(await lostRevisions(world, writer)).toEqual(mustBeLost)
    await untilSound(world, names)
  })
})
