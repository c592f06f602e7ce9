import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals'
import { all, record } from '../../test/support/record.ts'
import { until } from '../../test/support/until.ts'
import { openSqliteStore } from './sqlite.ts'
import { openFile, type SqliteFile } from '../../test/support/sqlite-file.ts'

let directory: string
let path: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-record-'))
  path = join(directory, 'deep', 'record', 'audit.db')
})
afterEach(() => rmSync(directory, { recursive: true }))

test('only the owner may access the file and its directory', async () => {
  const store = openSqliteStore(path)
  await record(store, { run: 'r1' })
  const mode = (of: string): string => (statSync(of).mode & 0o777).toString(8)
  expect([mode(dirname(path)), mode(path), mode(`${path}-wal`)]).toEqual(['700', '600', '600'])
  await store.close()
})

test('the data is there after reopening, also read-only', async () => {
  const store = openSqliteStore(path)
  await record(store, { run: 'r1' })
  await store.close()
  const again = openSqliteStore(path, { readOnly: true })
  expect(await all(again.events('r1'))).toHaveLength(6)
  await expect(record(again, { run: 'r2' })).rejects.toThrow(/cannot be read or written: .*readonly/)
  await again.close()
})

test('a write-ahead log keeps readers from blocking writers', async () => {
  const store = openSqliteStore(path)
  await record(store, { run: 'r1' })
  await store.close()
  const settings = openFile(path)
  expect(settings.pragma('journal_mode', { simple: true })).toBe('wal')
  settings.close()
})

test.each([
  [
    'a newer schema version',
    (file: SqliteFile) => file.pragma('user_version = 99'),
    /has schema version 99.*or a newer one/,
  ],
  [
    'a SQLite file of another application',
    (file: SqliteFile) => file.pragma('application_id = 7'),
    /is a SQLite file that belongs to another application/,
  ],
])('%s is refused', async (_what, change, sentence) => {
  await openSqliteStore(path).close()
  const file = openFile(path)
  change(file)
  file.close()
  expect(() => openSqliteStore(path)).toThrow(sentence)
})

test('the file of another application stays as it is', () => {
  path = join(directory, 'other.db')
  const file = openFile(path)
  file.exec('create table theirs (id integer)')
  expect(() => openSqliteStore(path)).toThrow(/another application/)
  expect(file.pragma('journal_mode', { simple: true })).toBe('delete')
  file.close()
})

test('another kind of file is refused', () => {
  path = join(directory, 'text')
  writeFileSync(path, 'not a database, but long enough to be looked at as one '.repeat(100))
  expect(() => openSqliteStore(path)).toThrow(/It is not a SQLite file\. Choose a different path/)
})

test('opening read-only does not create a missing file', () => {
  expect(() => openSqliteStore(path, { readOnly: true })).toThrow(/cannot be read or written/)
})

test('an entry that somebody changed is named, with the command that finds all of them', async () => {
  const store = openSqliteStore(path)
  await record(store, { run: 'r1' })
  const file = openFile(path)
  file.exec("drop trigger events_no_update; update events set text = 'no JSON'")
  file.close()
  const advice = /An entry in the audit log in .* is not valid JSON. Run `quorate audit verify`/
  await expect(all(store.events('r1'))).rejects.toThrow(advice)
  expect((await store.runs()).runs).toMatchObject([{ run: 'r1', isDamaged: true }])
  await store.close()
})

test('nothing can be changed or deleted', async () => {
  const store = openSqliteStore(path)
  await record(store, { run: 'r1' })
  await store.close()
  chmodSync(path, 0o600)
  const file = openFile(path)
  for (const table of ['events', 'blobs', 'uses']) {
    expect(() => file.exec(`update ${table} set rowid = rowid + 1000`)).toThrow(/never changed/)
    expect(() => file.exec(`delete from ${table}`)).toThrow(
      /leaves the record only after|refers to this blob/,
    )
  }
  file.close()
})

describe('a file that another process holds', () => {
  let other: SqliteFile
  const held = (busyMs: number) => {
    const store = openSqliteStore(path, { busyMs })
    other = openFile(path)
    other.exec('begin immediate')
    return store
  }
  afterEach(() => other.close())

  test('makes a writer wait without blocking its process', async () => {
    const store = held(10_000)
    let ticks = 0
    const ticking = setInterval(() => ticks++, 10)
    const written = record(store, { run: 'r1' })
    await until('the process to go on', () => Promise.resolve(ticks > 20), 10_000, 10)
    other.exec('commit')
    await written
    clearInterval(ticking)
    expect((await all(store.events('r1'))).length).toBeGreaterThan(0)
    await store.close()
  })

  test('is reported after the timeout', async () => {
    const store = held(200)
    await expect(record(store, { run: 'r1' })).rejects.toThrow(/Another process has held a lock on it/)
    await store.close()
  })
})
