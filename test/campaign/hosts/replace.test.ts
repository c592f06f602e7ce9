import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { failureMessage } from '../../hosts/decisions.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { type Inputs, inventoryText, leaderNow, whileWriting, whoIsWhere } from '../../support/world.ts'
import {
  describeOnHosts,
  hostsFootprint,
  type HostsWorld,
  shell,
  startHostsWorld,
} from '../../hosts/world.ts'

/** etcd-replace-member on real hosts with TLS while a client writes. */

let world: HostsWorld
/** The member that etcd-9 replaced. */
let replaced = ''
const replace = (inputs: Inputs) =>
  world.start('etcd-replace-member', { cluster: 'demo', stable: '1s', patience: '15s', ...inputs })

describeOnHosts('etcd-replace-member', () => {
  describe.each([['3.7']])('etcd %s', (version) => {
    beforeAll(async () => {
      world = await startHostsWorld({ version, spares: 3 })
    })
    afterAll(() => world?.close())

    test('the member of a dead host is replaced only if acknowledgeUnreachable names that host', async () => {
      await world.lab.kill('h2')
      const before = await hostsFootprintOf(['h1', 'h3'])
      const refused = await replace({ member: 'etcd-2', to: 'h4' })
      expect(await failureMessage(refused)).toMatch(
        /h2 is unreachable over SSH.*run again with acknowledgeUnreachable: h2/,
      )
      const wrong = await replace({ member: 'etcd-2', to: 'h4', acknowledgeUnreachable: 'h3' })
      expect(await failureMessage(wrong)).toMatch(/acknowledgeUnreachable lists h3, but etcd-2 is on h2/)
      expect(await hostsFootprintOf(['h1', 'h3'])).toEqual(before)

      const { result, lost, acknowledged } = await whileWriting(world, async () => {
        const run = await replace({ member: 'etcd-2', to: 'h4', acknowledgeUnreachable: 'h2' })
        return run.result()
      })
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(50)
      expect(result.outputs).toMatchObject({ member: 'etcd-2', to: 'h4', margin: 1, setAside: '' })
      await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
      // The dead host must not become a spare.
      expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h1', 'etcd-2': 'h4', 'etcd-3': 'h3' })
      expect(inventoryText(world)).toMatch(/spares: \[\s*h5, h6\s*\]/)
    })

    test('etcd on the dead host ends by itself when the host comes back', async () => {
      await world.lab.boot('h2')
      const journal = 'journalctl --unit etcd.service --output cat'
      const end = /permanently removed from the cluster|data-dir used by this member must be removed/
      await until('etcd on h2 to end', async () => end.test(await shell(world.lab, 'h2', journal)), 30_000)
      const { listed } = await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
      expect(listed).toHaveLength(3)
    })

    test('a healthy leader is removed only after the new member votes', async () => {
      const leader = await leaderNow(world)
      replaced = leader
      const from = whoIsWhere(world).hosts[leader] ?? ''
      const { result, lost, figures } = await whileWriting(world, async () => {
        const run = await replace({ member: leader, to: 'h5', name: 'etcd-9' })
        return run.result()
      })
      expect(lost).toEqual([])
      expect(figures.longestGapMs).toBeLessThan(5000)
      const others = ['etcd-1', 'etcd-2', 'etcd-3'].filter((name) => name !== leader)
      await untilSound(world, [...others, 'etcd-9'])
      expect((await world.lab.run(from, ['systemctl', 'start', 'etcd.service'])).code).not.toBe(0)
      const directories = (await shell(world.lab, from, 'ls -d /var/lib/etcd*')).split('\n')
      expect(directories).toContain(result.outputs['setAside'])
      expect(directories).not.toContain('/var/lib/etcd')
    })

    test('a member with corrupt data is replaced on its own host', async () => {
      const [member, host] = memberAt(0, 'etcd-9')
      await world.lab.stopEtcd(host)
      await world.lab.corruptData(host, 'wal')
      const { result, lost } = await whileWriting(world, async () => {
        const run = await replace({ member, to: host })
        return run.result()
      })
      expect(lost).toEqual([])
      expect(result.outputs).toMatchObject({ member, from: host, to: host })
      await untilSound(world, Object.keys(whoIsWhere(world).hosts))
    })

    test('invalid inputs are refused, and nothing is changed', async () => {
      const [member, host] = memberAt(0)
      const [, other] = memberAt(1)
      const from = 'h2'
      const cases: readonly (readonly [Inputs, RegExp])[] = [
        [{ member, to: host }, /is healthy on .*there is nothing to replace/],
        [{ member, to: other }, /already runs/],
        [{ member: 'etcd-77', to: from }, /has no member.*etcd-77/],
        [{ member, to: from, name: 'etcd-9' }, /A member named etcd-9 already exists/],
        [{ member: replaced, to: from }, new RegExp(`has no member.*${replaced}`)],
      ]
      const before = await hostsFootprint(world)
      for (const [inputs, message] of cases)
        expect(await failureMessage(await replace(inputs))).toMatch(message)
      expect(await hostsFootprint(world)).toEqual(before)
    })
  })
})

async function hostsFootprintOf(hosts: readonly string[]): Promise<unknown> {
  const files = await Promise.all(
    hosts.map((host) => world.lab.run(host, ['sh', '-c', 'ls -d /var/lib/etcd*; cat /etc/etcd/etcd.env'])),
  )
  return {
    files: files.map(({ stdout }) => stdout),
    listed: (await clusterNow(world)).listed,
    inventory: inventoryText(world),
  }
}

/** Returns the member at an index in the inventory, and its host. Skips the member `but`. */
function memberAt(place: number, but = ''): readonly [member: string, host: string] {
  const all = Object.entries(whoIsWhere(world).hosts).filter(([name]) => name !== but)
  const found = all[place]
  if (!found) throw new Error(`The inventory has ${all.length} members.`)
  return found
}
