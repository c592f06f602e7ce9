import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { parseSegmentName } from '../../activities/etcd/backup/continuous/piece.ts'
import { planRun } from '../../client/plan-run.ts'
import { readBackups } from '../../cli/etcd/read-backups.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { approve, waitingOf } from '../hosts/decisions.ts'
import { untilStored } from '../support/changes.ts'
import { otherClient } from '../support/keys.ts'
import { setBackup } from '../support/object-store.ts'
import { until } from '../support/until.ts'
import { type Started, startRun, startWorld, type World } from '../support/world.ts'

// The continuous backup seems to be ahead of the only survivor, but a segment before the survivor's end is damaged.

let world: World
let revisions: Record<string, number>
let damaged: string[]

async function onSecondMember<T>(use: (client: ReturnType<typeof otherClient>) => Promise<T>) {
  const client = otherClient(world.endpoints[1] ?? '')
  return use(client).finally(() => client.close())
}

async function write(key: string) {
  const { header } = await onSecondMember((client) => client.put(`key/${key}`).value(key).exec())
  revisions[key] = Number(header.revision)
  await untilStored(world, 'h4')
}

beforeEach(async () => {
  world = await startWorld({ spares: 1 })
  revisions = {}
  damaged = []
  const vault = join(world.directory, 'vault')
  setBackup(world.lab.inventory, { host: 'h4', directory: vault, continuous: true })
  await untilStored(world, 'h4')
  for (const key of ['intact', 'damaged', 'survived']) await write(key)
  await world.lab.kill('h1')
  await until('a write without h1', () =>
    write('late').then(
      () => true,
      () => false,
    ),
  )
  for (const host of ['h2', 'h3']) {
    await world.lab.kill(host)
    rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
  }
  const [chain = ''] = readdirSync(join(vault, 'demo.changes'))
  const directory = join(vault, 'demo.changes', chain)
  const revision = revisions['damaged'] ?? 0
  const segments = readdirSync(directory).map(parseSegmentName)
  for (const segment of segments.filter((one) => one && one.first <= revision && revision <= one.last)) {
    const file = join(directory, segment?.name ?? '')
    damaged.push(file)
    writeFileSync(file, readFileSync(file).fill(0, 20, 40))
  }
})
afterEach(() => world?.close())

const recover = (inputs: object = {}) =>
  startRun(world.connection, 'etcd-recover', { cluster: 'demo', stable: '500ms', ...inputs })
const keys = () => onSecondMember((client) => client.getAll().prefix('key/').keys())
const codesOf = async (run: Started) => (await waitingOf(run)).approval?.consequences?.map(({ code }) => code)

test.each(['damaged', 'missing'])(
  'with a %s segment, the survivor is proposed and its loss is counted',
  async (fault) => {
    if (fault === 'missing') for (const file of damaged) rmSync(file)
    const recovering = await recover()
    const { approval } = await waitingOf(recovering)
    expect(approval?.consequences?.find(({ code }) => code === 'lost-writes')?.brief).toBe(
      `at least revisions ${revisions['late']} to ${revisions['late']}.`,
    )
    expect(await codesOf(recovering)).toContain('survivor')
    expect(await codesOf(recovering)).not.toContain('backup-may-be-newer')
    await approve(recovering)
    expect((await recovering.result()).outputs).toMatchObject({
      way: 'survivor',
      because: expect.stringContaining(`on h1 is at revision ${revisions['survived']},`),
      lost: expect.stringContaining(`at least 1 log entry, after revision ${revisions['survived']}.`),
    })
    expect(await keys()).toEqual(['key/damaged', 'key/intact', 'key/survived'])
  },
)

test('if the backup is restored anyway, the first question and the result name the revision that it reaches', async () => {
  const recovering = await recover({ way: 'snapshot' })
  expect(await waitingOf(recovering)).toMatchObject({
    ask: 1,
    approval: { harm: { revision: revisions['intact'] } },
  })
  await until(
    'the survivor to be read',
    async () => (await codesOf(recovering))?.includes('newer-survivor') === true,
  )
  await approve(recovering)
  expect((await recovering.result()).outputs['lost']).toMatch(
    new RegExp(`after revision ${revisions['intact']}, .*known revision \\(${revisions['late']}\\)`),
  )
  expect(await keys()).toEqual(['key/intact'])
})

test('without a survivor, the damage is found while the question is open, and the run asks again', async () => {
  rmSync(join(world.lab.host('h1').layout.dataDir, 'member'), { recursive: true })
  const recovering = await recover()
  await until('the damage to be found', async () => (await waitingOf(recovering)).ask === 2)
  expect((await waitingOf(recovering)).approval?.harm?.revision).toBe(revisions['intact'])
  await approve(recovering)
  expect((await recovering.result()).outputs['lost']).toMatch(
    new RegExp(`after revision ${revisions['intact']}, .*known revision \\(${revisions['late']}\\)`),
  )
  expect(await keys()).toEqual(['key/intact'])
})

test('over an empty majority, the survivor is chosen before the cluster stops', async () => {
  await Promise.all(['h2', 'h3'].map((host) => world.lab.startHost(host)))
  await until('the empty cluster to serve', () =>
    keys().then(
      () => true,
      () => false,
    ),
  )
  const asked = { runbook: 'etcd-restore-over', inputs: { cluster: 'demo' }, cluster: 'demo', by: 'ada' }
  expect(JSON.stringify(await planRun(world.connection, asked))).not.toContain('it is waiting for a response')
  const restoring = await startRun(world.connection, 'etcd-restore-over', {
    cluster: 'demo',
    stable: '500ms',
  })
  expect(await codesOf(restoring)).toContain('survivor')
  await approve(restoring)
  expect((await restoring.result()).outputs['restoredRevision']).toBe(revisions['survived'])
  expect(await keys()).toEqual(['key/damaged', 'key/intact', 'key/survived'])
})

test('the verified restorable times end at the damage', async () => {
  const [found] = await readBackups(await loadInventory(world.lab.inventory), ['demo'], true)
  expect(found?.latest?.revision).toBe(revisions['intact'])
  expect(found?.timelines.at(-1)?.ranges.at(-1)?.until).toBe(found?.latest?.wholeUntil)
})

test('a segment that cannot be read in time does not hold up the question, which says so', async () => {
  for (const file of damaged) {
    rmSync(file)
    execFileSync('mkfifo', [file])
  }
  const recovering = await recover()
  expect((await waitingOf(recovering)).approval?.message).toContain('was not verified within 3 s')
})
