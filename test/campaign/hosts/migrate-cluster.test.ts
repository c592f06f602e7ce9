import { writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import {
  type Inputs,
  inventoryText,
  leaderNow,
  membersNow,
  whileWriting,
  whoIsWhere,
} from '../../support/world.ts'
import { begun, decide, failureMessage, failureOf, waitingOf } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  expectFenced,
  hostsFootprint,
  type HostsWorld,
  startHostsWorld,
} from '../../hosts/world.ts'

/** etcd-migrate-cluster on real hosts while a client writes. */

let world: HostsWorld
const names = ['etcd-1', 'etcd-2', 'etcd-3']
const move = (inputs: Inputs) =>
  world.start('etcd-migrate-cluster', { cluster: 'demo', stable: '1s', ask: false, ...inputs })
const hostOf = (member: string): string => whoIsWhere(world).hosts[member] ?? ''
const ids = async () => (await membersNow(world)).map(({ memberId }) => memberId).toSorted()

describeOnHosts('etcd-migrate-cluster', () => {
  describe('etcd 3.5', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.5', spares: 3 })
    })
    afterAll(() => world?.close())

    test('invalid inputs are refused, and nothing is changed', async () => {
      const before = await hostsFootprint(world)
      const cases: readonly (readonly [Inputs, RegExp])[] = [
        [{ hosts: ['h4', 'h5'] }, /members \(3\) does not match the number of hosts \(2\)/],
        [{ hosts: ['h4', 'h5', 'h3'] }, /h3 already runs etcd-3/],
        [{ members: ['etcd-1', 'etcd-1'], hosts: ['h4', 'h5'] }, /etcd-1 is listed more than once/],
      ]
      for (const [inputs, message] of cases) expect(await failureMessage(await move(inputs))).toMatch(message)
      expect(await hostsFootprint(world)).toEqual(before)
    })

    test('every member moves and keeps its ID, and etcd is fenced on the old hosts', async () => {
      const before = await ids()
      const { result, lost, acknowledged, figures } = await whileWriting(world, async () => {
        const run = await move({ hosts: ['h4', 'h5', 'h6'] })
        return run.result()
      })
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(100)
      expect(figures.longestGapMs).toBeLessThan(5000)
      expect(result.outputs).toMatchObject({ healthy: true, agree: true })
      expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h4', 'etcd-2': 'h5', 'etcd-3': 'h6' })
      await untilSound(world, names)
      expect(await ids()).toEqual(before)
      for (const host of ['h1', 'h2', 'h3']) await expectFenced(world, host)
    })
  })

  describe('etcd 3.7, with faults during the run', () => {
    beforeAll(async () => {
      world = await startHostsWorld({ version: '3.7', spares: 4 })
    })
    afterAll(() => world?.close())

    test('after the loss of the leader the run is retried, and after the loss of a new host it is aborted', async () => {
      const last = await leaderNow(world)
      const [first = '', second = ''] = names.filter((name) => name !== last)
      const targets: Readonly<Record<string, string>> = { [first]: 'h4', [second]: 'h5', [last]: 'h6' }
      const leadersHost = hostOf(last)
      const { lost, acknowledged } = await whileWriting(world, async () => {
        const run = await move({ hosts: names.map((name) => targets[name]) })
        await begun(run, `move[${first}]/call-1/told`)
        await world.lab.kill(leadersHost)
        const died = await waitingOf(run)
        expect(died.failure.message).toMatch(new RegExp(`${last}|${leadersHost}`))
        expect(died.offers).toContain('retry')
        await world.lab.boot(leadersHost)
        await untilSound(world, names)
        await decide(run, 'retry')

        await begun(run, `move[${second}]/call-1/start`)
        await world.lab.kill('h5')
        const gone = await waitingOf(run)
        expect(gone.failure.message).toMatch(/h5/)
        expect(gone.offers).toContain('abort')
        await decide(run, 'abort', 'h5 will not come back')
        expect((await failureOf(run)).type).toBe('RunAborted')
      })
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(100)
      expect(whoIsWhere(world).hosts).toMatchObject({ [first]: 'h4', [last]: leadersHost })

      // The newest data of the second member is on the dead host, so the member is replaced. Then the last one moves.
      const replaced = await whileWriting(world, async () => {
        const run = await world.start('etcd-replace-member', {
          cluster: 'demo',
          member: second,
          to: 'h7',
          stable: '1s',
        })
        await run.result()
        // A dead host might hold cluster data, so the run is refused until the host is removed from the inventory.
        const refusal = await failureMessage(await move({ members: [last], hosts: ['h6'] }))
        expect(refusal).toMatch(/h5 is unreachable .*remove it from the inventory/)
        expect(refusal).not.toMatch(/Completed and left in place/)
        writeFileSync(world.lab.inventory, inventoryText(world).replace(/(spares: \[.*)\bh5\b,? ?/, '$1'))
        const rest = await move({ members: [last], hosts: ['h6'] })
        return rest.result()
      })
      expect(replaced.lost).toEqual([])
      expect(whoIsWhere(world).hosts).toEqual({ [first]: 'h4', [second]: 'h7', [last]: 'h6' })
      await untilSound(world, names)

      // If the dead host comes back, its etcd must not join the cluster.
      await world.lab.boot('h5')
      await untilSound(world, names)
    })
  })
})
