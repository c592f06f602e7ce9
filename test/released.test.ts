import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { openBundle } from '../audit/verify/bundle-read.ts'
import { reportBuilder } from '../audit/report/build.ts'
import { markdownReport } from '../audit/report/markdown.ts'
import { removeRuns } from '../audit/verify/retention.ts'
import { seal } from '../audit/verify/seal.ts'
import { openSealKey } from '../audit/verify/seal-key.ts'
import { openSqliteStore } from '../audit/record/sqlite.ts'
import { verify } from '../audit/verify/verify.ts'
import { openChatStore } from '../chatops/core/store.ts'
import { loadOwn } from '../worker/own-actions.ts'
import { startLabActions } from './support/lab-actions.ts'
import { all, record } from './support/record.ts'
import { openFile } from './support/sqlite-file.ts'

/**
 * The files in `released/` were written by the released version 004bc7e, and those in `635f835/` by that version. This
 * version must read and extend them.
 */

let directory: string
const file = (name: string): string => join(directory, name)
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-released-'))
  cpSync(join(__dirname, 'released'), directory, { recursive: true })
  // Git does not store this mode.
  chmodSync(file('seal.pem'), 0o600)
})
afterEach(() => rmSync(directory, { recursive: true }))

test('a record can be verified, extended and sealed', async () => {
  const key = openSealKey(file('seal.pem'))
  const store = openSqliteStore(file('record.db'))
  const { runs } = await store.runs({})
  expect(runs.map(({ run, ended }) => [run, ended?.outcome])).toEqual([
    ['sealed', 'done'],
    ['open', undefined],
  ])
  const events = await all(store.events('sealed'))
  expect(events).toHaveLength(7)
  expect(events[0]?.event.data).toMatchObject({ reason: 'größer als früher' })
  const printed = events.flatMap(({ event }) => (event.name === 'command.done' ? [event.data.stdout] : []))
  const blob = await store.blob(printed.at(-1)?.blob ?? '')
  expect(Buffer.from(blob ?? []).toString()).toBe('a line\n'.repeat(200))

  await store.notes.add('inventory', 'a note')
  expect(await store.notes.read('inventory')).toEqual([{ n: 1, text: 'a note' }])
  await record(store, { run: 'new' })
  await seal(store, 'new', key)
  expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({ ok: true, wrong: [] })
  const removing = { what: { runs: ['sealed'] }, dryRun: true, reason: 'a year is over', by: 'gc' }
  expect(JSON.stringify(await removeRuns(store, key, removing))).toContain('the regulator asks')
  await store.close()

  // The database file alone must be complete.
  rmSync(file('record.db-wal'), { force: true })
  const copy = openFile(file('record.db'))
  expect(copy.prepare('select count(distinct run) from events').pluck().get()).toBe(3)
  copy.close()
})

test('a record has no changes of the inventory, also for a reader', async () => {
  const store = openSqliteStore(file('record.db'), { readOnly: true })
  expect(await store.notes.read('inventory')).toEqual([])
  await store.close()
})

test('a bundle can be verified', async () => {
  const key = openSealKey(file('seal.pem'))
  const verified = await verify(await openBundle(file('sealed.quorate')), { trusted: [key.publicKey] })
  expect(verified).toMatchObject({ ok: true, events: 7, wrong: [] })
})

// Each run followed a backup, nine more writes and the loss of the data, at `lostMs` by the clock of the test.
test.each([
  ['635f835/recovery-from-snapshot', 1_798_289_782_703, 'snapshot'],
  ['635f835/recovery-from-survivor', 1_798_289_807_630, 'survivor'],
  ['recovery-from-survivor', 1_798_290_940_869, 'survivor'],
])('the record of %s gets a true report', async (name, lostMs, kind) => {
  const bundle = await openBundle(file(`${name}.quorate-audit`))
  const builder = reportBuilder()
  for await (const { text } of bundle.eventRows(bundle.run ?? '')) builder.add(JSON.parse(String(text)))
  const report = builder.report(await verify(bundle))
  const { recovery, cluster, margin = [], answer, verification } = report ?? {}
  expect(verification?.ok).toBe(true)
  expect(recovery?.stopped.earliestMs).toBeLessThan(lostMs)
  expect(recovery?.stopped.latestMs).toBeGreaterThan(lostMs)
  expect(recovery?.source?.kind).toBe(kind)
  expect([margin[0]?.margin, margin.at(-1)?.margin]).toEqual([-2, 1])
  expect(cluster?.before.members.map(({ healthy }) => healthy)).toEqual([false, false, false])
  expect(answer?.lost[0]).toMatch(/^an unknown number of writes/)
  const [ticket] = markdownReport(report as never, 0).split('\n---\n')
  expect(ticket).toMatch(
    /the disks are gone.*data gone.*Without writes\*\*: at least .*new cluster ID.*grace.*approve/s,
  )
  // Only the runs from a survivor had a probe. Their approval alone took five seconds.
  expect(answer?.availability?.writes.longestGapMs ?? Infinity).toBeGreaterThan(5000)
  expect(ticket).not.toMatch(/unavailable never|none failed/)
})

test('a chat store contains its people, events and messages', () => {
  const { people, platform, close } = openChatStore(file('chat.db'))
  expect(people.operatorOf('matrix:@ada:example.org')).toBe('ada')
  expect(people.attempts(9)).toMatchObject([{ text: 'abort all', why: 'is nobody here' }])
  const matrix = platform('matrix')
  expect(matrix.open().map(({ id }) => id)).toEqual(['$2'])
  expect(matrix.cursor()).toBe('s42')
  expect([matrix.posted('key-1'), matrix.posted('key-2'), matrix.posted('key-3')]).toEqual([
    { id: '$m1' },
    'begun',
    undefined,
  ])
  expect(matrix.keyOf('$m1')).toBe('key-1')
  expect(matrix.kept('followed').get('run-1')).toMatchObject({ status: '$m1' })
  matrix.done('$2')
  expect(matrix.open()).toEqual([])
  close()
  expect(existsSync(file('chat.db'))).toBe(true)
})

test('own actions and a kind can be loaded', async () => {
  const { actions, kinds, problems } = await loadOwn([file('635f835/actions')], catalogue)
  expect(problems).toEqual([])
  expect([actions.length, kinds.length]).toEqual([3, 1])
})

test('a backup is found and verified', async () => {
  const backup = `\n    backup: { host: h1, directory: ${file('635f835/backup')} }`
  const actions = await startLabActions({
    members: 1,
    spares: 0,
    inventory: (text) => text.replace(/^ {2}demo:.*$/m, (line) => `${line}${backup}`),
  })
  try {
    const { backups } = await actions.act('backup.list')
    expect(backups).toMatchObject([{ revision: 2, keys: 5 }])
    expect(await actions.act('snapshot.verify', { host: 'h1', path: backups[0].path })).toMatchObject({
      ok: true,
      revision: 2,
    })
  } finally {
    await actions.close()
  }
})
