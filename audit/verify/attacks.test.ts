import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { all, record, recordedEvents } from '../../test/support/record.ts'
import { type Anchor, anchorLine, readAnchors } from './anchor-line.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { link, noHash, signed } from '../record/chain.ts'
import type { AuditEvent } from '../record/event.ts'
import { hold, release, removeRuns } from './retention.ts'
import { seal } from './seal.ts'
import { openSealKey, type SealKey } from './seal-key.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import type { Checkpoint, Verification } from '../record/store.ts'
import { verify } from './verify.ts'
import { openFile, type SqliteFile } from '../../test/support/sqlite-file.ts'

// Each test modifies a real file, acting as an attacker who has write access and knows the format.

let directory: string
let original: string
let key: SealKey
let anchors: readonly Anchor[]
const wish = { reason: 'the regulator asks', by: 'anna' }

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-attacks-'))
  original = join(directory, 'original.db')
  key = openSealKey(join(directory, 'seal.pem'))
  await write(original, key, 'etcd-recover')
  const store = openSqliteStore(original)
  anchors = readAnchors((await all(store.checkpoints())).map(anchorLine).join('\n'))
  await store.close()
})
afterAll(() => rmSync(directory, { recursive: true }))

/**
 * Writes five runs: a and b are sealed and share a program, b is also on hold, c was removed, d is active, and
 * the last event of e is not sealed.
 */
async function write(path: string, key: SealKey, runbook: string): Promise<void> {
  const store = openSqliteStore(path)
  await record(store, { run: 'c', runbook: 'other', beganMs: 1, prints: 'only c printed this' })
  await seal(store, 'c', key)
  await record(store, {
    run: 'a',
    runbook,
    decidedBy: 'ben',
    prints: 'all that a printed, over and over\n'.repeat(50),
  })
  await seal(store, 'a', key)
  await removeRuns(store, key, { what: { runs: ['c'] }, dryRun: false, reason: 'a year is over', by: 'gc' })
  await record(store, { run: 'd', runbook, open: true })
  await record(store, { run: 'b', runbook, prints: 'b' })
  await hold(store, 'b', key, wish)
  await seal(store, 'b', key)
  await record(store, { run: 'e', runbook })
  await seal(store, 'e', key)
  await store.append([
    {
      run: 'e',
      workflow: `${runbook}-e`,
      id: 'late',
      at: '2026-03-02T00:00:00.000Z',
      name: 'run.cancelAsked',
      data: { entry: {} },
    },
  ])
  await store.close()
}

const trusting = (): { readonly trusted: readonly string[] } => ({ trusted: [key.publicKey] })

let copies = 0

/** Verifies a copy of the file after an attack on it. */
async function after(
  attack: (file: SqliteFile) => void,
  options: Parameters<typeof verify>[1] = trusting(),
): Promise<Verification> {
  const copy = join(directory, `copy-${copies++}.db`)
  copyFileSync(original, copy)
  const file = openFile(copy)
  file.pragma('foreign_keys = off')
  for (const name of file.prepare(`select name from sqlite_master where type = 'trigger'`).pluck().all())
    file.exec(`drop trigger "${name}"`)
  attack(file)
  file.close()
  const store = openSqliteStore(copy, { readOnly: true })
  try {
    return await verify(store, options)
  } finally {
    await store.close()
  }
}

test('an unchanged record is valid, with notes', async () => {
  const said = await after(() => undefined, { ...trusting(), anchors })
  expect(said).toMatchObject({
    ok: true,
    checkpoints: 6,
    anchored: 6,
    wrong: [],
    signers: [{ fingerprint: key.fingerprint, trusted: true }],
  })
  expect(said.notes.map(({ run, message }) => `${run}: ${message}`)).toEqual([
    expect.stringMatching(/^c: The run was removed on 20\d\d-\d\d-\d\d by gc: a year is over\.$/),
    'e: Events 7 and later were added after the run was sealed and are not sealed yet.',
    'd: The run has not finished and is not sealed yet.',
  ])
})

test('a key that is known only from the log verifies nothing', async () => {
  const said = await after(() => undefined, {})
  expect(said).toMatchObject({ ok: false, wrong: [], signers: [{ trusted: false }] })
  expect(said.notes[0]?.message).toMatch(
    /Checkpoint 1 is signed with the key [0-9a-f]{64}, which is known only from the audit log/,
  )
})

