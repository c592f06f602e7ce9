import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { sampleLog } from '../../test/support/samples/runs.ts'
import { openFile } from '../../test/support/sqlite-file.ts'
import { readSeals, type Seals } from './seals.ts'

let log: ReturnType<typeof sampleLog>
let first: string
let before: Seals
const addRun = () => log.add({ runbook: 'etcd-backup', atMs: Date.now() })

beforeEach(async () => {
  log = sampleLog()
  first = await addRun()
  await addRun()
  before = await readSeals(log.store, log.trust)
  await addRun()
})
afterEach(() => log.close())

test('a second reading parses only the new checkpoints', async () => {
  const now = await readSeals(log.store, log.trust)
  const parsed = [...now.byRun].filter(([run, seal]) => seal !== before.byRun.get(run))
  expect([now.byRun.size, parsed.length, now.suspects]).toEqual([3, 1, []])
})

test('a second reading of the listings computes only the digests of runs that have changed', async () => {
  const earlier = await log.store.listings()
  const file = openFile(log.path)
  file.exec(`drop trigger events_no_update; update events set cluster = 'prod' where run = '${first}'`)
  file.close()
  const computed = [...(await log.store.listings())].filter(([run, listing]) => listing !== earlier.get(run))
  expect(computed).toMatchObject([[first, { cluster: 'prod' }]])
})

test('a second reading judges the keys anew', async () => {
  expect((await readSeals(log.store, { trusted: [] })).suspects).toEqual([first])
})

test.each([
  "update checkpoints set text = replace(text, 'demo', 'prod') where n = 1",
  'update checkpoints set seq = 1 where n = 1',
  'delete from checkpoints where n = 2',
  'update checkpoints set signature = (select signature from checkpoints where n = 1) where n = 3',
  'alter table checkpoints add column more text',
])('a second reading notices: %s', async (sql) => {
  const file = openFile(log.path)
  file.exec(`drop trigger checkpoints_no_update; drop trigger checkpoints_no_delete; ${sql}`)
  file.close()
  const { suspects, gaps } = await readSeals(log.store, log.trust)
  expect([...suspects, ...gaps]).not.toEqual([])
})
