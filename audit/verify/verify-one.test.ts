import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { record } from '../../test/support/record.ts'
import type { Archive } from '../record/archive.ts'
import { seal } from './seal.ts'
import { openSealKey } from './seal-key.ts'
import type { Row } from '../record/sql.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import { verifyRun } from './verify-one.ts'

let directory: string
let store: Archive
let trust: { trusted: string[] }
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-one-'))
  store = openSqliteStore(join(directory, 'audit.db'))
  const key = openSealKey(join(directory, 'seal.pem'))
  trust = { trusted: [key.publicKey] }
  for (const run of ['r1', 'r2']) {
    await record(store, { run, prints: `printed by ${run}\n`.repeat(100) })
    await seal(store, run, key)
  }
  await record(store, { run: 'r3', open: true })
})
afterAll(async () => {
  await store.close()
  rmSync(directory, { recursive: true })
})

test('a run is verified with its own checkpoints and blobs', async () => {
  expect(await verifyRun(store, 'r2', trust)).toMatchObject({
    ok: true,
    events: 6,
    checkpoints: 1,
    wrong: [],
  })
})

test('a run without a seal has a note', async () => {
  const { ok, checkpoints, notes } = await verifyRun(store, 'r3')
  expect([ok, checkpoints, notes[0]?.message]).toEqual([true, 0, expect.stringContaining('not sealed')])
})

test('a changed event is found in its run and not in another', async () => {
  const changed: Archive = {
    ...store,
    snapshot: undefined,
    async *eventRows(run) {
      for await (const row of store.eventRows(run))
        yield run === 'r2' ? { ...row, text: String(row['text']).replace('"etcd-1"', '"etcd-9"') } : row
    },
  }
  expect((await verifyRun(changed, 'r1', trust)).ok).toBe(true)
  const { ok, wrong } = await verifyRun(changed, 'r2', trust)
  expect([ok, wrong[0]?.run]).toEqual([false, 'r2'])
  expect(wrong[0]?.message).toContain('its hash is')
})

const withBlobs = (change: (row: Row) => readonly Row[]): Archive => ({
  ...store,
  snapshot: undefined,
  async *blobRows(run) {
    for await (const row of store.blobRows(run)) yield* change(row)
  },
})

test.each<[string, (row: Row) => readonly Row[], string]>([
  ['missing', () => [], 'is missing'],
  ['changed', (row) => [{ ...row, gzip: 0, content: Buffer.from('x') }], 'does not match its digest'],
])('a %s blob is found', async (_what, change, message) => {
  const { wrong } = await verifyRun(withBlobs(change), 'r1')
  expect(wrong[0]?.message).toContain(message)
})

test('a blob and its event that are written during a verification raise no alarm', async () => {
  const racing = (view: Archive): Archive => ({
    ...view,
    snapshot: view.snapshot && (async () => racing(await (view.snapshot?.() ?? view))),
    async *blobRows(run) {
      yield* view.blobRows(run)
      await record(store, { run: 'r3', open: true, commands: 3, prints: 'late' })
    },
  })
  expect(await verifyRun(racing(store), 'r3')).toMatchObject({ ok: true, events: 5 })
  expect(await verifyRun(store, 'r3')).toMatchObject({ ok: true, events: 7 })
})
