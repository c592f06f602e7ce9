import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { type Inputs, inventoryText, leaderNow, whileWriting, whoIsWhere } from '../../support/world.ts'
import { approve, begun, decide, failureMessage, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'

/**
 * etcd-expand and etcd-shrink on real hosts: from one member to three and five, and back to one. The tests of
 * activities/etcd/quorum/guards/member-change.full.test.ts also use etcd 3.5.
 */

let world: HostsWorld
const start = (runbook: string, inputs: Inputs) =>
  world.start(runbook, { cluster: 'demo', stable: '1s', ask: false, ...inputs })

const localhost = {
  ETCD_LISTEN_PEER_URLS: 'https://127.0.0.1:2380',
  ETCD_INITIAL_ADVERTISE_PEER_URLS: 'https://localhost:2380',
  ETCD_INITIAL_CLUSTER: 'etcd-1=https://localhost:2380',
}

describeOnHosts('growing and shrinking', () => {
  describe('etcd 3.7', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.7', members: 1, spares: 4, environment: localhost })
    })
    afterAll(() => world?.close())

    test('a single member whose peer URL is localhost gets its real address, and two members join', async () => {
      const { result, lost } = await whileWriting(world, async () => {
        const run = await start('etcd-expand', { hosts: ['h2', 'h3'], ask: true })
        const plan = await approve(run)
        expect(plan).toMatch(/from 1 to 3 voting members/)
        expect(plan).toMatch(
          /1\. add etcd-2 on h2: 1 to 2 of 2 voting members alive, quorum 2, no failures tolerated/,
        )
        expect(await approve(run)).toMatch(/only member of demo.*restart it.*unavailable/s)
        return run.result()
      })
      expect(lost).toEqual([])
      expect(result.outputs).toMatchObject({ members: ['etcd-1', 'etcd-2', 'etcd-3'], voters: 3, margin: 1 })
      const { listed } = await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
      expect(listed.flatMap(({ peerUrls }) => peerUrls).join()).not.toContain('localhost')
      expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h1', 'etcd-2': 'h2', 'etcd-3': 'h3' })
    })

    testUpToFive()

    test('three members shrink to one, and the run waits while the last one is dead', async () => {
      const leader = await leaderNow(world)
      const [, second = ''] = ['etcd-1', 'etcd-2', 'etcd-3'].filter((name) => name !== leader)
      const survivor = whoIsWhere(world).hosts[leader] ?? ''
      const { result, lost } = await whileWriting(world, async () => {
        const run = await start('etcd-shrink', { size: 1, ask: true })
        const message = await approve(run)
        expect(message).toMatch(/from 3 to 1 voting members/)
        await begun(run, `shrink[${second}]/call-1/old`)
        await world.lab.stopEtcd(survivor)
        const { offers } = await waitingOf(run)
        expect(offers).toContain('retry')
        await world.lab.startEtcd(survivor)
        await untilSound(world, [leader, second])
        await decide(run, 'retry')
        return run.result()
      })
      expect(lost).toEqual([])
      const members = Object.keys(whoIsWhere(world).hosts)
      expect(members).toEqual([leader])
      expect(result.outputs).toMatchObject({ members, voters: 1, margin: 0 })
      await untilSound(world, members)
      const last = await failureOf(
        await world.start('etcd-remove-member', { cluster: 'demo', member: members[0], margin: 0 }),
      )
      expect(last.message).toMatch(/only voting member.*cannot be removed/)
    })
  })
})

function testUpToFive(): void {
  test('invalid inputs are refused, and nothing is changed', async () => {
    await world.lab.run('h4', ['sh', '-c', 'mkdir -p /var/lib/etcd/member && touch /var/lib/etcd/member/x'])
    const cases: readonly (readonly [string, Inputs, RegExp])[] = [
      ['etcd-expand', { hosts: ['h4', 'h5'] }, /h4 already has a data directory.*Move it aside/],
      ['etcd-expand', { hosts: ['h5'] }, /4 voting members tolerate no more failures than 3/],
      ['etcd-expand', { hosts: ['h5', 'h3'] }, /h3 already runs etcd-3/],
      ['etcd-expand', { hosts: ['h5', 'h9'] }, /The inventory has no host "h9"/],
      ['etcd-shrink', { size: 2 }, /2 voting members tolerate no more failures than 1/],
      ['etcd-shrink', { size: 1, members: ['etcd-2'] }, /not both/],
      ['etcd-shrink', { members: ['etcd-1', 'etcd-2', 'etcd-3'] }, /No voting members would be left/],
      [
        'etcd-remove-member',
        { member: 'etcd-3', ask: undefined },
        /failure tolerance of 0, but margin requires 1/,
      ],
    ]
    const before = { footprint: await hostsFootprint(world), inventory: inventoryText(world) }
    for (const [runbook, inputs, message] of cases) {
      const { ask, ...others } = { ask: false, ...inputs }
      const run = await world.start(runbook, {
        cluster: 'demo',
        stable: '1s',
        ...others,
        ...(ask !== undefined && { ask }),
      })
      expect(await failureMessage(run)).toMatch(message)
    }
    expect({ footprint: await hostsFootprint(world), inventory: inventoryText(world) }).toEqual(before)
    await world.lab.run('h4', ['rm', '-r', '/var/lib/etcd'])
  })

  test('three members grow to five', async () => {
    const { result, lost } = await whileWriting(world, async () => {
      const run = await start('etcd-expand', { hosts: ['h4', 'h5'] })
      return run.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ voters: 5, margin: 2 })
    await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3', 'etcd-4', 'etcd-5'])
  })

  test('a member is not removed if too few voters would be left', async () => {
    await world.lab.stopEtcd('h4')
    await world.lab.stopEtcd('h5')
    const refused = await failureOf(await start('etcd-shrink', { members: ['etcd-2'] }))
    expect(refused.message).toMatch(/etcd-4 is not responding.*Fix that first/)
    const run = await world.start('etcd-remove-member', { cluster: 'demo', member: 'etcd-2', margin: 0 })
    expect(await failureMessage(run)).toMatch(
      /Only 2 of the 4 remaining voting members are healthy, which is not enough for quorum/,
    )
  })

  test('five members shrink to three, the dead ones first', async () => {
    const { result, lost } = await whileWriting(world, async () => {
      const run = await start('etcd-shrink', { size: 3 })
      return run.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ removed: ['etcd-4', 'etcd-5'], voters: 3, margin: 1 })
    await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
  })
}
