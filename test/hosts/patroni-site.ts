import { expect } from '@jest/globals'
import { eventually, until } from '../support/until.ts'
import { asPostgres, dataDir, otherSite, type PatroniWorld } from './patroni.ts'

/** Changes the role of a Patroni site as its operator would, and judges the result by PostgreSQL. */

/** Changes the dynamic configuration. A null removes a setting. */
export const patchConfig = (world: PatroniWorld, host: string, patch: object) =>
  eventually(async () => {
    const url = `http://${world.addressOf(host)}:8008/config`
    expect((await fetch(url, { method: 'PATCH', body: JSON.stringify(patch) })).status).toBe(200)
  })

const hasRow = async (world: PatroniWorld, host: string, id: number) =>
  (await world.says(host, `select true from orders where id = ${id}`)) === true

/** Inserts a row, and waits until it has reached all of `hosts`. */
export async function replicateRow(
  world: PatroniWorld,
  from: string,
  hosts: readonly string[] = world.servers,
) {
  const insert = 'insert into orders select least(min(id), 0) - 1 from orders returning id'
  const id = Number((await eventually(() => world.sql(from, insert)))[0])
  for (const host of hosts) await until(`row ${id} on ${host}`, () => hasRow(world, host, id), undefined, 500)
  return id
}

export async function primaryOfSite(world: PatroniWorld): Promise<string> {
  const roles = await Promise.all(world.servers.map(world.isPrimary))
  const primaries = world.servers.filter((_, at) => roles[at])
  expect(primaries).toHaveLength(1)
  return primaries[0] ?? ''
}

/** Promotes the site and adds two permanent slots. Returns a row that only this site has, and the logical slot holds. */
export async function promoteSite(world: PatroniWorld): Promise<number> {
  const slots = {
    archive: { type: 'physical' },
    cdc: { type: 'logical', database: 'postgres', plugin: 'test_decoding' },
  }
  await patchConfig(world, world.servers[0], { standby_cluster: null, slots })
  const primary = await eventually(() => primaryOfSite(world))
  // The other site goes on, so that following it again would take a rewind.
  await world.sql(otherSite, 'insert into orders select 1000000 + generate_series(1, 100)')
  const hasSlot = "select confirmed_flush_lsn is not null from pg_replication_slots where slot_name = 'cdc'"
  for (const host of world.servers)
    await until(`the slot on ${host}`, async () => (await world.says(host, hasSlot)) === true, undefined, 500)
  return replicateRow(world, primary)
}

/** Hands the writes over to the other site, and makes this one its standby. */
export async function demoteSite(world: PatroniWorld): Promise<void> {
  const primary = await primaryOfSite(world)
  await world.startOtherSite(`${asPostgres} pg_basebackup -h ${world.addressOf(primary)} -c fast -NR -D`)
  await replicateRow(world, primary, [otherSite, ...world.servers])
  await patchConfig(world, primary, { standby_cluster: { host: world.addressOf(otherSite), port: 5432 } })
  const isReplica = async () => (await world.says(primary, 'select pg_is_in_recovery()')) === true
  await until('the demotion', isReplica, undefined, 500)
  await world.sql(otherSite, 'select pg_promote()')
  await replicateRow(world, otherSite)
}

/** Patroni saves every configuration that it sees, and its log shows what it made of an earlier one. */
async function expectSavedRole(world: PatroniWorld, isStandby: boolean): Promise<void> {
  for (const host of world.servers) {
    const saved = await world.on(host, `cat ${dataDir}/patroni.dynamic.json`)
    expect([host, saved.includes('standby_cluster')]).toEqual([host, isStandby])
  }
}

/** `row` is from `promoteSite`. A slot that was dropped and created again would not have it. */
export async function expectPromoted(world: PatroniWorld, row: number): Promise<void> {
  const primary = await primaryOfSite(world)
  await replicateRow(world, primary)
  for (const host of world.servers) expect(await hasRow(world, host, row)).toBe(true)
  expect(await world.sql(primary, 'select id from orders where id > 1000000')).toEqual([])
  expect(await world.sql(primary, 'select slot_name from pg_replication_slots')).toContain('archive')
  const peek = "select data from pg_logical_slot_peek_changes('cdc', null, null)"
  expect(await eventually(() => world.sql(primary, peek))).toContain(
    `table public.orders: INSERT: id[integer]:${row}`,
  )
  await expectSavedRole(world, false)
}

/** A server that had been promoted for a moment would have a later timeline than the other site. */
export async function expectDemoted(world: PatroniWorld): Promise<void> {
  await replicateRow(world, otherSite)
  const [timeline] = await world.sql(otherSite, 'select left(pg_walfile_name(pg_current_wal_lsn()), 8)')
  for (const host of world.servers) {
    expect(await world.sql(host, 'select pg_is_in_recovery()')).toEqual([true])
    expect(
      await world.sql(
        host,
        `select * from pg_ls_dir('pg_wal') f where f ~ 'history$' and left(f, 8) > '${String(timeline)}'`,
      ),
    ).toEqual([])
  }
  await expectSavedRole(world, true)
}
