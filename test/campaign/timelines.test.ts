import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import type { BackupView } from '../../activities/etcd/backup/snapshots/view.ts'
import { approve } from '../hosts/decisions.ts'
import { seed } from '../support/breadth.ts'
import { restored, startFollower, untilStored } from '../support/changes.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { allKeysOf, otherClient } from '../support/keys.ts'
import { actionsOn, startLabActions } from '../support/lab-actions.ts'
import { setBackup } from '../support/object-store.ts'
import { eventually } from '../support/until.ts'
import { startRun, startWorld } from '../support/world.ts'
import type { TimelineView } from '../../views/timelines.ts'

/**
 * Tests a random history of restores, gaps and compactions, while another cluster with the same name shares the backup
 * destination.
 */

const events = ['restore', 'restore', 'gap', 'compaction', 'twin'] as const
const more = ['restore', 'gap', 'pause', 'twin', 'compaction'] as const

/** The state that the test observed after a change, and the interval in which the change happened. */
interface Change {
  readonly sentMs: number
  readonly doneMs: number
  readonly keys: Record<string, string>
}

test.each([0, 1, 2])(
  'a time gives the state of that time, or is refused with times that do (%i)',
  async (round) => {
    const picks = fc.sample(fc.noBias(fc.nat(2 ** 20)), { seed: seed + round, numRuns: 1000 })
    const pick = (below: number): number => (picks.pop() ?? 0) % below
    const left = round === 0 ? [...events] : [...events, ...more]
    const order = [...left].flatMap(() => left.splice(pick(left.length), 1))
    const [world, twin] = await Promise.all([startWorld({ members: 1 }), startLabActions({ members: 1 })])
    const [at, client] = [actionsOn(world.lab, world.directory), otherClient(world.endpoints[0] ?? '')]
    const theirs = otherClient(`${twin.lab.host('h1').address}:${twin.lab.host('h1').clientPort}`)
    const vault = { host: 'h2', directory: join(world.directory, 'vault') }
    for (const { inventory } of [world.lab, twin.lab]) setBackup(inventory, { ...vault, continuous: true })
    const withChanges = twin.inventory()
    const follower = startFollower(twin, [], () => withChanges)
    setBackup(twin.lab.inventory, { ...vault, keep: 1 })

    const changes: Change[] = [{ sentMs: 0, doneMs: 0, keys: {} }]
    const change = async (work: () => Promise<unknown>) => {
      const sentMs = Date.now()
      await work()
      changes.push({ sentMs, doneMs: Date.now(), keys: await eventually(() => allKeysOf(client)) })
    }
    const write = async () => {
      for (let count = 2 + pick(4); count > 0; count--)
        await change(async () =>
          pick(4) > 0
            ? client.put(`k${pick(6)}`).value(`${changes.length}`)
            : client.delete().key(`k${pick(6)}`),
        )
      await change(async () => client.put('last').value(`${changes.length}`))
    }
    const compact = async () =>
      client.kv.compact({ revision: (await client.kv.range({ key: Buffer.from('x') })).header.revision })
    const [marks, lost]: [{ time: string; keys: object }[], string[]] = [[], []]
    const mark = async () => {
      await write()
      marks.push({ time: await untilStored(world, 'h2'), keys: await allKeysOf(client) })
      // The next stored change proves that nothing was written until then.
      await write()
      await untilStored(world, 'h2')
    }
    const snapshots = () => readdirSync(vault.directory).filter((name) => name.endsWith('.db'))

    const happen: Record<(typeof order)[number], () => Promise<unknown>> = {
      compaction: compact,
      async restore() {
        const { time, keys } = marks[pick(marks.length)] ?? {}
        await change(async () => {
          const inputs = { cluster: 'demo', time, stable: '100ms' }
          const run = await startRun(world.connection, 'etcd-restore-to-time', inputs)
          expect(await approve(run)).not.toContain('ANOTHER CLUSTER')
          await run.result()
        })
        expect(changes.at(-1)?.keys).toEqual(keys)
      },
      async pause() {
        await world.worker.kill()
        await write()
        await world.worker.start()
      },
      async gap() {
        await world.worker.stop()
        await write()
        lost.push(new Date().toISOString())
        await write()
        await compact()
        await world.worker.start()
      },
      async twin() {
        const own = (await at.act('backup.list')).backups.filter(
          ({ ownership }: BackupView) => ownership !== 'other',
        )
        await theirs.put('theirs').value(`${changes.length}`)
        await twin.act('etcd.backup')
        expect((await twin.act('backup.prune')).removed).not.toEqual([])
        expect(snapshots().length).toBe(own.length + 1)
      },
    }

    /** Restores to `time`. If that is refused, returns the alternative times that the error suggests. */
    async function check(time: string): Promise<readonly string[] | undefined> {
      const result = await restored(at, { time }).catch((error: Error) => error)
      if (!('point' in result)) {
        const named = [...result.message.matchAll(/(?:-i time=|complete up to )(\S+?Z)/g)]
        return named.length > 0 ? named.map(([, nearest = '']) => nearest) : [result.message]
      }
      const { point, keys } = result
      const [askedMs, wholeMs] = [Date.parse(time), Date.parse(point['wholeUntil'] || point['takenAt'])]
      const first = changes.findLastIndex(({ doneMs }) => doneMs < wholeMs)
      const possible = changes.slice(first).filter(({ sentMs }) => sentMs <= askedMs)
      // A restore verifies its cluster by writing a key, which it then deletes.
      const own = Object.fromEntries(Object.entries(keys).filter(([key]) => /^6[bc]/.test(key)))
      expect(possible.map((one) => one.keys)).toContainEqual(own)
      expect(askedMs - wholeMs).toBeLessThan(5000)
      return undefined
    }

    try {
      await follower.untilWhole()
      await mark()
      for (const event of order) {
        await happen[event]()
        await mark()
      }
      for (const { time, keys } of marks) expect((await restored(at, { time })).keys).toEqual(keys)
      const [firstMs = 0, lastMs = 0] = [marks[0], marks.at(-1)].map((one) => Date.parse(one?.time ?? ''))
      const random = order.map(() => new Date(firstMs + pick(lastMs - firstMs)).toISOString())
      for (const time of [...lost, ...random]) {
        const nearest = await check(time)
        expect(nearest?.length ?? 0).toBeGreaterThanOrEqual(lost.includes(time) ? 2 : 0)
        for (const other of nearest ?? []) expect([other, await check(other)]).toEqual([other, undefined])
      }
      const listed = await quorateProcess(['backups', '--json'], world.environment)
      const states = JSON.parse(listed.out).clusters[0].timelines.map(({ state }: TimelineView) => state)
      expect(states.slice(order.filter((event) => event === 'restore').length)).toEqual(['current', 'other'])
    } finally {
      for (const one of [client, theirs]) one.close()
      await follower.stop()
      await Promise.all([at.environment.close(), twin.close(), world.close()])
    }
  },
)
