import { rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureOf } from '../hosts/decisions.ts'
import { untilSound } from '../support/membership.ts'
import { until } from '../support/until.ts'
import { membersNow, startRun, startWorld, type World } from '../support/world.ts'

/** Tests the remedies for members that belong to a different cluster or are unresponsive, end to end. */

let world: World
beforeAll(async () => {
  world = await startWorld({ spares: 2 })
})
afterAll(() => world?.close())

const begin = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', stable: '1s', ...inputs })

async function etcdctl(host: string, ...words: readonly string[]): Promise<string> {
  const endpoint = `--endpoints=http://127.0.0.1:${world.lab.host(host).clientPort}`
  const { code, output } = await world.lab.run(host, 'etcdctl', [endpoint, ...words])
  if (code !== 0) throw new Error(output)
  return output
}

test('a member that was restored alone is replaced, and the writes of the quorum stay', async () => {
  const { dataDir } = world.lab.host('h1').layout
  const snapshot = join(dirname(dataDir), 'alone.db')
  await etcdctl('h2', 'snapshot', 'save', snapshot)
  await world.lab.run('h1', 'etcd-stop')
  rmSync(dataDir, { recursive: true })
  await world.lab.run('h1', 'etcdutl', ['snapshot', 'restore', snapshot, '--data-dir', dataDir])
  await world.lab.run('h1', 'etcd-start')
  await until('all three to answer', async () => (await membersNow(world)).length === 3)
  await etcdctl('h2', 'put', 'kept', 'yes')
  const run = await begin('etcd-replace-member', { member: 'etcd-1', to: 'h4' })
  expect(await approve(run)).toMatch(/is running as a different cluster.*will be lost/s)
  await run.result()
  await untilSound(world, 3)
  expect(await etcdctl('h4', 'get', 'kept', '--print-value-only')).toBe('yes')
})

test('two frozen members are given up only on request, with one approval', async () => {
  await etcdctl('h2', 'put', 'later', 'yes')
  await Promise.all(['h3', 'h4'].map((host) => world.lab.freeze(host)))
  await until('h2 to have no leader', async () =>
    (await etcdctl('h2', 'endpoint', 'status')).includes('no leader'),
  )
  expect(await failureOf(await begin('etcd-recover'))).toMatchObject({
    details: [{ code: 'restore-impossible' }],
  })
  const run = await begin('etcd-recover', { way: 'survivor' })
  expect(await approve(run)).not.toMatch(/Recommended: snapshot/)
  await run.result()
  await untilSound(world, 3)
  expect(await etcdctl('h2', 'get', 'later', '--print-value-only')).toBe('yes')
})