describe('a change of any column is found', () => {
  // Reading the schema covers columns that are added later.
  const columns = ((): (readonly [string, string])[] => {
    const place = mkdtempSync(join(tmpdir(), 'quorate-schema-'))
    void openSqliteStore(join(place, 'empty.db')).close()
    const file = openFile(join(place, 'empty.db'))
    const found = file
      .prepare(
        `select m.name, c.name from sqlite_master m, pragma_table_info(m.name) c where m.type = 'table'`,
      )
      .raw()
      .all()
    file.close()
    rmSync(place, { recursive: true })
    return found
  })()

  test('the schema has these tables', () => {
    expect(new Set(columns.map(([table]) => table))).toEqual(
      new Set(['events', 'blobs', 'uses', 'checkpoints', 'notes']),
    )
  })

  // Notes belong to no run, and no seal covers them. docs/how-to/audit.md says so.
  test.each(columns.filter(([table]) => table !== 'notes'))('%s.%s', async (table, column) => {
    const file = openFile(original)
    const rows = file.prepare(`select rowid as place, * from ${table}`).all()
    file.close()
    expect(rows.length).toBeGreaterThan(2)
    const some = rows.filter((_, index) => index % Math.ceil(rows.length / 8) === 0)
    for (const { place, run, seq } of some) {
      const said = await after((file) => change(file, table, column, place))
      expect({ place, ok: said.ok }).toEqual({ place, ok: false })
      const identifies = ['run', 'seq'].includes(column)
      if (table === 'events' && !identifies) expect(said.wrong[0]).toMatchObject({ run, seq })
    }
  })

  function change(file: SqliteFile, table: string, column: string, place: number): void {
    const old = file.prepare(`select "${column}" from ${table} where rowid = ?`).pluck().get(place)
    file.prepare(`update ${table} set "${column}" = ? where rowid = ?`).run(changed(column, old), place)
  }

  function changed(column: string, value: unknown): unknown {
    if (column === 'gzip') return value === 1 ? 0 : 1
    if (typeof value === 'number') return value + 1000
    if (ArrayBuffer.isView(value))
      return Buffer.from(
        (value as Uint8Array).map((byte, index) => (index === value.byteLength - 1 ? byte ^ 1 : byte)),
      )
    // A single letter in the middle is harder to notice than invalid text.
    const text = typeof value === 'string' ? value : ''
    const middle = Math.floor(text.length / 2)
    return `${text.slice(0, middle)}${text.charAt(middle) === 'q' ? 'z' : 'q'}${text.slice(middle + 1)}`
  }
})

const first = (said: Verification): unknown => [
  said.wrong[0]?.run,
  said.wrong[0]?.seq,
  said.wrong[0]?.message,
]

