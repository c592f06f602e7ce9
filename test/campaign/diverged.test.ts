import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { approve, failureMessage } from '../hosts/decisions.ts'
import { eventually, until } from '../support/until.ts'
import { type Inputs, startRun, startWorld, type World } from '../support/world.ts'
import { etcdctl } from '../support/wrong-data.ts'

let world: World
afterAll(() => world?.close())

const run = (runbook: string, inputs: Inputs) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const put = (host: string, key: string) =>
  until(key, async () => (await etcdctl(world, host, ['put', key, 'x'])).code === 0)
const dataDir = (host: string) => world.lab.host(host).layout.dataDir

test('an operator chooses between two histories, and a clean-up keeps the last copy of the other', async () => {
  world = await startWorld({ spares: 0 })
  for (const key of ['left/1', 'left/2', 'left/3']) await put('h1', key)
  for (const host of ['h1', 'h2', 'h3']) await world.lab.run(host, 'etcd-stop')
  for (const host of ['h2', 'h3']) rmSync(dataDir(host), { recursive: true })
  await Promise.all(['h2', 'h3'].map((host) => world.lab.startHost(host)))
  await put('h2', 'right/only')
  for (const host of ['h2', 'h3']) await world.lab.run(host, 'etcd-stop')

  expect(await failureMessage(await run('etcd-recover', {}))).toMatch(
    /(?=.*"left\/3"[^`]*`quorate run etcd-recover -c demo -i host=h1`)(?=.*"right\/only")/s,
  )
  const recovering = await run('etcd-recover', { host: 'h1', stable: '0s' })
  await approve(recovering)
  expect((await recovering.result()).outputs['lost']).toMatch(/Given up, but not deleted: .*"right\/only"/)
  expect(
    (await etcdctl(world, 'h2', ['get', '--prefix', '--keys-only', ''])).output.match(/(left|right)\S+/g),
  ).toEqual(['left/1', 'left/2', 'left/3'])

  const parents = ['h2', 'h3'].map((host) => dirname(dataDir(host)))
  // A clean-up keeps everything until the end of the recovery is in the audit log.
  await eventually(async () => {
    await (await run('etcd-clean-up', { olderThan: '0s', ask: false })).result()
    const holders = execFileSync('grep', ['-rl', '--include=*.wal', 'right/only', ...parents], {
      encoding: 'utf8',
    })
    expect(holders.trim().split('\n')).toHaveLength(1)
  })
})
