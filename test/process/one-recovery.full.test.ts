import { readdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureOf, waitingOf } from '../hosts/decisions.ts'
import { until } from '../support/until.ts'
import { type Inputs, startRun, startWorld, type World } from '../support/world.ts'
import { etcdctl } from '../support/wrong-data.ts'
import { campaignTest } from '../support/breadth.ts'

/** etcd-recover uses copies that are neither a whole member nor a backup. etcd itself shows which keys came back. */

let world: World
beforeAll(async () => {
  world = await startWorld({ singles: ['edge'] })
  await put('first')
  await (await run('etcd-backup')).result()
})
afterAll(() => world?.close())

const host = 'h5'
const run = (runbook: string, inputs: Inputs = {}) =>
  startRun(world.connection, runbook, { cluster: 'edge', ...inputs })
const recover = (inputs: Inputs = {}) => run('etcd-recover', { stable: '0s', ...inputs })
const dataDir = () => world.lab.host(host).layout.dataDir
const put = (key: string) =>
  until(key, async () => (await etcdctl(world, host, ['put', `app/${key}`, 'x'])).code === 0)
const keys = async () =>
  (await etcdctl(world, host, ['get', '--prefix', '--keys-only', 'app/'])).output.match(/(?<=app\/)\S+/g)

async function startEmpty(aside: string) {
  await world.lab.run(host, 'etcd-stop')
  renameSync(dataDir(), `${dataDir()}.${aside}`)
  await world.lab.run(host, 'etcd-start')
}

test('a cluster that started empty is replaced by the directory that someone moved aside', async () => {
  await put('second')
  await startEmpty('bak')
  await put('wrong')
  const { outputs: seen } = await (await run('etcd-inspect')).result()
  expect(seen['next']).toMatchObject({
    runbook: 'etcd-recover',
    text: expect.stringContaining('Proposed: rebuild it'),
  })

  const recovering = await recover()
  const { approval } = await waitingOf(recovering)
  expect(approval?.harm).toMatchObject({ source: `${host}:${dataDir()}.bak` })
  expect(approval?.message).toMatch(/exist only in the data on h5 \(.*"app\/wrong"/)
  expect(await keys()).toEqual(['wrong'])
  await approve(recovering)
  expect((await recovering.result()).outputs['todo']).toContainEqual(
    expect.stringContaining('backups/stopped'),
  )
  expect(await keys()).toEqual(['first', 'second'])
})

campaignTest(
  'a database without its log beats the backup, and the data that was given up is only listed',
  async () => {
    await put('third')
    await world.lab.run(host, 'etcd-stop')
    rmSync(join(dataDir(), 'member/wal'), { recursive: true })
    const recovering = await recover()
    expect(await approve(recovering)).toMatch(
      /from the database h5:.*Not proposed: the directory .* gave up/s,
    )
    const { outputs, recovery } = await recovering.result()
    expect([outputs['source'], recovery?.source?.kind]).toEqual([host, 'database'])
    expect(await keys()).toEqual(['first', 'second', 'third'])
  },
)

campaignTest(
  'if nothing else is left, data that was given up is still not restored unless it is named',
  async () => {
    await world.lab.run(host, 'etcd-stop')
    // Only the wrong data stays, which the first recovery moved aside.
    const [, ...later] = readdirSync(dirname(dataDir()))
      .flatMap((name) => /\.quorate-.*Z$/.exec(name)?.[0] ?? [])
      .toSorted((a, b) => a.slice(-16).localeCompare(b.slice(-16)))
    for (const suffix of ['', '.bak', ...later]) rmSync(`${dataDir()}${suffix}`, { recursive: true })
    for (const name of readdirSync(world.directory, { recursive: true, encoding: 'utf8' }))
      if (/edge-r\d+-\w+\.db$/.test(name)) rmSync(join(world.directory, name))
    const { message } = await failureOf(await recover())
    expect(message).toContain('only restored if you name them')
    const [, directory = ''] = /-i '?directory=([^`' ]+)/.exec(message) ?? []
    const recovering = await recover({ host, directory })
    expect(await approve(recovering)).toContain('gave up this data')
    await recovering.result()
    expect(await keys()).toEqual(['wrong'])
  },
)
