import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeRun } from '../../client/run.ts'
import type { Writer } from '../../lab/writer.ts'
import {
  manyWrites,
  startRun,
  startWorld,
  until,
  whileWriting,
  whoIsWhere,
  withClient,
  type World,
} from '../support/world.ts'
import { campaignTest } from '../support/breadth.ts'

/** Runs with `probe: true` measure the availability of their cluster. A second client measures it independently. */

let world: World
beforeAll(async () => {
  world = await startWorld()
}, 180_000)
afterAll(() => world?.close(), 60_000)

const measuring = { by: 'test', probe: true, watch: true }

const probeKeys = async (): Promise<readonly string[]> => {
  const { keys } = await withClient(world, (client) => client.keys('quorate/', 10))
  return keys.map(({ key }) => key).filter((key) => key.startsWith('quorate/'))
}

const follower = 'etcd-2'

campaignTest(
  'a migration measures the same gaps as the client',
  async () => {
    const to = whoIsWhere(world).free.name
    const { result, figures, lost } = await whileWriting(
      world,
      async () => {
        const run = await world.start({ cluster: 'demo', member: follower, to, stable: '1s' }, measuring)
        return run.result()
      },
      manyWrites,
    )
    expect(lost).toEqual([])
    const { writes, reads, notMeasuredMs, sinceMs, untilMs } = result.availability ?? {}
    expect(writes?.acknowledged).toBeGreaterThan(50)
    expect(reads?.acknowledged).toBeGreaterThan(50)
    // Requests to the moving member fail. They count as failed, but not as a gap of the cluster.
    expect(Object.keys(writes?.failed ?? {}).length).toBeGreaterThan(0)
    expect(Math.abs((writes?.longestGapMs ?? Infinity) - figures.longestGapMs)).toBeLessThan(
      1000 + (notMeasuredMs ?? 0),
    )
    expect((untilMs ?? 0) - (sinceMs ?? 0)).toBeGreaterThan((result.endedMs - result.startedMs) / 2)
    expect(await probeKeys()).toEqual([])
  },
  180_000,
)

campaignTest(
  'a run that changes nothing also measures',
  async () => {
    const run = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' }, measuring)
    const { availability } = await run.result()
    expect(availability).toMatchObject({ cluster: 'demo' })
    expect(availability?.writes.acknowledged).toBeGreaterThan(0)
    expect(await probeKeys()).toEqual([])
  },
  60_000,
)

test('the result shows a loss of the quorum, and how long a killed worker did not measure', async () => {
  const to = whoIsWhere(world).free.name
  const { result, figures } = await whileWriting(
    world,
    async (writer) => {
      const run = await world.start({ cluster: 'demo', member: follower, to, stable: '1s' }, measuring)
      await until('the run to begin', async () => (await run.status()).view.steps.length > 0)
      await run.handle.executeUpdate('pause', { args: [{ by: 'test' }] })
      await until('the run to stop', async () => (await run.status()).view.phase === 'paused')
      await until('the probe to write', async () => (await probeKeys()).length === 1)
      await loseQuorum(writer, 3000)
      // What the probe has not reported yet ends with its worker.
      const reported = async () => (await describeRun(world.connection, run.id)).availability?.writes
      await until('a report of the gap', async () => ((await reported())?.longestGapMs ?? 0) > 2000)
      const before = (await reported())?.acknowledged ?? 0
      await until('a report of later writes', async () => ((await reported())?.acknowledged ?? 0) > before)
      await world.worker.kill()
      await world.worker.start()
      await run.handle.executeUpdate('resume')
      return run.result()
    },
    manyWrites,
  )
  const { writes, notMeasuredMs = 0 } = result.availability ?? {}
  expect(figures.longestGapMs).toBeGreaterThan(2500)
  // Both notice the end of the gap only with their next request, and an open one times out after a second.
  expect(Math.abs((writes?.longestGapMs ?? 0) - figures.longestGapMs)).toBeLessThan(1500)
  expect(writes?.unavailableMs).toBeGreaterThan(2000)
  // The measurement starts again after the heartbeat timeout, which is 2 s here.
  expect(notMeasuredMs).toBeGreaterThan(1000)
  expect(await probeKeys()).toEqual([])
}, 180_000)

/** Suspends two of three members for `ms`, and waits until the cluster serves a client again. */
async function loseQuorum(writer: Writer, ms: number): Promise<void> {
  const hosts = Object.values(whoIsWhere(world).hosts).slice(0, 2)
  await Promise.all(hosts.map((host) => world.lab.freeze(host)))
  const frozenMs = Date.now()
  await until(`${ms} ms to pass`, () => Date.now() - frozenMs >= ms)
  await Promise.all(hosts.map((host) => world.lab.thaw(host)))
  const { acknowledged } = writer.figures()
  await until('the cluster to serve again', () => writer.figures().acknowledged > acknowledged + 10)
}
