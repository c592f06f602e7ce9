import { orElse } from '../../dsl/util/attempt.ts'
import { defined, recordOf } from '../../dsl/util/json.ts'
import { sha256 } from './chain.ts'
import { type Database, isSameRow, type Row, statement, type Steps } from './sql.ts'
import type { RunListing } from './store.ts'

/**
 * The columns by which lists find a run. A seal signs their digest, so that a list can tell whether it misses a run
 * without reading the events of every run.
 */

/** A run as the indexes have it now. */
export interface StoredListing extends RunListing {
  readonly workflow?: string
  /** The number of the last event. 0 if the first one is missing. */
  readonly events: number
}

/** One query for each index that the filters use, so that a damaged index is noticed too. */
const queries = (condition: string) => [
  `select run, at, workflow, (select max(m.seq) from events m where m.run = f.run) as events
   from events f where seq = 1 ${condition}`,
  `select run, name, seq, at, runbook, cluster, outcome, words from events where words is not null ${condition}`,
  `select distinct person, run from events where person is not null ${condition}`,
]

/** The last reading. Every row is read again each time, and a digest is reused only for identical rows. */
let digested = new Map<string, { readonly rows: readonly Row[]; readonly listing: StoredListing }>()

/** Reads the listing of every run, without `program`. */
export async function readListings(database: Database): Promise<ReadonlyMap<string, StoredListing>> {
  const byRun = new Map<string, Row[]>()
  for (const sql of queries(''))
    for (const row of await database.read(sql)) {
      const run = String(row['run'])
      if (!byRun.get(run)?.push(row)) byRun.set(run, [row])
    }
  const [before, listings] = [digested, new Map<string, StoredListing>()]
  digested = new Map()
  for (const [run, rows] of byRun) {
    const known = before.get(run)
    const isSame =
      known?.rows.length === rows.length && rows.every((row, at) => isSameRow(row, known.rows[at]))
    const now = isSame ? known : { rows, listing: listingOf(rows) }
    digested.set(run, now)
    listings.set(run, now.listing)
  }
  return listings
}

/** Reads the listing that a run's seal signs. */
export function* listingSteps(run: string): Steps<RunListing> {
  const rows: Row[] = []
  for (const sql of queries('and run = ?')) rows.push(...(yield statement(sql, run)))
  const [began] = yield statement(
    `select text from events where run = ? and words is not null and name = 'run.began' order by seq limit 1`,
    run,
  )
  const { program } = recordOf(recordOf(orElse(() => JSON.parse(String(began?.['text']))))['data'])
  const { workflow: _workflow, events: _events, ...listing } = listingOf(rows)
  return { ...listing, ...(typeof program === 'string' && { program }) }
}

/** Existing seals depend on these columns and their order. */
const signedColumns = ['workflow', 'name', 'seq', 'at', 'runbook', 'cluster', 'outcome', 'words', 'person']

function listingOf(rows: readonly Row[]): StoredListing {
  const first = rows.find((row) => 'events' in row)
  const start = ['run.began', 'run.refused']
    .map((name) => rows.find((row) => row['name'] === name))
    .find(Boolean)
  const lines = rows.map((row) => JSON.stringify(signedColumns.map((column) => row[column] ?? null)))
  return {
    digest: sha256(lines.toSorted().join('\n')),
    events: Number(first?.['events'] ?? 0),
    ...defined({
      workflow: textIn(first, 'workflow'),
      began: textIn(first, 'at'),
      ended: textIn(
        rows.find((row) => row['name'] === 'run.ended'),
        'at',
      ),
      runbook: textIn(start, 'runbook'),
      cluster: textIn(start, 'cluster'),
    }),
  }
}

function textIn(row: Row | undefined, column: string): string | undefined {
  const value = row?.[column]
  return typeof value === 'string' ? value : undefined
}
