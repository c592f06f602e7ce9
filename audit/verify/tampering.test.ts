import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { inCampaign } from '../../test/support/breadth.ts'
import { sampleLog, type SampleRun } from '../../test/support/samples/runs.ts'
import { openFile } from '../../test/support/sqlite-file.ts'
import { expectFlagged, type Readings, readAll, tamperings } from '../../test/support/tampering.ts'
import { openSqliteStore } from '../record/sqlite.ts'
import { listRecoveries } from '../report/recoveries.ts'
import { removeRuns } from './retention.ts'
import { openSealKey } from './seal-key.ts'
import { verify, type VerifyOptions } from './verify.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-tampering-'))
const original = join(directory, 'original.db')
let trust: VerifyOptions
let before: Readings
const keys = new Map<string, string>()

const at = (seconds: number) => Date.UTC(2026, 5, 1) + seconds * 1000
const saw = (id: string, quorumLives: string, seconds: number, cluster = 'demo'): SampleRun => ({
  ...{ id, cluster, runbook: 'etcd-inspect', atMs: at(seconds) },
  steps: { 'etcd.survey': { etcd: { quorumLives } } },
})
const recovery = (id: string, runbook: string, seconds: number): SampleRun => ({
  ...{ id, runbook, quorum: 'lost', atMs: at(seconds) },
  steps: {
    'recover.survey': { lost: true, verdict: 'yes', hosts: [] },
    'service.startTogether': {},
    'etcd.probe.write': {},
    'etcd.survey': { etcd: { quorumLives: 'yes' } },
  },
})

beforeAll(async () => {
  const log = sampleLog()
  for (const run of [
    saw('healthy', 'yes', 0),
    saw('down', 'no', 100),
    recovery('first', 'etcd-recover', 200),
    saw('elsewhere', 'no', 250, 'other'),
    saw('down-again', 'no', 300),
    recovery('custom', 'mine', 400),
    saw('last', 'yes', 500),
  ])
    keys.set(run.id ?? '', await log.add(run))
  trust = log.trust
  before = await readAll(log.store, trust)
  const file = openFile(log.path)
  file.exec(`vacuum into '${original}'`)
  file.close()
  await log.close()
})
afterAll(() => rmSync(directory, { recursive: true }))

let copies = 0

function tamperedCopy(change: (file: ReturnType<typeof openFile>, path: string) => unknown) {
  const copy = join(directory, `${copies++}.db`)
  copyFileSync(original, copy)
  const file = openFile(copy)
  file.pragma('foreign_keys = off')
  file.pragma('synchronous = off')
  for (const name of file.prepare(`select name from sqlite_master where type = 'trigger'`).pluck().all())
    file.exec(`drop trigger "${name}"`)
  return Promise.resolve(change(file, copy)).then(() => {
    file.close()
    return openSqliteStore(copy)
  })
}

test('the untouched log is intact, and its outages draw on other runs', () => {
  expect(before.recoveries.map((row) => [row.workflow, row.integrity, row.outageLeastMs])).toEqual([
    ['custom', 'intact', 100_000],
    ['first', 'intact', 100_000],
  ])
})

const victims = ['first', 'custom', 'down']

describe.each(victims)('every reader flags the run "%s"', (id) => {
  test.each(Object.entries(tamperings).filter((_, at) => inCampaign || victims[at % victims.length] === id))(
    '%s',
    async (_what, tamper) => {
      const run = keys.get(id) ?? ''
      const store = await tamperedCopy((file) =>
        tamper(run, async (sql, ...values) => file.prepare(sql).all(...values)),
      )
      await expect(expectFlagged(store, trust, run, before)).resolves.toBeUndefined()
      await store.close()
    },
  )
})

test('a run of another cluster changes no figure', async () => {
  const store = await tamperedCopy((file) => file.exec(`delete from events where workflow = 'elsewhere'`))
  expect((await listRecoveries(store, {}, trust)).recoveries).toEqual(before.recoveries)
  await store.close()
})

test.each(['events_first', 'events_listed', 'events_person'])('the index %s omits a run', async (index) => {
  const store = await tamperedCopy((file, path) => {
    const sql = file.prepare('select sql from sqlite_master where name = ?').pluck().get(index)
    const condition = `and workflow <> 'first'`
    file.exec(`drop index ${index}; ${sql} ${condition}`)
    // The index gets its definition back, and keeps its content.
    writeFileSync(
      path,
      readFileSync(path, 'latin1').replaceAll(condition, ' '.repeat(condition.length)),
      'latin1',
    )
  })
  expect((await listRecoveries(store, {}, trust)).recoveries[0]).toMatchObject({
    workflow: 'first',
    modified: true,
  })
  expect((await verify(store, trust)).wrong).toMatchObject([{ workflow: 'first' }])
  await store.close()
})

test('a removal hides a recovery only if its key is trusted', async () => {
  const store = await tamperedCopy(() => undefined)
  const key = openSealKey(join(directory, 'other.pem'))
  await removeRuns(store, key, {
    what: { runs: [keys.get('first') ?? ''] },
    dryRun: false,
    reason: '',
    by: '',
  })
  const listed = async (options: VerifyOptions) =>
    (await listRecoveries(store, {}, options)).recoveries.map(({ workflow, integrity }) => [
      workflow,
      integrity,
    ])
  expect(await listed(trust)).toEqual([
    ['first', 'missing'],
    ['custom', 'intact'],
  ])
  expect(await listed({ isInstalled: () => true })).toEqual([['custom', 'intact']])
  await store.close()
})
