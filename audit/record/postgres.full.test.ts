import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type PostgresServer, query, startPostgres, whyNoPostgres } from '../../lab/postgres.ts'
import { all, record } from '../../test/support/record.ts'
import type { Archive } from './archive.ts'
import { openPostgresStore, preparePostgres } from './postgres.ts'
import { hold, release, removeRuns } from '../verify/retention.ts'
import { seal } from '../verify/seal.ts'
import { nameSealKey, openRecordKey } from '../verify/record-key.ts'
import { openSealKey, type SealKey } from '../verify/seal-key.ts'
import { verify } from '../verify/verify.ts'

const describeHere = whyNoPostgres() === undefined ? describe : describe.skip

describeHere('the record in Postgres', () => {
  let server: PostgresServer
  let directory: string
  let key: SealKey
  let owner: string
  let worker: string
  let store: Archive
  let count = 0
  const makeRecord = async (): Promise<void> => {
    const name = `record_${++count}`
    owner = await server.createDatabase(name)
    worker = server.url(name, 'worker')
    await preparePostgres(owner, 'worker')
    store = await openPostgresStore(worker)
    await record(store, { run: 'r1', prints: 'only r1' })
    await seal(store, 'r1', key)
  }
  beforeAll(async () => {
    server = await startPostgres()
    directory = mkdtempSync(join(tmpdir(), 'quorate-record-'))
    key = openSealKey(join(directory, 'seal.pem'))
    await makeRecord()
  })
  afterAll(async () => {
    await store.close()
    await server.stop()
    rmSync(directory, { recursive: true })
  })
  const tables = ['events', 'blobs', 'uses', 'checkpoints']

  test('a role that is missing, or has no rights, is told so', async () => {
    await query(owner, 'create role plain login')
    await query(owner, 'create database of_plain owner plain')
    await expect(preparePostgres(server.url('of_plain', 'plain'), 'next')).rejects.toThrow(
      '`create role "next" login`',
    )
    const reader = await openPostgresStore(owner.replace('postgres@', 'plain@'), { readOnly: true })
    await expect(reader.notes.read('inventory')).rejects.toThrow('has no access to the schema')
    await reader.close()
  })

  test.each(
    tables.flatMap((table) => [
      `update quorate_audit.${table} set ${table === 'blobs' || table === 'uses' ? 'sha256' : 'hash'} = 'x'`,
      `delete from quorate_audit.${table}`,
      `truncate quorate_audit.${table} cascade`,
      `alter table quorate_audit.${table} disable trigger all`,
      `alter table quorate_audit.${table} add column more text`,
      `drop table quorate_audit.${table} cascade`,
      `drop trigger ${table}_no_${table === 'checkpoints' ? 'change' : 'update'} on quorate_audit.${table}`,
    ]),
  )('a worker cannot %s', async (sql) => {
    await expect(query(worker, sql)).rejects.toThrow(/permission denied|must be owner/)
  })

  test.each([
    `create or replace function quorate_audit.never_changed() returns trigger language plpgsql as 'begin return old; end'`,
    `create table quorate_audit.more (x text)`,
    `alter schema quorate_audit rename to other`,
    `comment on schema quorate_audit is 'x'`,
    `set session_replication_role = replica`,
    `set role postgres`,
  ])('a worker cannot %s', async (sql) => {
    await expect(query(worker, sql)).rejects.toThrow(/permission denied|must be owner/)
  })

  test.each(tables)('triggers keep the owner from changing or emptying %s', async (table) => {
    const column = table === 'blobs' || table === 'uses' ? 'sha256' : 'hash'
    await expect(query(owner, `update quorate_audit.${table} set ${column} = ${column}`)).rejects.toThrow(
      /never changed/,
    )
    await expect(query(owner, `truncate quorate_audit.${table} cascade`)).rejects.toThrow(/never changed/)
    await expect(query(owner, `delete from quorate_audit.${table}`)).rejects.toThrow(
      /never changed|leaves the record only after|a run on record refers to this blob/,
    )
  })

  describe('with a new database for each test', () => {
    beforeEach(async () => {
      await store.close()
      await makeRecord()
    })

    test('only the owner can remove runs, and no held ones', async () => {
      const removal = { what: { runs: ['r1'] }, dryRun: false, reason: 'a year is over', by: 'gc' }
      await expect(removeRuns(store, key, removal)).rejects.toThrow(
        /permission denied for table events.* connect as the owner/,
      )
      expect(await all(store.checkpoints())).toHaveLength(1)
      await hold(store, 'r1', key, { reason: 'the regulator asks', by: 'anna' })

      const asOwner = await openPostgresStore(owner)
      expect((await removeRuns(asOwner, key, removal)).kept).toEqual([
        { run: 'r1', workflow: 'etcd-recover-r1', why: 'It is on hold: the regulator asks.' },
      ])
      await release(store, 'r1', key, { reason: 'closed', by: 'anna' })
      expect((await removeRuns(asOwner, key, removal)).removed.map(({ run }) => run)).toEqual(['r1'])
      await asOwner.close()
      expect(await all(store.events('r1'))).toEqual([])
      expect(await all(store.blobRows())).toEqual([])
      expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({
        ok: true,
        checkpoints: 4,
        wrong: [],
      })
    })

    test('verification finds a change made without triggers', async () => {
      await query(owner, `alter table quorate_audit.events disable trigger all`)
      await query(owner, `update quorate_audit.events set at = '2020-01-01T00:00:00.000Z' where seq = 3`)
      const { wrong } = await verify(store)
      expect(wrong[0]).toMatchObject({
        run: 'r1',
        seq: 3,
        message: expect.stringMatching(/the column "at" is "2020/),
      })
    })

    test('preparing it again, also for another role, keeps the data', async () => {
      await preparePostgres(owner, 'Worker "two"')
      await preparePostgres(owner, 'worker')
      expect(await all(store.events('r1'))).toHaveLength(6)
    })

    test('a database without notes, as version 0.2.0 prepared it, opens, and gets them for all its roles', async () => {
      await query(owner, 'drop table quorate_audit.notes')
      const earlier = await openPostgresStore(worker)
      expect([await earlier.notes.isReady(), await earlier.notes.read('inventory')]).toEqual([false, []])
      await expect(earlier.notes.add('inventory', 'a')).rejects.toThrow('`quorate audit prepare` again')
      await preparePostgres(owner, 'another')
      await Promise.all([earlier, store, earlier].map(({ notes }) => notes.add('inventory', 'a')))
      expect((await earlier.notes.read('inventory', 2)).map(({ n }) => n)).toEqual([2, 3])
      await expect(query(owner, 'delete from quorate_audit.notes')).rejects.toThrow('never changed')
      await earlier.close()
    })

    test('a record that names its key takes no other, and one that names none warns', async () => {
      const said: string[] = []
      const open = (name: string) => openRecordKey(store, join(directory, name), (line) => said.push(line))
      const other = await open('other.pem')
      await nameSealKey(store, key)
      expect((await open('seal.pem')).fingerprint).toBe(key.fingerprint)
      await expect(open('other.pem')).rejects.toThrow(`contains the key ${other.fingerprint}`)
      await expect(open('none.pem')).rejects.toThrow('none.pem does not exist')
      await nameSealKey(store, other)
      await open('other.pem')
      expect(said).toEqual([expect.stringContaining('each machine signs with its own')])
    })

    test('a read-only store refuses writes', async () => {
      const reader = await openPostgresStore(worker, { readOnly: true })
      expect((await reader.runs()).total).toBe(1)
      await expect(record(reader, { run: 'r2' })).rejects.toThrow(/read-only transaction.* opened read-only/)
      await reader.close()
    })

    test.each([
      [
        'a database without tables',
        async () => server.createDatabase(`bare_${++count}`),
        /has not been prepared\. The database owner must run `quorate audit prepare`/,
      ],
      [
        'another schema version',
        async () => {
          await query(owner, `comment on schema quorate_audit is 'The record of Quorate, version 9'`)
          return worker
        },
        /has schema version "The record of Quorate, version 9", but this version of Quorate supports/,
      ],
      [
        'a missing database',
        async () => server.url('nowhere'),
        /database "nowhere" does not exist\. Create that database/,
      ],
      [
        'a closed port',
        async () => 'postgres://anna:secret@127.0.0.1:1/audit',
        /postgres:\/\/anna@127\.0\.0\.1:1\/audit cannot .*ECONNREFUSED.* Start the server/,
      ],
    ])('%s is reported with advice', async (_what, place, sentence) => {
      const url = await place()
      await expect(openPostgresStore(url)).rejects.toThrow(sentence)
      await expect(openPostgresStore(url)).rejects.not.toThrow(/secret/)
    })

    test('a connection that breaks while it is in use fails its query, and not the process', async () => {
      const snapshot = await store.snapshot?.()
      await query(
        owner,
        `select pg_terminate_backend(pid, 5000) from pg_stat_activity where usename = 'worker'`,
      )
      await expect(all(snapshot?.keys() ?? store.keys())).rejects.toThrow('cannot be read or written')
      await snapshot?.close()
    })

    test('a broken connection is replaced', async () => {
      await query(owner, `select pg_terminate_backend(pid) from pg_stat_activity where usename = 'worker'`)
      await record(store, { run: 'r2' }).catch(() => undefined)
      await record(store, { run: 'r2' })
      expect(await all(store.events('r2'))).toHaveLength(6)
    })

    test('acknowledged events survive a crash of the server, which is reported', async () => {
      await record(store, { run: 'before' })
      const back = await server.kill()
      const error: unknown = await record(store, { run: 'meanwhile' }).catch((reason: unknown) => reason)
      await back()
      expect(String(error)).toMatch(/^StoreError: .*postgres:\/\/worker@.* (ENOENT|ECONNREFUSED|terminat)/)
      expect(await all(store.events('before'))).toHaveLength(6)
      expect(await all(store.events('meanwhile'))).toHaveLength(0)
      await record(store, { run: 'meanwhile' })
      expect(await all(store.events('meanwhile'))).toHaveLength(6)
    })
  })
})
