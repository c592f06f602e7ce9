import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { begun } from '../hosts/decisions.ts'
import { until } from '../support/until.ts'
import { leaderNow, membersNow, startRun, startWorld, whoIsWhere, type World } from '../support/world.ts'
import { etcdctl } from '../support/wrong-data.ts'

/** Learners that were added but never promoted. etcd-inspect advises etcd-finish-join, which removes or promotes them. */
let world: World
beforeAll(async () => {
  world = await startWorld({ spares: 2 })
})
afterAll(() => world?.close())

const run = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const advice = async (): Promise<string> =>
  JSON.stringify((await (await run('etcd-inspect')).result()).outputs['advice'])

test('a learner that never started is removed', async () => {
  const host = whoIsWhere(world).hosts[await leaderNow(world)] ?? ''
  const { address, peerPort } = world.lab.host('h4')
  const add = ['member', 'add', 'by-hand', '--learner', `--peer-urls=http://${address}:${peerPort}`]
  // etcd adds a member only after all members have been connected for five seconds.
  await until('etcd to add the learner', async () => (await etcdctl(world, host, add)).code === 0)

  expect(await advice()).toMatch(/never started .*etcd-finish-join/)
  const { outputs } = await (await run('etcd-finish-join')).result()
  expect(outputs).toMatchObject({ removed: [expect.any(String)], promoted: [], voters: 3, problems: [] })
  expect(await advice()).not.toMatch(/etcd-finish-join/)
})

test('a learner of a terminated run is promoted', async () => {
  const adding = await run('etcd-add-member', { name: 'etcd-4', to: 'h5' })
  await begun(adding, 'promote')
  await adding.handle.terminate('by hand')
  expect(await advice()).toMatch(/etcd-4 .*etcd-finish-join/)
  const { outputs } = await (await run('etcd-finish-join')).result()
  expect(outputs).toMatchObject({ voters: 4, problems: [] })
  expect(whoIsWhere(world).hosts['etcd-4']).toBe('h5')
  expect(await membersNow(world)).toHaveLength(4)
})
