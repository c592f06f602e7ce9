// Chat platforms may deliver a message once, twice or not at all. Each message is therefore stored before it is
// acknowledged, and everything it triggers gets an ID derived from it, so a redelivered message maps to the same run.
import { closeSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Collections } from './collections.ts'
import { type ChatDatabase, openDatabase, disconnect, parseRow, texts } from './database.ts'
import { openPeople, peopleSchema } from './people.ts'
import type { ChatEvent } from './platform.ts'
import { makeDirectory } from '../../disk/durable.ts'

/**
 * The gateways' crash-safe state: received events, posted messages and enrolled users. All gateways on a machine share
 * one SQLite file with the enrollment commands.
 */
export type ChatStore = ReturnType<typeof openChatStore>

/**
 * Opens the database, creating it with owner-only permissions if needed. Throws if it has a different schema version or
 * is not writable.
 */
export function openChatStore(path: string) {
  makeDirectory(dirname(path), 0o700)
  closeSync(openSync(path, 'a', 0o600))
  const database = openDatabase(path)
  try {
    prepare(database, path)
  } catch (error) {
    database.close()
    throw error
  }
  return {
    people: openPeople(database),
    platform: (name: string) => openPlatformStore(database, name),
    /** True if a bot has ever run on this database. The bots of earlier releases left no `started` entry. */
    hasServed: (): boolean =>
      ['kept', 'heard', 'cursors', 'accounts'].some(
        (table) => texts(database, `select 1 from ${table} limit 1`).length > 0,
      ),
    close: () => disconnect(database),
  }
}

const schemaVersion = 1

const schema = `
create table if not exists heard (
  platform text not null, id text not null, at integer not null, json text not null,
  done integer not null default 0, primary key (platform, id)
) strict;
create index if not exists heard_open on heard (platform, at) where done = 0;
create table if not exists cursors (platform text not null primary key, cursor text not null) strict;
create table if not exists posted (
  platform text not null, key text not null, at integer not null, id text, primary key (platform, key)
) strict;
create index if not exists posted_id on posted (platform, id);
create table if not exists kept (
  platform text not null, kind text not null, key text not null, json text not null, until integer,
  primary key (platform, kind, key)
) strict;
${peopleSchema}`

function prepare(database: ChatDatabase, path: string): void {
  database.pragma('journal_mode = wal')
  database.pragma('synchronous = full')
  const version = database.pragma('user_version', { simple: true })
  if (version !== 0 && version !== schemaVersion)
    throw new Error(
      `${path} has schema version ${String(version)}, but this Quorate release supports version ${schemaVersion}. Use the release that wrote the file, or set QUORATE_STATE to another directory.`,
    )
  database.exec(schema)
  database.pragma(`user_version = ${schemaVersion}`)
}

/** No platform redelivers an event after this long. */
const REMEMBERED_MS = 30 * 24 * 3600_000

/** The events and messages of one platform. */
export type PlatformStore = ReturnType<typeof openPlatformStore>

function openPlatformStore(database: ChatDatabase, platform: string) {
  /** Runs a statement whose first parameter is the platform. Returns the number of changed rows. */
  const run = (sql: string, ...values: readonly (string | number | null)[]): number =>
    database.prepare(sql).run(platform, ...values).changes
  const select = (sql: string, ...values: readonly (string | number)[]) =>
    texts(database, sql, platform, ...values)

  const keep = database.transaction((events: readonly ChatEvent[], cursor: string | undefined) => {
    const insert = 'insert into heard (platform, id, at, json) values (?, ?, ?, ?) on conflict do nothing'
    const added = events.filter((event) => run(insert, event.id, event.atMs, JSON.stringify(event)) > 0)
    if (cursor !== undefined)
      run(
        'insert into cursors values (?, ?) on conflict (platform) do update set cursor = excluded.cursor',
        cursor,
      )
    if (added.length > 0) removeExpired(Date.now())
    return added
  })

  function removeExpired(nowMs: number): void {
    run('delete from heard where platform = ? and done = 1 and at < ?', nowMs - REMEMBERED_MS)
    run('delete from posted where platform = ? and at < ?', nowMs - REMEMBERED_MS)
    run('delete from kept where platform = ? and until < ?', nowMs)
  }

  return {
    /** Stores events along with their cursor. Returns the events that were not already stored. */
    keep: (events: readonly ChatEvent[], cursor: string | undefined): readonly ChatEvent[] =>
      keep.immediate(events, cursor),
    cursor: (): string | undefined => select('select cursor from cursors where platform = ?')[0],
    /** Returns the unhandled events, oldest first. */
    open(): readonly ChatEvent[] {
      const sql = 'select json from heard where platform = ? and done = 0 order by at, rowid'
      return select(sql).map(parseRow<ChatEvent>)
    },
    done: (id: string) => void run('update heard set done = 1 where platform = ? and id = ?', id),
    /** Returns the message posted with a key, or `begun` if a post was attempted and its result is unknown. */
    posted(key: string): { readonly id: string } | 'begun' | undefined {
      const [id] = select("select coalesce(id, '') from posted where platform = ? and key = ?", key)
      return id === undefined ? undefined : id === '' ? 'begun' : { id }
    },
    /** Stores the ID of the message posted with a key. Without an ID, records that an attempt is starting. */
    post(key: string, id: string | null = null): void {
      const sql =
        'insert into posted (platform, key, at, id) values (?, ?, ?, ?) on conflict (platform, key) do update set id = excluded.id'
      run(sql, key, Date.now(), id)
    },
    /** Returns the key that a message was posted with, or undefined if the bot did not post it. */
    keyOf: (message: string): string | undefined =>
      select('select key from posted where platform = ? and id = ?', message)[0],
    kept: <Kind extends keyof Collections>(kind: Kind) =>
      openCollection<Collections[Kind]>(database, platform, kind),
  }
}

/** A key-value collection whose entries can expire. */
export type Collection<Value> = ReturnType<typeof openCollection<Value>>

function openCollection<Value>(database: ChatDatabase, platform: string, kind: string) {
  const unexpired = 'from kept where platform = ? and kind = ? and coalesce(until, 9e15) >= ?'
  return {
    /** Stores a value, optionally expiring at `untilMs`. */
    put(key: string, value: Value, untilMs: number | null = null): void {
      const sql =
        'insert into kept values (?, ?, ?, ?, ?) on conflict (platform, kind, key) do update set json = excluded.json, until = excluded.until'
      database.prepare(sql).run(platform, kind, key, JSON.stringify(value), untilMs)
    },
    get(key: string): Value | undefined {
      const [json] = texts(database, `select json ${unexpired} and key = ?`, platform, kind, Date.now(), key)
      return json === undefined ? undefined : parseRow<Value>(json)
    },
    /** Oldest first. */
    all: (): readonly { readonly key: string; readonly value: Value }[] =>
      database
        .prepare(`select key, json ${unexpired} order by rowid`)
        .all(platform, kind, Date.now())
        .map(({ key, json }: { key: string; json: string }) => ({ key, value: parseRow<Value>(json) })),
    drop(key: string): void {
      database
        .prepare('delete from kept where platform = ? and kind = ? and key = ?')
        .run(platform, kind, key)
    },
  }
}
