import { expect } from '@jest/globals'
import type { Archive } from '../../audit/record/archive.ts'
import { chained, noHash } from '../../audit/record/chain.ts'
import { columnsOf } from '../../audit/record/columns.ts'
import type { AuditEvent } from '../../audit/record/event.ts'
import { insertStatement, type Row, type Value } from '../../audit/record/sql.ts'
import type { RunQuery } from '../../audit/record/store.ts'
import { listVerifiedRuns } from '../../audit/report/listed.ts'
import { html, markupText } from '../../audit/report/markup.ts'
import { listRecoveries } from '../../audit/report/recoveries.ts'
import { queryOf } from '../../audit/site/request.ts'
import { readRecordPage } from '../../audit/site/site.ts'
import { withAuditor } from '../../audit/verify/auditor.ts'
import { isTampered } from '../../audit/verify/integrity.ts'
import { verify, type VerifyOptions } from '../../audit/verify/verify.ts'

/** Ways to tamper with a sealed run, in SQL that both databases understand, and what readers must then say. */

type Sql = (sql: string, ...values: Value[]) => Promise<readonly Row[]>
type Tampering = (run: string, sql: Sql) => Promise<unknown>

/** Runs statements in which each `?` is the run's key. */
const statements =
  (...all: readonly string[]): Tampering =>
  async (run, sql) => {
    for (const one of all) await sql(one, ...Array.from(one.matchAll(/\?/g), () => run))
  }

const setEvents = (change: string, which: string) =>
  statements(`update events set ${change} where run = ? and ${which}`)
const setSeal = (change: string) => statements(`update checkpoints set ${change} where run = ?`)

/** Replaces a run's events, with columns and hashes that match them. */
const rewritten =
  (change: (events: readonly AuditEvent[]) => readonly object[]): Tampering =>
  async (run, sql) => {
    const rows = await sql('select text from events where run = ? order by seq', run)
    await sql('delete from events where run = ?', run)
    let prev = noHash
    for (const [at, one] of change(rows.map(({ text }) => JSON.parse(String(text)))).entries()) {
      const { event, text, hash } = chained(one as AuditEvent, at + 1, prev)
      const insert = insertStatement('events', { ...columnsOf(event), hash, text })
      await sql(insert.sql, ...insert.values)
      prev = hash
    }
  }

const withData = (name: string, data: object) =>
  rewritten((events) =>
    events.map((one) => (one.name === name ? { ...one, data: { ...one.data, ...data } } : one)),
  )

const both =
  (...all: readonly Tampering[]): Tampering =>
  async (run, sql) => {
    for (const one of all) await one(run, sql)
  }

const [start, middle, end] = [`name = 'run.began'`, `name = 'action.done'`, `name = 'run.ended'`]
const deleteEvents = statements('delete from events where run = ?', 'delete from uses where run = ?')
const deleteSeal = statements('delete from checkpoints where run = ?')
const ofRun = 'sha256 in (select sha256 from uses where run = ?)'

export const tamperings: Readonly<Record<string, Tampering>> = {
  ...Object.fromEntries([
    ...Object.entries({ start, middle, end }).flatMap(([part, which]) => [
      [`${part}: deleted`, statements(`delete from events where run = ? and ${which}`)],
      [`${part}: invalid JSON`, setEvents(`text = substr(text, 2)`, which)],
      [`${part}: null`, setEvents(`text = 'null'`, which)],
      [`${part}: other data`, setEvents(`text = replace(text, '"data":', '"data":{},"old":')`, which)],
      [`${part}: renumbered`, setEvents('seq = seq + 100000', which)],
      [`${part}: moved to another run`, setEvents(`run = 'FORGED'`, which)],
    ]),
    ...['id', 'workflow', 'name', 'at', 'person', 'runbook', 'cluster', 'outcome', 'words', 'hash'].map(
      (column) => [`column ${column}`, setEvents(`${column} = 'FORGED'`, start)],
    ),
    ...['person', 'runbook', 'cluster', 'words'].map((column) => [
      `column ${column} emptied`,
      setEvents(`${column} = null`, start),
    ]),
    ...['kind', 'run', 'hash', 'signature', 'public_key', 'text'].map((column) => [
      `seal: column ${column}`,
      setSeal(`${column} = 'FORGED'`),
    ]),
  ]),
  'two events swapped': both(
    setEvents('seq = 100000', 'seq = 2'),
    setEvents('seq = 2', 'seq = 3'),
    setEvents('seq = 3', 'seq = 100000'),
  ),
  'called a plan': setEvents(`text = replace(text, '"outcome":"done"', '"outcome":"planned"')`, end),
  'rewritten as a plan': withData('run.ended', { outcome: 'planned' }),
  'rewritten as an inspection elsewhere': withData('run.began', {
    runbook: 'etcd-inspect',
    cluster: 'FORGED',
  }),
  'rewritten with another title': withData('run.began', { title: 'FORGED', reason: 'FORGED' }),
  'rewritten with an earlier end': withData('run.ended', { endedMs: 0, outputs: { summary: 'FORGED' } }),
  'rewritten with other outputs': withData('action.done', { output: {} }),
  'rewritten with wrong types': withData('run.began', {
    title: { toString: 1 },
    hash: 1,
    lock: 1,
    alerts: 1,
  }),
  'a second end appended': rewritten((events) => [
    ...events,
    { ...events.find(({ name }) => name === 'run.ended'), id: 'FORGED' },
  ]),
  'all events deleted': deleteEvents,
  'deleted with its seal': both(deleteEvents, deleteSeal),
  'rewritten without its seal': both(withData('action.done', { output: {} }), deleteSeal),
  'seal: column seq': setSeal('seq = 1'),
  'seal: column n': setSeal('n = n + 100000'),
  'seal: another cluster': setSeal(`text = replace(text, '"cluster":"', '"cluster":"FORGED')`),
  'blobs deleted': statements(`delete from blobs where ${ofRun}`),
  'blobs damaged': statements(`update blobs set gzip = 1 - gzip where ${ofRun}`),
  'uses deleted': statements('delete from uses where run = ?'),
}

