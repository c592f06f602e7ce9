import { orElse } from '../../dsl/util/attempt.ts'
import { isAmong } from '../../dsl/policy/person.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { type Database, eventIn, number, placeholders, type Row, textColumn, type Value } from './sql.ts'
import {
  type RunKind,
  type RunPage,
  type RunQuery,
  type RunRow,
  StoreError,
  type RecentRun,
} from './store.ts'

/** Reads a page of runs, newest first. There is no table of runs: a run exists once it has a first event. */
export async function readRunsPage(database: Database, query: RunQuery): Promise<RunPage> {
  const limit = Math.max(1, Math.trunc(query.limit ?? 50))
  const { condition, values } = filters(query, await spellingsOf(database, query.person))
  const [counted] = await database.read(
    `select cast(count(*) as integer) as total from events f where ${condition}`,
    values,
  )
  const after = query.after === undefined ? undefined : decodeCursor(query.after)
  const rows = await database.read(
    `select p.run, p.workflow, p.at, ${columns.join(', ')} from (
       select f.run, f.workflow, f.at from events f
       where ${condition} ${after === undefined ? '' : 'and (f.at, f.run) < (?, ?)'}
       order by f.at desc, f.run desc limit ?
     ) p order by p.at desc, p.run desc`,
    [...values, ...(after ?? []), limit + 1],
  )
  const shown = rows.slice(0, limit)
  const last = shown.at(-1)
  return {
    runs: shown.map((row) => runRow(row)),
    total: counted === undefined ? 0 : number(counted, 'total'),
    ...(rows.length > limit && last !== undefined ? { next: encodeCursor(last) } : {}),
  }
}

/** Compares names here, because both databases fold only the case of ASCII letters. */
async function spellingsOf(database: Database, person: string | undefined) {
  if (person === undefined) return undefined
  const rows = await database.read('select distinct person from events where person is not null')
  return [person, ...rows.map((row) => textColumn(row, 'person')).filter((name) => isAmong(name, [person]))]
}

export async function runKinds(database: Database): Promise<readonly RunKind[]> {
  const rows = await database.read(
    `select distinct runbook, coalesce(cluster, '') as cluster from events where words is not null and runbook is not null`,
    [],
  )
  return rows.map((row) => ({ runbook: textColumn(row, 'runbook'), cluster: textColumn(row, 'cluster') }))
}

export async function recentRuns(
  database: Database,
  depth: number,
  cluster?: string,
): Promise<readonly RecentRun[]> {
  // An index by cluster would be a second way to find runs, and no seal would notice damage to it.
  const ofCluster = 'and run in (select run from events where words is not null and cluster = ?)'
  const rows = await database.read(
    `select r.*, (select f.workflow from events f where f.run = r.run and f.seq = 1) as workflow from (
       select g.*, row_number() over (partition by g.cluster, g.runbook order by g.began desc) as place from (
         select run, max(cluster) as cluster, max(runbook) as runbook, max(outcome) as outcome,
           min(at) as began, max(at) as ended
         from events where words is not null ${cluster === undefined ? '' : ofCluster} group by run
       ) g where g.cluster is not null and g.runbook is not null
         and coalesce(g.outcome, '') <> 'planned'
     ) r where r.place <= ? order by r.began desc`,
    cluster === undefined ? [depth] : [cluster, depth],
  )
  return rows.filter(hasValidTimes).map((row) => ({
    run: textColumn(row, 'run'),
    workflow: String(row['workflow']),
    runbook: textColumn(row, 'runbook'),
    cluster: textColumn(row, 'cluster'),
    beganMs: Date.parse(textColumn(row, 'began')),
    ...(row['outcome'] !== null && {
      ended: { outcome: textColumn(row, 'outcome'), atMs: Date.parse(textColumn(row, 'ended')) },
    }),
  }))
}

const hasValidTimes = ({ began, ended }: Row): boolean =>
  !Number.isNaN(Date.parse(String(began)) + Date.parse(String(ended)))

/** Details that the database looks up only for the runs on the page. */
const columns = [
  '(select max(m.seq) from events m where m.run = p.run) as events',
  `(select b.text from events b where b.words is not null and b.run = p.run and b.name = 'run.began'
    order by b.seq limit 1) as began`,
  `(select a.text from events a where a.run = p.run and a.id = 'run.admitted') as admitted`,
  `(select r.text from events r where r.words is not null and r.run = p.run and r.name = 'run.refused'
    order by r.seq limit 1) as refused`,
  `(select max(l.at) from events l where l.run = p.run and l.id > 'run.rechecked/' and l.id < 'run.rechecked0'
    and l.id like '%/same') as launched`,
  `(select e.text from events e where e.words is not null and e.run = p.run and e.name = 'run.ended'
    order by e.seq desc limit 1) as ended`,
  `(select s.seq from checkpoints s where s.run = p.run and s.kind = 'sealed' order by s.n desc limit 1) as sealed`,
  `(select h.text from checkpoints h where h.run = p.run and h.kind in ('held', 'released')
    order by h.n desc limit 1) as hold`,
] as const

/** A condition and its values. It is skipped if a value is missing. */
type Filter = readonly [condition: string, ...values: (Value | undefined)[]]

