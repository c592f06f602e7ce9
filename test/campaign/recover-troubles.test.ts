import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { createEtcdClient } from '../../lab/etcd-client.ts'
import { fill } from '../../lab/writer.ts'
import { approve } from '../hosts/decisions.ts'
import { untilSound } from '../support/membership.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import { liveEndpoints, startRun, startWorld, type World } from '../support/world.ts'

/** Tests the recovery of clusters that are set up or broken in unusual ways. */

const hosts = ['h1', 'h2', 'h3']
let world: World
beforeEach(async () => {
  world = await startWorld({ spares: 0 })
})
afterEach(() => world?.close())

const start = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', stable: '500ms', ...inputs })
const backUp = async () => (await startRun(world.connection, 'etcd-backup', { cluster: 'demo' })).result()
const layoutOf = (host: string) => world.lab.host(host).layout
const onEach = (command: string, some = hosts) =>
  Promise.all(some.map((host) => world.lab.run(host, command)))
const replaceIn = (file: string, from: string, to: string) =>
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(from, to))

async function restartAfter(change: (host: string) => void): Promise<void> {
  await onEach('etcd-stop')
  hosts.forEach(change)
  await onEach('etcd-start')
  await untilSound(world, 3)
}

async function loseAllData(dataDirOf = (host: string) => layoutOf(host).dataDir): Promise<void> {
  await onEach('etcd-stop')
  for (const host of hosts) rmSync(join(dataDirOf(host), 'member'), { recursive: true })
}

test('members that share a machine, a parent directory and a work directory are restored', async () => {
  const parent = join(world.directory, 'lib')
  const dataDirOf = (host: string) => join(parent, `etcd-${host}`)
  mkdirSync(parent)
  await restartAfter((host) => {
    const { dataDir, environment, workDir } = layoutOf(host)
    renameSync(dataDir, dataDirOf(host))
    for (const file of [environment, world.lab.inventory]) replaceIn(file, dataDir, dataDirOf(host))
    replaceIn(world.lab.inventory, workDir, layoutOf('h1').workDir)
  })
  await fill(await liveEndpoints(world), 20, 'keys/')
  await backUp()
  await loseAllData(dataDirOf)
  const run = await start('etcd-restore-snapshot')
  expect(await approve(run)).toMatch(/an unknown number of writes.* The data on h1 and h2 and h3 is gone/)
  expect((await run.result()).outputs).toMatchObject({ agree: true, lostRevisions: -1 })
  await untilSound(world, 3)
})

test.each([
  ['of one key, and the alarm is disarmed', () => 'big', /^$/],
  [
    'of many keys, and the alarm is named',
    (at: number) => `big-${at}`,
    /NOSPACE alarm is blocking writes.*raise quota-backend-bytes/,
  ],
])('a backup with NOSPACE is restored: full %s', async (_what, keyOf, alarm) => {
  await restartAfter((host) =>
    appendFileSync(layoutOf(host).environment, 'ETCD_QUOTA_BACKEND_BYTES=4194304\n'),
  )
  const client = createEtcdClient(world.endpoints[0] ?? '')
  let at = 0
  const isFull = async () =>
    /space exceeded/.test(JSON.stringify(await client.put(keyOf(at++), 'x'.repeat(200_000), 5000)))
  await until('the database to be full', isFull, 60_000, 150).finally(() => client.close())
  await backUp()
  await loseAllData()
  // With the original quota, defragmentation alone would free enough space to clear the alarm.
  for (const host of hosts) replaceIn(layoutOf(host).environment, '=4194304', '=1048576')
  const { outputs } = await (await start('etcd-restore-snapshot', { approved: true })).result()
  expect(outputs).toMatchObject({ agree: true, alarm: expect.stringMatching(alarm) })
})

test.each(['new', 'same'])(
  'a cluster without any write is restored from a survivor, with the %s identity',
  async (identity) => {
    await onEach('etcd-stop', ['h2', 'h3'])
    await untilLeaderless(world)
    const { outputs } = await (await start('etcd-restore-survivor', { identity, approved: true })).result()
    expect(outputs).toMatchObject({ keys: 0, agree: true })
    await untilSound(world, 3)
  },
)

test.each([
  ['etcd-restore-snapshot', {}],
  ['etcd-restore-survivor', { identity: 'same' }],
])('%s keeps a second peer URL', async (runbook, inputs) => {
  const { address, peerPort } = world.lab.host('h1')
  const own = `http://${address}:${peerPort}`
  const urls = [own, `http://localhost:${peerPort}`]
  const { environment } = layoutOf('h1')
  writeFileSync(
    environment,
    readFileSync(environment, 'utf8').replace(
      /^(ETCD_INITIAL_ADVERTISE_PEER_URLS)=.*$/m,
      `$1=${urls.join(',')}`,
    ),
  )
  await backUp()
  await onEach('etcd-stop', ['h2', 'h3'])
  await untilLeaderless(world)
  const host = runbook === 'etcd-restore-survivor' ? { host: 'h1' } : {}
  await (await start(runbook, { approved: true, ...host, ...inputs })).result()
  const { listed } = await untilSound(world, 3)
  expect(listed.find(({ name }) => name === 'etcd-1')?.peerUrls.toSorted()).toEqual(urls.toSorted())
})

test('members that crash at each start are not started again', async () => {
  const database = (host: string) => join(layoutOf(host).dataDir, 'member/snap/db')
  const older = (host: string) => join(world.directory, `${host}.db`)
  await restartAfter((host) => {
    appendFileSync(layoutOf(host).environment, 'ETCD_SNAPSHOT_COUNT=10\n')
    copyFileSync(database(host), older(host))
  })
  const client = createEtcdClient(world.endpoints[0] ?? '')
  for (let at = 0; at < 40; at++) await client.put(`key-${at}`, 'x', 5000)
  client.close()
  const broken = ['h2', 'h3']
  await onEach('etcd-stop', broken)
  for (const host of broken) copyFileSync(older(host), database(host))
  await Promise.allSettled(broken.map((host) => world.lab.run(host, 'etcd-start')))
  for (const host of broken)
    await until(`${host} to crash`, () =>
      readFileSync(layoutOf(host).etcdLog, 'utf8').includes('recover v3 backend'),
    )
  await untilLeaderless(world)
  const run = await start('etcd-recover')
  expect(await approve(run)).toMatch(/h2 \(etcd-2\): .*damaged data.*v3 backend/)
  expect((await run.result()).outputs).toMatchObject({ way: 'survivor', problems: [] })
})