describe('attacks on the events of a run', () => {
  test.each<[string, (file: SqliteFile) => void, number, RegExp]>([
    [
      'one deleted',
      (file) => file.exec(`delete from events where run = 'a' and seq = 3`),
      3,
      /Event 3 is missing\. The next one is event 4/,
    ],
    [
      'the first deleted',
      (file) => file.exec(`delete from events where run = 'a' and seq = 1`),
      1,
      /Event 1 is missing/,
    ],
    [
      'one deleted, and the others moved up',
      (file) =>
        file.exec(
          `delete from events where run = 'a' and seq = 3; update events set seq = seq - 1 where run = 'a' and seq > 3`,
        ),
      3,
      /Event 3 is missing/,
    ],
    [
      'two swapped',
      (file) =>
        file.exec(`update events set seq = 100 where run = 'a' and seq = 2; update events set seq = 2 where run = 'a' and seq = 3;
          update events set seq = 3 where run = 'a' and seq = 100`),
      2,
      /Event 2 is missing\. The next one is event 3/,
    ],
    [
      'one duplicated',
      (file) => again(file, 'a', 3, `'twice'`),
      8,
      /Found event 3 where event 8 was expected/,
    ],
    [
      'all of them deleted',
      (file) => file.exec(`delete from events where run = 'a'`),
      1,
      /Event 1 is missing: checkpoint 2 covers 7 events/,
    ],
    [
      'the last deleted',
      (file) => file.exec(`delete from events where run = 'a' and seq = 7`),
      7,
      /Event 7 is missing: checkpoint 2/,
    ],
    [
      'one changed with its hash',
      (file) => rewrite(file, 'a', (event) => (event.seq === 3 ? told(event) : event), 3),
      4,
      /Event 4 .*its hash is .* but should be/,
    ],
    [
      'one changed with all hashes after it',
      (file) => rewrite(file, 'a', (event) => (event.seq === 3 ? told(event) : event)),
      7,
      /The events up to 7 were rewritten: checkpoint 2/,
    ],
    [
      'all of another run in its place',
      (file) => rename(file, 'd', 'a'),
      6,
      /Event 6 is missing: checkpoint 2/,
    ],
    ['one inserted, and all hashes after it', insert, 7, /The events up to 7 were rewritten/],
    [
      'the same JSON with an extra blank',
      (file) =>
        file.exec(
          `update events set text = replace(text, '{"action"', '{ "action"') where run = 'a' and seq = 2`,
        ),
      2,
      /its text is invalid/,
    ],
  ])('%s', async (_what, attack, seq, message) => {
    expect(first(await after(attack))).toEqual(['a', seq, expect.stringMatching(message)])
  })

  function told<Event extends AuditEvent>(event: Event): Event {
    return { ...event, at: '2020-01-01T00:00:00.000Z' }
  }

  function again(file: SqliteFile, run: string, seq: number, id: string): void {
    file.exec(`create temp table one as select * from events where run = '${run}' and seq = ${seq};
      update one set id = ${id}, seq = 8; insert into events select * from one`)
  }

  /** Rewrites events so that columns, text and hashes stay consistent. Rows after `until` are left unchanged. */
  function rewrite(
    file: SqliteFile,
    run: string,
    change: (event: AuditEvent) => AuditEvent,
    until = Number.MAX_SAFE_INTEGER,
  ): void {
    let prev = noHash
    const rows = file.prepare('select seq, text from events where run = ? order by seq').all(run)
    for (const { seq, text } of rows) {
      const event = change(JSON.parse(text) as AuditEvent)
      prev = link(prev, canonicalText(event))
      if (seq <= until)
        file
          .prepare('update events set id = ?, name = ?, at = ?, text = ?, hash = ? where run = ? and seq = ?')
          .run(event.id, event.name, event.at, canonicalText(event), prev, run, seq)
    }
  }

  function rename(file: SqliteFile, from: string, to: string): void {
    file.exec(`delete from events where run = '${to}'; update events set run = '${to}' where run = '${from}'`)
    file.exec(
      `update events set workflow = replace(workflow, '-${from}', '-${to}'), words = replace(words, '-${from}', '-${to}')`,
    )
    rewrite(file, to, (event) => ({
      ...event,
      run: to,
      workflow: event.workflow.replace(`-${from}`, `-${to}`),
    }))
  }

  function insert(file: SqliteFile): void {
    file.exec(
      `update events set seq = seq + 100 where run = 'a' and seq >= 4; update events set seq = seq - 99 where run = 'a' and seq > 100`,
    )
    file.exec(`insert into events select run, 4, 'inserted', workflow, 'guard.passed', at, person, runbook, cluster, outcome, words, 'x' || hash, text
      from events where run = 'a' and seq = 3`)
    const place = new Map<string, number>()
    rewrite(file, 'a', (event) => {
      place.set(event.run, (place.get(event.run) ?? 0) + 1)
      const seq = place.get(event.run) ?? 0
      return seq === 4
        ? { ...event, seq, id: 'inserted', name: 'guard.passed', data: { asked: {} } }
        : { ...event, seq }
    })
  }
})

describe('attacks on blobs', () => {
  const printed = `(select sha256 from uses where run = 'a' and sha256 not in (select sha256 from uses where run = 'b'))`
  test.each<[string, string, string, number | undefined, RegExp]>([
    [
      'one deleted',
      `delete from blobs where sha256 in ${printed}`,
      'a',
      5,
      /Event 5 .*: the blob [0-9a-f]{64} is missing/,
    ],
    [
      'one with another content',
      `update blobs set content = x'00', gzip = 0 where sha256 in ${printed}`,
      'a',
      5,
      /Event 5 .*: the blob [0-9a-f]{64} does not match its digest/,
    ],
    [
      'a row of "uses" deleted',
      `delete from uses where run = 'a' and sha256 in ${printed}`,
      'a',
      undefined,
      /The "uses" table does not match/,
    ],
  ])('%s', async (_what, attack, run, seq, message) => {
    expect(first(await after((file) => file.exec(attack)))).toEqual([
      run,
      seq,
      expect.stringMatching(message),
    ])
  })
})

