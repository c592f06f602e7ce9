import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { leaderNow, membersNow, restartOrder, whileWriting, whoIsWhere } from '../../support/world.ts'
import { decide, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import { holdNextStop } from '../../hosts/held-stop.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'

/** etcd-rolling-restart on real hosts while a client writes. */

let world: HostsWorld
const names = ['etcd-1', 'etcd-2', 'etcd-3']
const restart = () => world.start('etcd-rolling-restart', { cluster: 'demo', soak: '1s' })
const hostOf = (member: string): string => whoIsWhere(world).hosts[member] ?? ''
const ids = async () => (await membersNow(world)).map(({ memberId }) => memberId).toSorted()

describeOnHosts('etcd-rolling-restart', () => {
  describe('etcd 3.4', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.4', spares: 0 })
    })
    afterAll(() => world?.close())

    test('every member is restarted, the leader last, and no write is lost', async () => {
      const before = { ids: await ids(), starts: await starts() }
      const leader = await leaderNow(world)
      const { result, lost, acknowledged, figures } = await whileWriting(world, async () =>
        (await restart()).result(),
      )
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(50)
      expect(figures.longestGapMs).toBeLessThan(5000)
      expect(result.outputs).toMatchObject({ members: names, agree: true })
      await untilSound(world, names)
      expect(await ids()).toEqual(before.ids)
      const after = await starts()
      for (const [name, at] of after) expect(at).toBeGreaterThan(before.starts.get(name) ?? Infinity)
      expect(inOrder(after)).toEqual([...names.filter((name) => name !== leader), leader])
    })
  })

  describe('etcd 3.7, with faults', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.7', spares: 0 })
    })
    afterAll(() => world?.close())

    test('an invalid setting of a member is found before any member is stopped', async () => {
      const repair = await breakSettings('h2')
      const before = { footprint: await hostsFootprint(world), starts: await starts() }
      try {
        expect(await failureMessage(await restart())).toMatch(
          /etcd on h2 (does not start with these settings|will not start with this configuration).*quota.backend.bytes/is,
        )
        expect({ footprint: await hostsFootprint(world), starts: await starts() }).toEqual(before)
      } finally {
        await repair()
      }
    })

    test('if a member does not start again, no other is stopped, and a retry continues after a repair', async () => {
      const [first = ''] = await restartOrder(world)
      const before = await starts()
      const { lost } = await whileWriting(world, async () => {
        const whileStopped = await holdNextStop(world, hostOf(first))
        const run = await restart()
        const repair = await whileStopped(() => breakSettings(hostOf(first)))
        const { failure, offers } = await waitingOf(run)
        expect(failure.step).toBe(`members[${first}]/restart`)
        expect(failure.message).toMatch(/ETCD_QUOTA_BACKEND_BYTES/)
        expect(offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
        for (const name of names.filter((each) => each !== first))
          expect((await starts()).get(name)).toBe(before.get(name))
        await repair()
        await decide(run, 'retry')
        expect((await run.result()).outputs).toMatchObject({ members: names, agree: true })
      })
      expect(lost).toEqual([])
      await untilSound(world, names)
    })

    test('if another host dies while a member restarts, no other is stopped', async () => {
      const [first = '', second = ''] = await restartOrder(world)
      const { lost } = await whileWriting(world, async () => {
        const whileStopped = await holdNextStop(world, hostOf(first))
        const run = await restart()
        await whileStopped(() => world.lab.kill(hostOf(second)))
        const { failure, offers } = await waitingOf(run)
        expect(failure.message).toMatch(/A member is unhealthy, so no member was stopped/)
        expect(offers).toContain('retry')
        // The restarted member may still need a moment.
        await until('the two others to serve', async () => (await membersNow(world)).length === 2)
        const two = await membersNow(world)
        expect(two.map(({ endpoint }) => whoIsWhere(world).members.get(endpoint) ?? '').toSorted()).toEqual(
          names.filter((name) => name !== second),
        )
        await world.lab.boot(hostOf(second))
        await untilSound(world, names)
        await decide(run, 'retry')
        expect((await run.result()).outputs).toMatchObject({ members: names, agree: true })
      })
      expect(lost).toEqual([])
      await untilSound(world, names)
    })
  })
})

/** Returns the time of the last start of each member's etcd. All hosts share the clock of this machine. */
async function starts(): Promise<ReadonlyMap<string, number>> {
  const show = ['systemctl', 'show', '--property=ExecMainStartTimestampMonotonic', '--value', 'etcd.service']
  const times = await Promise.all(
    names.map(async (name) => [name, Number((await world.lab.run(hostOf(name), show)).stdout)] as const),
  )
  return new Map(times)
}

const inOrder = (times: ReadonlyMap<string, number>): readonly string[] =>
  [...times].toSorted(([, a], [, b]) => a - b).map(([name]) => name)

/** Writes an invalid setting for etcd on a host, and returns a function that removes it. */
async function breakSettings(host: string): Promise<() => Promise<void>> {
  const file = '/etc/etcd/etcd.env'
  const text = await world.lab.readFile(host, file)
  await world.lab.writeFile(host, file, `${text}ETCD_QUOTA_BACKEND_BYTES=much\n`)
  return () => world.lab.writeFile(host, file, text)
}
