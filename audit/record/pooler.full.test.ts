import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type PostgresServer, query, startPostgres, whyNoPooler, whyNoPostgres } from '../../lab/postgres.ts'
import { startPooler } from '../../test/support/pooler.ts'
import { all, record } from '../../test/support/record.ts'
import { openPostgresStore, preparePostgres } from './postgres.ts'
import { sampled } from '../../test/support/breadth.ts'

const describeHere = (whyNoPostgres() ?? whyNoPooler()) === undefined ? describe : describe.skip

describeHere('the record in Postgres, behind PgBouncer', () => {
  let server: PostgresServer
  beforeAll(async () => {
    server = await startPostgres()
    // The store must work in spite of these settings.
    await query(server.url('postgres'), `alter system set synchronous_commit = off`)
    await query(server.url('postgres'), 'select pg_reload_conf()')
  })
  afterAll(() => server.stop())

  const poolers: readonly (readonly [string, readonly string[]])[] = [
    ['transaction', []],
    ['transaction', ['ignore_startup_parameters = options']],
    ['session', []],
  ]
  test.each(sampled(poolers, 2))('that pools by %s %j', async (by, more) => {
    const name = `by_${by}_${more.length}`
    const users = ['postgres', 'worker']
    const pooler = await startPooler(server, users, [`pool_mode = ${by}`, 'default_pool_size = 2', ...more])
    await server.createDatabase(name)
    await preparePostgres(pooler.url(name), 'worker')
    const store = await openPostgresStore(pooler.url(name, 'worker'))
    await Promise.all(['r1', 'r2', 'r3', 'r4', 'r5'].map((run) => record(store, { run })))
    expect(await all(store.events('r5'))).toHaveLength(6)
    expect((await store.runs()).total).toBe(5)

    const reader = await openPostgresStore(pooler.url(name, 'worker'), { readOnly: true })
    expect((await reader.runs()).total).toBe(5)
    await expect(record(reader, { run: 'r6' })).rejects.toThrow(/read-only transaction/)
    await Promise.all([store.close(), reader.close()])
    await pooler.stop()
  })
})