describe('attacks on checkpoints', () => {
  test.each<[string, string, number, RegExp]>([
    [
      'one deleted',
      'delete from checkpoints where n = 2',
      2,
      /Checkpoint 2 is missing: checkpoint 3 follows checkpoint 1/,
    ],
    [
      'one deleted, and the others moved up',
      'delete from checkpoints where n = 2; update checkpoints set n = n - 1 where n > 2',
      3,
      /Checkpoint 3: the column "n" is 2/,
    ],
    [
      'the signature of another',
      'update checkpoints set signature = (select signature from checkpoints where n = 3) where n = 2',
      2,
      /Checkpoint 2: its signature does not match/,
    ],
  ])('%s', async (_what, attack, n, message) => {
    const { wrong } = await after((file) => file.exec(attack))
    expect(wrong[0]).toMatchObject({ checkpoint: n, message: expect.stringMatching(message) })
  })

  test('all of them signed again with another key', async () => {
    const other = openSealKey(join(directory, 'other.pem'))
    const attack = (file: SqliteFile): void => signAgain(file, other, (checkpoint) => checkpoint)
    const said = await after(attack)
    expect(said.ok).toBe(false)
    expect(said.wrong[0]?.message).toMatch(/signed with the key [0-9a-f]{64}, which is not trusted/)
    for (const options of [{}, { isInstalled: (one: string) => one === key.fingerprint }])
      expect(await after(attack, options)).toMatchObject({ ok: false, signers: [{ trusted: false }] })
    expect((await after(attack, { ...trusting(), isInstalled: () => true })).ok).toBe(false)
    const anchored = await after(attack, { anchors })
    expect(anchored.wrong[0]?.message).toMatch(/but its anchor specifies the key/)
  })

  test('a run removed with a stolen key while it is held', async () => {
    const said = await after((file) => {
      signAgain(file, key, (checkpoint) =>
        checkpoint.n === 5 ? { ...checkpoint, kind: 'removed' } : checkpoint,
      )
      file.exec(`delete from events where run = 'b'; delete from uses where run = 'b'`)
    })
    expect(said.wrong[0]).toMatchObject({ run: 'b', checkpoint: 5 })
    expect(said.wrong[0]?.message).toBe(
      'Checkpoint 5 removed the run although checkpoint 4 had put it on hold.',
    )
  })

  function signAgain(file: SqliteFile, by: SealKey, change: (checkpoint: Checkpoint) => Checkpoint): void {
    let prev = noHash
    for (const { n, text } of file.prepare('select n, text from checkpoints order by n').all()) {
      const made = signed({ ...change(JSON.parse(text) as Checkpoint), prev }, by.sign)
      prev = made.hash
      file
        .prepare(
          'update checkpoints set kind = ?, text = ?, hash = ?, signature = ?, public_key = ? where n = ?',
        )
        .run(made.checkpoint.kind, made.text, made.hash, made.signature, made.publicKey, n)
    }
  }
})

describe('only an anchor reveals', () => {
  test('a run removed with its checkpoints', async () => {
    const cut = (file: SqliteFile): void => {
      file.exec(
        `delete from events where run = 'e'; delete from uses where run = 'e'; delete from checkpoints where run = 'e'`,
      )
    }
    expect((await after(cut)).ok).toBe(true)
    const said = await after(cut, { ...trusting(), anchors })
    expect(said.wrong).toEqual([
      {
        checkpoint: 6,
        run: 'e',
        message:
          'Checkpoint 6 of run e (events up to 6) has an anchor but is missing from the audit log: the log was truncated.',
      },
    ])
  })

  test('a record rewritten with a stolen key', async () => {
    const forged = join(directory, 'forged.db')
    await write(forged, key, 'etcd-inspect')
    const store = openSqliteStore(forged, { readOnly: true })
    expect(await verify(store, trusting())).toMatchObject({ ok: true, wrong: [] })
    const said = await verify(store, { ...trusting(), anchors })
    expect(said.ok).toBe(false)
    expect(said.wrong[0]?.message).toMatch(
      /Checkpoint 1 has the hash .*, but its anchor has .*: the audit log was rewritten/,
    )
    await store.close()
  })

  test('checkpoints after the last anchor are noted', async () => {
    const said = await after(() => undefined, { ...trusting(), anchors: anchors.slice(0, 4) })
    expect(said).toMatchObject({ ok: true, anchored: 4 })
    expect(said.notes[0]).toEqual({
      checkpoint: 5,
      message: '2 of 6 checkpoints have no matching anchor. The first is checkpoint 5.',
    })
  })
})

