import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { parseSegmentName } from '../../activities/etcd/changes/piece.ts'
import { approve, failureOf, waitingOf } from '../hosts/decisions.ts'
import { untilStored } from '../support/changes.ts'
import { otherClient } from '../support/keys.ts'
import { setBackup } from '../support/object-store.ts'
import { until } from '../support/until.ts'
import { type Started, startRun, startWorld, type World } from '../support/world.ts'

// The continuous backup seems to be ahead of the only survivor, but a segment before the survivor's end is damaged.

let world: World
let revisions: Record<string, number>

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
    writeFileSync(file, readFileSync(file).fill(0, 20, 40))
  }
})
afterEach(() => world?.close())

const recover = (inputs: object = {}) =>
  startRun(world.connection, 'etcd-recover', { cluster: 'demo', stable: '500ms', ...inputs })
const keys = () => onSecondMember((client) => client.getAll().prefix('key/').keys())
const codesOf = async (run: Started) => (await waitingOf(run)).approval?.consequences?.map(({ code }) => code)

async function untilDamageIsFound() {
  const recovering = await recover()
  await until('the damage to be found', async () => (await waitingOf(recovering)).ask === 2)
  expect((await waitingOf(recovering)).approval?.harm?.revision).toBe(revisions['intact'])
  expect(await codesOf(recovering)).toContain('newer-survivor')
  return recovering
}

test('the second question offers the survivor, whose recovery says what the backups have', async () => {
  const refused = await untilDamageIsFound()
  await refused.handle.executeUpdate('reject', { args: [{ by: 'ada' }] })
  await failureOf(refused.handle)
  const recovering = await recover({ way: 'survivor' })
  expect(await codesOf(recovering)).toContain('backup-may-be-newer')
  await approve(recovering)
  expect((await recovering.result()).outputs['because']).toContain(`at revision ${revisions['late']},`)
  expect(await keys()).toEqual(['key/damaged', 'key/intact', 'key/survived'])
})

test('if the backup is restored anyway, the result names the revision that was reached', async () => {
  const recovering = await untilDamageIsFound()
  await approve(recovering)
  expect((await recovering.result()).outputs['lost']).toMatch(
    new RegExp(`^After revision ${revisions['intact']}: .*up to ${revisions['late']}\\.`),
  )
  expect(await keys()).toEqual(['key/intact'])
})
