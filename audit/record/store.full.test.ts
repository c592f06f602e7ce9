import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { type PostgresServer, startPostgres, whyNoPostgres } from '../../lab/postgres.ts'
import { all, record, recordedEvents } from '../../test/support/record.ts'
import type { Archive } from './archive.ts'
import type { NewEvent } from './event.ts'
import { link, noHash, sha256 } from './chain.ts'
import { openStore } from './open.ts'
import { preparePostgres } from './postgres.ts'
import { seal } from '../verify/seal.ts'
import { openSealKey } from '../verify/seal-key.ts'
import { verify } from '../verify/verify.ts'
import { StoreError } from './store.ts'

let directory: string
let postgres: PostgresServer | undefined
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-record-'))
  if (whyNoPostgres() !== undefined) return
  postgres = await startPostgres()
  await preparePostgres(await postgres.createDatabase('prepared'), 'worker')
})
afterAll(async () => {
  rmSync(directory, { recursive: true })
  await postgres?.stop()
})

let count = 0
const newFile = async (): Promise<string> => join(directory, `record-${++count}`, 'audit.db')
/** Creates a database and connects as a worker, whose role can only read and insert. */
const newDatabase = async (): Promise<string> => {
  const name = `record_${++count}`
  if (postgres === undefined) throw new Error(whyNoPostgres())
  await postgres.createDatabase(name, 'prepared')
  return postgres.url(name, 'worker')
}

const cancelAsked = (run: string): NewEvent => ({
  run,
  workflow: `etcd-recover-${run}`,
  id: 'late',
  at: '2026-03-02T00:00:00.000Z',
  name: 'run.cancelAsked',
  data: { entry: {} },
})

const stores = [
  { kind: 'SQLite', newPlace: newFile, describe },
  {
    kind: 'Postgres',
    newPlace: newDatabase,
    describe: whyNoPostgres() === undefined ? describe : describe.skip,
  },
]

