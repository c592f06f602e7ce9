import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { startRun, startWorld, type World } from '../support/world.ts'

let world: World
beforeAll(async () => {
  world = await startWorld({ etcdSettings: { ETCD_QUOTA_BACKEND_BYTES: String(2 ** 24) } })
})
afterAll(() => world?.close())

const run = async (runbook: string, inputs: object = {}) =>
  (await startRun(world.connection, runbook, { cluster: 'demo', ...inputs })).result()

test('a member that returns to a former host gets the current quota', async () => {
  await run('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '1s' })
  await run('etcd-reconfigure', { settings: [`quota-backend-bytes=${2 ** 26}`], soak: '1s' })
  await run('etcd-migrate-node', { member: 'etcd-2', to: 'h1', stable: '1s' })
  const { outputs } = await run('etcd-inspect')
  expect(outputs).toMatchObject({ problems: [], unknown: [] })
  expect(outputs['findings']).not.toContainEqual(expect.objectContaining({ code: 'quotas-differ' }))
}, 300_000)