/** Builds the filters as subqueries, so that the database does not run one query per run. */
function filters(query: RunQuery, people: readonly string[] | undefined) {
  const { run, cluster, runbook, outcome, sinceMs, untilMs, text: search, among } = query
  const listed = 'f.run in (select x.run from events x where x.words is not null and'
  const ended = 'select x.run from events x where x.words is not null and x.outcome is not null'
  const pattern =
    search === undefined ? undefined : `%${search.toLowerCase().replaceAll(/[\\%_]/g, String.raw`\$&`)}%`
  const ofKinds = (kinds: readonly RunKind[]): Filter => {
    // The blank row keeps the list of values from being empty.
    const rows = [['', ''], ...kinds.map((kind) => [kind.runbook, kind.cluster])]
    const list = rows.map(() => '(?, ?)').join(', ')
    return [`${listed} (x.runbook, coalesce(x.cluster, '')) in (values ${list}))`, ...rows.flat()]
  }
  const all: readonly Filter[] = [
    ['(f.run = ? or f.workflow = ?)', run, run],
    [`${listed} x.cluster = ?)`, cluster],
    [`${listed} x.runbook = ?)`, runbook],
    [
      `f.run in (select x.run from events x where x.person in (${placeholders(people ?? [])}))`,
      ...(people ?? [undefined]),
    ],
    outcome === 'open' ? [`f.run not in (${ended})`] : [`${listed} x.outcome = ?)`, outcome],
    ...(among === undefined ? [] : [ofKinds(among)]),
    ['f.at >= ?', sinceMs === undefined ? undefined : new Date(sinceMs).toISOString()],
    ['f.at < ?', untilMs === undefined ? undefined : new Date(untilMs).toISOString()],
    [
      String.raw`(${listed} x.words like ? escape '\') or lower(f.workflow) like ? escape '\')`,
      pattern,
      pattern,
    ],
  ]
  const given = all.flatMap(([condition, ...values]) => {
    const known = values.filter((value) => value !== undefined)
    return known.length === values.length ? [{ condition, values: known }] : []
  })
  return {
    condition: ['f.seq = 1', ...given.map(({ condition }) => condition)].join(' and '),
    values: given.flatMap(({ values }) => values),
  }
}

function encodeCursor(row: Row): string {
  return Buffer.from(JSON.stringify([textColumn(row, 'at'), textColumn(row, 'run')])).toString('base64url')
}

function decodeCursor(cursor: string): readonly [string, string] {
  const decoded: unknown = orElse(() => JSON.parse(Buffer.from(cursor, 'base64url').toString()))
  if (Array.isArray(decoded) && typeof decoded[0] === 'string' && typeof decoded[1] === 'string')
    return [decoded[0], decoded[1]]
  throw new StoreError(`The cursor "${cursor}" is invalid. Use the \`next\` value from the previous page.`)
}

const [isText, isNumber] = [(value: unknown) => typeof value === 'string', Number.isFinite]
const isTextOrAbsent = (value: unknown) => value === undefined || isText(value)

/** The fields that lists compute with. */
const shapes: Readonly<Record<string, Readonly<Record<string, (value: unknown) => boolean>>>> = {
  began: { runbook: isText, title: isText, by: isText, cluster: isTextOrAbsent, reason: isTextOrAbsent },
  admitted: { by: isText },
  refused: { by: isText },
  ended: { outcome: isText, message: isText, startedMs: isNumber, endedMs: isNumber },
}

/** Leaves out what cannot be read, so that one damaged entry does not hide the other runs. */
function runRow(row: Row): RunRow {
  const names = ['began', 'admitted', 'refused', 'ended']
  const events = names.map((column) => {
    const event = row[column] === null ? undefined : eventIn(row[column])
    const data = recordOf(event?.data)
    const fits = Object.entries(shapes[column] ?? {}).every(([field, isValid]) => isValid(data[field]))
    return fits && event?.name === `run.${column}` ? event : undefined
  })
  const [began, admitted, refused, ended] = events
  const start = admitted ?? (began ? undefined : refused)
  const { by, signer } = start?.name === 'run.admitted' || start?.name === 'run.refused' ? start.data : {}
  const { kind, reason } = recordOf(orElse(() => JSON.parse(String(row['hold']))))
  const isDamaged = names.some((column, at) => row[column] !== null && events[at] === undefined)
  return {
    run: textColumn(row, 'run'),
    workflow: textColumn(row, 'workflow'),
    beganMs: Date.parse(textColumn(row, 'at')),
    ...(began?.name === 'run.began' ? { began: began.data } : {}),
    ...(by !== undefined && { requester: { by, signer } }),
    ...(ended?.name === 'run.ended' ? { ended: ended.data } : {}),
    ...(row['launched'] !== null && { launchedMs: Date.parse(textColumn(row, 'launched')) }),
    ...(isDamaged && { isDamaged }),
    events: number(row, 'events'),
    sealed: row['sealed'] === null ? 0 : number(row, 'sealed'),
    // A hold that cannot be read still protects the run.
    ...(row['hold'] !== null && kind !== 'released' && { hold: typeof reason === 'string' ? reason : '' }),
  }
}