for (const { kind, newPlace, describe } of stores) {
  describe(`a store in ${kind}`, () => {
    let place: string
    let store: Archive
    beforeEach(async () => {
      place = await newPlace()
      store = await openStore(place)
    })
    afterEach(() => store.close())

    test('returns appended events as a chain', async () => {
      await record(store, { run: 'r1', prints: 'all of it' })
      const events = await all(store.events('r1'))
      expect(events.map(({ event }) => event.seq)).toEqual([1, 2, 3, 4, 5, 6])
      expect(events.map(({ event }) => event.name).at(-1)).toBe('run.ended')
      expect(await all(store.events('r1', 4))).toEqual(events.slice(4))
      let prev = noHash
      for (const { event, text, hash } of events) {
        expect(JSON.parse(text)).toEqual(event)
        expect(hash).toBe(link(prev, text))
        prev = hash
      }
    })

    test('skips an event whose ID exists, even with other content', async () => {
      const program = await store.putBlob(Buffer.from('{}'))
      const events = recordedEvents({ run: 'r1', program })
      await store.append(events.slice(0, 3))
      await store.append(events.map((event) => ({ ...event, at: '2030-01-01T00:00:00.000Z' })))
      const kept = await all(store.events('r1'))
      expect(kept).toHaveLength(events.length)
      expect(kept.filter(({ event }) => event.at.startsWith('2030'))).toHaveLength(events.length - 3)
      expect(kept.map(({ event }) => event.seq)).toEqual(events.map((_, index) => index + 1))
    })

    test('preserves every text: NUL, lone surrogates, quotes, line breaks', async () => {
      const odd = 'a\0b\uD800c"\'\n\u2028\\ ü 💾'
      const program = await store.putBlob(Buffer.from('{}'))
      await store.append(
        recordedEvents({ run: 'r1', program, runbook: odd, reason: odd, by: odd, message: odd }),
      )
      const [first] = await all(store.events('r1'))
      expect(first?.event).toMatchObject({ workflow: `${odd}-r1`, data: { reason: odd, by: odd } })
      const { runs } = await store.runs({ text: 'ü 💾' })
      expect(runs).toMatchObject([{ began: { by: odd }, ended: { message: odd } }])
    })

    test('stores each blob once', async () => {
      const large = Buffer.from('line\n'.repeat(100_000))
      const random = Buffer.from(Array.from({ length: 256 }, (_, index) => (index * 167 + 13) % 256))
      for (const content of [large, random, Buffer.alloc(0)]) {
        const digest = await store.putBlob(content)
        expect(digest).toBe(sha256(content))
        expect(await store.putBlob(content)).toBe(digest)
        expect(content.equals((await store.blob(digest)) ?? Buffer.from('nothing'))).toBe(true)
      }
      expect(await store.blob(noHash)).toBeUndefined()
    })

    test('refuses only the event whose blob is missing', async () => {
      const program = await store.putBlob(Buffer.from('{}'))
      const good = store.append(recordedEvents({ run: 'good', program }))
      const bad = store.append(recordedEvents({ run: 'bad', program: sha256('never put') }))
      await expect(bad).rejects.toThrow(StoreError)
      await expect(bad).rejects.toThrow(/references blob .* Store the blob first/)
      await good
      expect(await all(store.events('bad'))).toEqual([])
      expect(await all(store.events('good'))).toHaveLength(6)
    })

    test('keeps the order of each run when many calls come at once', async () => {
      const program = await store.putBlob(Buffer.from('{}'))
      const events = ['a', 'b', 'c'].flatMap((run) => recordedEvents({ run, program, commands: 20 }))
      await Promise.all(events.map((event) => store.append([event])))
      for (const run of ['a', 'b', 'c']) {
        const kept = await all(store.events(run))
        expect(kept.map(({ event }) => event.id)).toEqual(
          events.filter((event) => event.run === run).map(({ id }) => id),
        )
      }
    })

    test('lets several processes write the same run', async () => {
      await store.putBlob(Buffer.from('{}'))
      const writers = [1, 2, 3].map((number) =>
        fork(join(__dirname, '../../dist/bench/writer.js'), [place, 'same', `w${number}`, '60'], {
          silent: true,
        }),
      )
      const codes = await Promise.all(
        writers.map(async (writer) => ((await once(writer, 'exit')) as [number])[0]),
      )
      expect(codes).toEqual([0, 0, 0])
      const kept = await all(store.events('same'))
      expect(kept).toHaveLength(180)
      expect(kept.map(({ event }) => event.seq)).toEqual(kept.map((_, index) => index + 1))
      let prev = noHash
      for (const { text, hash } of kept) {
        expect(hash).toBe(link(prev, text))
        prev = hash
      }
    })

    test('verifies a snapshot while others write', async () => {
      const key = openSealKey(join(directory, 'seal.pem'))
      await record(store, { run: 'r1' })
      await seal(store, 'r1', key)
      const source: Archive = {
        ...store,
        snapshot: async () => {
          const snapshot = await store.snapshot?.()
          if (snapshot === undefined) throw new Error('a store has snapshots')
          await record(store, { run: 'r2', prints: 'new' })
          await seal(store, 'r2', key)
          await store.append([cancelAsked('r1')])
          return snapshot
        },
      }
      expect(await verify(source, { trusted: [key.publicKey] })).toMatchObject({
        ok: true,
        events: 6,
        checkpoints: 1,
      })
      expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({
        ok: true,
        events: 13,
        checkpoints: 2,
      })
    })

    test('seals the same events only once, and later events again', async () => {
      const key = openSealKey(join(directory, 'seal.pem'))
      for (const run of ['r1', 'r2']) await record(store, { run })
      const other = await openStore(place)
      const made = await Promise.all(
        ['r1', 'r2', 'r1', 'nobody'].flatMap((run) => [seal(store, run, key), seal(other, run, key)]),
      )
      await other.close()
      expect(made.filter((checkpoint) => checkpoint !== undefined)).toHaveLength(2)
      await store.append([cancelAsked('r1')])
      expect((await seal(store, 'r1', key))?.checkpoint).toMatchObject({
        n: 3,
        kind: 'sealed',
        run: 'r1',
        seq: 7,
      })
      expect((await all(store.checkpoints())).map(({ checkpoint }) => checkpoint.n)).toEqual([1, 2, 3])
      expect((await all(store.checkpoints('r2'))).map(({ checkpoint }) => checkpoint.run)).toEqual(['r2'])
      expect((await store.runs({ run: 'r1' })).runs).toMatchObject([{ events: 7, sealed: 7 }])
      expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({
        ok: true,
        events: 13,
        checkpoints: 3,
        wrong: [],
        notes: [],
      })
    })
  })

  describe(`the list of runs in ${kind}`, () => {
    const hour = 3_600_000
    let store: Archive
    beforeAll(async () => {
      store = await openStore(await newPlace())
      await record(store, {
        run: 'r1',
        beganMs: hour,
        cluster: 'prod',
        by: 'anna',
        reason: 'Disk 100% full',
      })
      await record(store, { run: 'r2', beganMs: 2 * hour, cluster: 'lab', by: 'ben', decidedBy: 'anna' })
      await record(store, {
        run: 'r3',
        beganMs: 3 * hour,
        runbook: 'etcd-backup',
        outcome: 'failed',
        message: 'No quorum',
      })
      await record(store, { run: 'r4', beganMs: 4 * hour, cluster: 'lab', by: 'cleo', open: true })
    })
    afterAll(() => store.close())

    test.each([
      ['shows all runs, newest first', {}, ['r4', 'r3', 'r2', 'r1']],
      ['filters by cluster', { cluster: 'lab' }, ['r4', 'r2']],
      ['filters by runbook', { runbook: 'etcd-backup' }, ['r3']],
      ['filters by key', { run: 'r2' }, ['r2']],
      ['filters by a person who started or decided', { person: 'anna' }, ['r3', 'r2', 'r1']],
      ['filters by outcome', { outcome: 'done' }, ['r2', 'r1']],
      ['filters open runs', { outcome: 'open' }, ['r4']],
      ['filters by earliest start', { sinceMs: 3 * hour }, ['r4', 'r3']],
      ['filters by latest start', { untilMs: 3 * hour }, ['r2', 'r1']],
      ['searches the reason, ignoring case', { text: 'disk 100% FULL' }, ['r1']],
      ['searches the message', { text: 'no quo' }, ['r3']],
      ['searches the ID', { text: 'backup-r3' }, ['r3']],
      ['takes wildcards literally', { text: 'd_sk' }, []],
      [
        'filters by kinds',
        {
          among: [
            { runbook: 'etcd-backup', cluster: 'none' },
            { runbook: 'etcd-backup', cluster: 'prod' },
          ],
        },
        ['r3'],
      ],
      ['shows nothing for no kinds', { among: [] }, []],
      ['combines filters', { cluster: 'lab', person: 'anna' }, ['r2']],
    ])('%s', async (_what, query, found) => {
      const page = await store.runs(query)
      expect(page.runs.map(({ run }) => run)).toEqual(found)
      expect(page.total).toBe(found.length)
      expect(page.next).toBeUndefined()
    })

    test("finds a cluster's recent runs as it finds those of all clusters", async () => {
      const expected = (await store.recentRuns(5)).filter(({ cluster }) => cluster === 'prod')
      expect(expected).not.toEqual([])
      expect(await store.recentRuns(5, 'prod')).toEqual(expected)
    })

    test('tells the kinds of its runs, and the events with a name', async () => {
      expect(await store.runKinds()).toContainEqual({ runbook: 'etcd-backup', cluster: 'prod' })
      expect(await store.eventsNamed('r3', ['run.ended', 'run.admitted'])).toMatchObject([
        { name: 'run.ended' },
      ])
    })

    test('includes how a run began and ended', async () => {
      const [newest, failed] = (await store.runs()).runs
      expect(newest).toMatchObject({
        run: 'r4',
        beganMs: 4 * hour,
        began: { by: 'cleo' },
        events: 5,
        sealed: 0,
      })
      expect(newest?.ended).toBeUndefined()
      expect(failed).toMatchObject({
        workflow: 'etcd-backup-r3',
        ended: { outcome: 'failed', message: 'No quorum' },
      })
    })

    test('has pages, even when several runs began at the same time', async () => {
      for (const run of ['s1', 's2', 's3']) await record(store, { run, beganMs: 2 * hour })
      const pages: string[][] = []
      let after: string | undefined
      do {
        const page = await store.runs({ limit: 2, ...(after !== undefined && { after }) })
        expect(page.total).toBe(7)
        pages.push(page.runs.map(({ run }) => run))
        after = page.next
      } while (after !== undefined)
      expect(pages).toEqual([['r4', 'r3'], ['s3', 's2'], ['s1', 'r2'], ['r1']])
    })

    test('includes a run whose beginning is not on record', async () => {
      await store.append([
        {
          run: 'r5',
          workflow: 'w5',
          id: 'x',
          at: new Date(9 * hour).toISOString(),
          name: 'run.cancelAsked',
          data: { entry: {} },
        },
      ])
      const [newest] = (await store.runs()).runs
      expect(newest).toEqual({ run: 'r5', workflow: 'w5', beganMs: 9 * hour, events: 1, sealed: 0 })
    })

    test('includes a run that was refused at its start', async () => {
      const data = { runbook: 'etcd-recovr', inputs: {}, by: 'dora' }
      const at = new Date(9 * hour).toISOString()
      await store.append([{ run: 'r6', workflow: 'w6', id: 'refused', at, name: 'run.refused', data }])
      for (const query of [{ person: 'dora' }, { runbook: 'etcd-recovr' }, { text: 'recovr' }])
        expect((await store.runs(query)).runs).toEqual([
          { run: 'r6', workflow: 'w6', beganMs: 9 * hour, events: 1, sealed: 0, requester: { by: 'dora' } },
        ])
    })

    test('refuses an invalid cursor', async () => {
      await expect(store.runs({ after: 'nonsense' })).rejects.toThrow(/The cursor "nonsense" is invalid/)
    })
  })
}
