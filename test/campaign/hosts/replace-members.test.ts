import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { type Inputs, leaderNow, whileWriting, whoIsWhere } from '../../support/world.ts'
import { approve, begun, decide, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  expectFenced,
  hostsFootprint,
  type HostsWorld,
  startHostsWorld,
} from '../../hosts/world.ts'

/** etcd-replace-members on real hosts while a client writes. Each run replaces dead members and the leader. */

let world: HostsWorld
const replace = (inputs: Inputs) =>
  world.start('etcd-replace-members', {
    cluster: 'demo',
    stable: '1s',
    ask: false,
    ...inputs,
  })
const hostOf = (member: string): string => whoIsWhere(world).hosts[member] ?? ''

describeOnHosts('etcd-replace-members', () => {
  describe('etcd 3.5', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.5', spares: 2 })
    })
    afterAll(() => world?.close())

    test('invalid inputs are refused, and nothing is changed', async () => {
      const before = await hostsFootprint(world)
      const cases: readonly (readonly [Inputs, RegExp])[] = [
        [
          { members: ['etcd-1', 'etcd-2'], hosts: ['h4'] },
          /members \(2\) does not match the number of hosts \(1\)/,
        ],
        [{ members: ['etcd-1', 'etcd-1'], hosts: ['h4', 'h5'] }, /etcd-1 is listed more than once/],
        [{ members: ['etcd-1', 'etcd-9'], hosts: ['h4', 'h5'] }, /demo has no member etcd-9/],
        [{ members: ['etcd-1'], hosts: ['h2'] }, /h2 already runs etcd-2/],
        [{ members: ['etcd-1'], hosts: ['h1'] }, /Nothing to replace, .* are healthy: etcd-1\./],
      ]
      for (const [inputs, message] of cases)
        expect(await failureMessage(await replace(inputs))).toMatch(message)
      expect(await hostsFootprint(world)).toEqual(before)
    })

    test('without quorum, the run refuses and names etcd-inspect', async () => {
      await Promise.all(['h2', 'h3'].map((host) => world.lab.stopEtcd(host)))
      const refused = await replace({ members: ['etcd-2', 'etcd-3'], hosts: ['h4', 'h5'] })
      expect(await failureMessage(refused)).toMatch(/requires disaster recovery.*Run etcd-inspect/)
      await Promise.all(['h2', 'h3'].map((host) => world.lab.startEtcd(host)))
      await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
    })

    test('the dead member is replaced first and the leader last, as the question of the run says', async () => {
      const leader = await leaderNow(world)
      const [other = '', dead = ''] = ['etcd-1', 'etcd-2', 'etcd-3'].filter((name) => name !== leader)
      const old = { dead: hostOf(dead), leader: hostOf(leader) }
      await world.lab.stopEtcd(old.dead)
      const { result, lost } = await whileWriting(world, async () => {
        const run = await replace({
          members: [leader, dead],
          hosts: ['h4', 'h5'],
          names: ['etcd-9', ''],
          ask: true,
        })
        const plan = await approve(run)
        expect(plan).toMatch(/Failure tolerance: 0 now, 0 at its lowest/)
        expect(plan).toMatch(
          new RegExp(
            `1\\. replace ${dead} \\(down\\) on ${old.dead} with ${dead} on h5: .* 2\\. replace ${leader} \\(the leader\\)`,
          ),
        )
        return run.result()
      })
      expect(lost).toEqual([])
      expect(result.outputs).toMatchObject({ margin: 1, members: [dead, other, 'etcd-9'].toSorted() })
      await untilSound(world, [dead, other, 'etcd-9'])
      for (const host of Object.values(old)) await expectFenced(world, host)
    })
  })

  describe('etcd 3.6', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.6', spares: 1 })
    })
    afterAll(() => world?.close())

    test('all members start again after one has moved, and its successor has taken its first host', async () => {
      const run = async (runbook: string, inputs: Inputs) =>
        (await world.start(runbook, { cluster: 'demo', ...inputs })).result()
      await run('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '1s' })
      await (await replace({ members: ['etcd-1'], hosts: ['h1'] })).result()
      await run('etcd-rolling-restart', { soak: '1s' })
      await untilSound(world, ['etcd-2', 'etcd-3', 'etcd-4'])
      expect(whoIsWhere(world).hosts).toMatchObject({ 'etcd-4': 'h1' })
    })
  })

  describe('etcd 3.7 with five members', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.7', members: 5, spares: 3 })
    })
    afterAll(() => world?.close())

    test('if a third member stops while two dead ones are replaced, the run waits for it', async () => {
      const leader = await leaderNow(world)
      const followers = Object.keys(whoIsWhere(world).hosts).filter((name) => name !== leader)
      const [first = '', second = '', third = '', fourth = ''] = followers
      const old = [first, second, leader].map(hostOf)
      for (const member of [first, second]) await world.lab.stopEtcd(hostOf(member))
      const { result, lost, acknowledged } = await whileWriting(world, async () => {
        const run = await replace({
          members: [leader, second, first],
          hosts: ['h6', 'h7', 'h8'],
          names: ['etcd-9'],
          patience: '20s',
          ask: true,
        })
        expect(await approve(run)).toMatch(/Failure tolerance: 0 now, 0 at its lowest/)
        await begun(run, `successors[${first}]/call-1/start`)
        await world.lab.stopEtcd(hostOf(third))
        const { failure, offers } = await waitingOf(run)
        expect(failure.message).toMatch(new RegExp(`${first} was not promoted in demo`))
        expect(offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
        await world.lab.startEtcd(hostOf(third))
        await decide(run, 'retry')
        return run.result()
      })
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(100)
      expect(result.outputs).toMatchObject({ lowestMargin: 0, margin: 2 })
      await untilSound(world, [first, second, third, fourth, 'etcd-9'])
      expect(whoIsWhere(world).hosts).toMatchObject({ [first]: 'h8', [second]: 'h7', 'etcd-9': 'h6' })
      for (const host of old) await expectFenced(world, host)
    })
  })
})