const filters: readonly RunQuery[] = [
  {},
  { cluster: 'demo' },
  { person: 'ADA' },
  { outcome: 'done' },
  { text: 'demo' },
  { sinceMs: 1, untilMs: Date.UTC(2100, 0) },
]

export type Readings = Awaited<ReturnType<typeof readAll>>

export const readAll = async (store: Archive, trust: VerifyOptions) => ({
  recoveries: (await listRecoveries(store, {}, trust)).recoveries,
  lists: await withAuditor(store, trust, async (auditor) => {
    const lists = []
    for (const filter of filters) lists.push((await listVerifiedRuns(auditor, filter)).runs)
    return lists
  }),
})

/** Expects each run that a list had before to be there unchanged, or to be flagged. Then reads every page. */
export async function expectFlagged(store: Archive, trust: VerifyOptions, run: string, before: Readings) {
  const now = await readAll(store, trust)
  const { workflow = '' } = before.lists[0]?.find((row) => row.run === run) ?? {}
  const hasVanished = (await store.runs({ run })).total === 0 && !now.lists[0]?.some((row) => row.run === run)
  const lists = [now.recoveries, ...now.lists]
  for (const [at, rows] of [before.recoveries, ...before.lists].entries()) {
    const flags = (lists[at] ?? []).map(({ integrity }) => isTampered(integrity))
    expect(flags).toEqual(flags.toSorted((a, b) => Number(b) - Number(a)))
    for (const old of rows) {
      const row = lists[at]?.find((one) => one.run === (old.run === run && hasVanished ? '' : old.run))
      const isFlagged = isTampered(row?.integrity) || row?.doubts?.some((one) => isTampered(one.integrity))
      if (old.run === run)
        expect([at, row?.integrity]).toEqual([at, expect.stringMatching(/modified|missing/)])
      else if (!isFlagged) expect(row).toEqual(old)
    }
  }
  const { wrong } = await verify(store, trust)
  expect(wrong.map((one) => one.workflow)).toContain(hasVanished ? undefined : workflow)

  const other = before.recoveries.find((row) => row.run !== run)?.run ?? ''
  const isRecovery = before.recoveries.some((row) => row.run === run)
  const own = ['', '/events', '/report.md', '/report.html', '/report.json', '/bundle'].map(
    (part) => `runs/${run}${part}`,
  )
  const flagged = [
    ...['runs', 'durations'],
    ...(isRecovery ? ['recoveries?since=2020-01-01', 'recoveries?since=2020-01-01&format=csv'] : []),
    ...(hasVanished ? [] : [...own, `compare?a=${other}&b=${run}`]),
  ]
  for (const address of [...flagged, `runs/${other}`]) {
    const [path = '', search] = address.split('?')
    const request = { path: path.split('/'), query: queryOf(new URLSearchParams(search)) }
    const page = await readRecordPage(store, { verify: trust }, request, undefined)
    const text = 'title' in page ? markupText(html`${page.title}${page.content}`) : page.body
    if (!flagged.includes(address)) continue
    const opening =
      typeof text === 'string' ? text.replace(/^\uFEFF.*|<style>[^]*<\/style>/, '').split('FORGED') : []
    // A run that exists only by tampering has no other name than the forged one.
    const [lead] = now.lists[0]?.some((row) => row.run === 'FORGED') ? [opening.join('')] : opening
    expect([address, lead?.slice(0, 1000)]).toEqual([address, expect.stringMatching(/modified|missing/i)])
  }
}