describe('verification cannot detect', () => {
  test('an end cut off before it was sealed', async () => {
    const said = await after((file) => file.exec(`delete from events where run = 'd' and seq > 2`), {
      anchors,
      ...trusting(),
    })
    expect(said.ok).toBe(true)
    expect(said.notes).toContainEqual(expect.objectContaining({ run: 'd', seq: 1 }))
  })
})

test('a released run may be removed, a held one may not, not even through SQL', async () => {
  const copy = join(directory, 'retention.db')
  copyFileSync(original, copy)
  const store = openSqliteStore(copy)
  const what = { runs: ['b', 'd', 'nobody'] }
  const asked = { what, dryRun: false, reason: 'asked for', by: 'anna' }
  expect(await removeRuns(store, key, asked)).toEqual({
    removed: [],
    kept: [
      { run: 'b', workflow: 'etcd-recover-b', why: 'It is on hold: the regulator asks.' },
      {
        run: 'd',
        workflow: 'etcd-recover-d',
        why: 'It has not finished, or its outcome is not in the audit log yet.',
      },
      { run: 'nobody', why: 'It is not in the audit log.' },
    ],
  })
  const file = openFile(copy)
  expect(() => file.exec(`delete from events where run = 'b'`)).toThrow(/never while it is held/)
  file.close()
  await expect(hold(store, 'b', key, wish)).rejects.toThrow('Run b is already on hold: the regulator asks.')
  await release(store, 'b', key, { reason: 'the case is closed', by: 'ben' })
  await expect(release(store, 'b', key, wish)).rejects.toThrow('Run b is not on hold.')

  const dry = await removeRuns(store, key, { ...asked, dryRun: true })
  expect(dry.removed.map(({ run }) => run)).toEqual(['b'])
  expect(await all(store.events('b'))).not.toEqual([])

  const done = await removeRuns(store, key, asked)
  expect(done.removed.map(({ run }) => run)).toEqual(['b'])
  expect(await all(store.events('b'))).toEqual([])
  // The output that only b had is gone. The program that it shares with others is still there.
  const blobs = await all(store.blobRows())
  expect(blobs).toHaveLength(2)
  expect(await verify(store, trusting())).toMatchObject({ ok: true, wrong: [] })
  const [event] = recordedEvents({ run: 'b', program: noHash })
  await expect(store.append(event === undefined ? [] : [event])).rejects.toThrow(
    /The run b was removed from the audit log/,
  )
  await store.close()
})

test('only runs above the age limit are removed', async () => {
  const path = join(directory, 'age.db')
  const store = openSqliteStore(path)
  const day = 86_400_000
  await record(store, { run: 'old', beganMs: Date.now() - 400 * day })
  await record(store, { run: 'oldest', beganMs: Date.now() - 500 * day, open: true })
  await record(store, { run: 'held', beganMs: Date.now() - 400 * day })
  await record(store, { run: 'young', beganMs: Date.now() - 300 * day })
  await hold(store, 'held', key, wish)
  const result = await removeRuns(store, key, {
    what: { olderThanMs: 365 * day },
    dryRun: false,
    reason: 'a year',
    by: 'gc',
  })
  expect(result.removed.map(({ run }) => run)).toEqual(['old'])
  expect(result.kept.map(({ run }) => run).toSorted()).toEqual(['held', 'oldest'])
  expect((await store.runs()).runs.map(({ run }) => run)).toEqual(['young', 'held', 'oldest'])
  await store.close()
})
