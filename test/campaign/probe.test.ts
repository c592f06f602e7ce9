import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeRun } from '../../client/run.ts'
import type { Availability } from '../../views/availability.ts'
import { eventually, until } from '../support/until.ts'
import {
  manyWrites,
  startRun,
  type Started,
  startWorld,
  statusOf,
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
})
afterAll(() => world?.close())

const measuring = { by: 'test', probe: true, watch: true }

const probeKeys = async (): Promise<readonly string[]> => {
  const { keys } = await withClient(world, (client) => client.keys('quorate/', 10))
  return keys.map(({ key }) => key).filter((key) => key.startsWith('quorate/'))
}

const follower = 'etcd-2'

campaignTest('a migration measures the same gaps as the client', async () => {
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
})

campaignTest('a run that changes nothing also measures', async () => {
  const run = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' }, measuring)
  const { availability } = await run.result()
  expect(availability).toMatchObject({ cluster: 'demo' })
  expect(availability?.writes.acknowledged).toBeGreaterThan(0)
  expect(await probeKeys()).toEqual([])
})

test('the result shows a loss of the quorum, and how long a killed worker did not measure', async () => {
  const to = whoIsWhere(world).free.name
  const run = await world.start({ cluster: 'demo', member: follower, to, stable: '1s' }, measuring)
  await until('the run to begin', async () => (await statusOf(run)).view.steps.length > 0)
  await run.handle.executeUpdate('pause', { args: [{ by: 'test' }] })
  await until('the run to stop', async () => (await statusOf(run)).view.phase === 'paused')
  const before = await reportOfWritesAfter(run, 0)

  const frozen = Object.values(whoIsWhere(world).hosts).slice(0, 2)
  await Promise.all(frozen.map((host) => world.lab.freeze(host)))
  const frozenMs = Date.now()
  // The quorum stays lost until the probe has measured that for three seconds, however busy the worker is.
  const during = await reportWith(
    run,
    ({ writes, untilMs }) => writes.longestGapMs > 3000 && untilMs > frozenMs + 3000,
  )
  const thawedMs = Date.now()
  await Promise.all(frozen.map((host) => world.lab.thaw(host)))
  const after = await reportOfWritesAfter(run, Date.now())

  // The gap spans the whole outage. The probe excludes any time during which it was not measuring.
  const { longestGapMs, longestGapAtMs = NaN } = after.writes
  const notMeasuredMs = after.notMeasuredMs - before.notMeasuredMs
  expect(longestGapAtMs + longestGapMs).toBeLessThanOrEqual(after.untilMs)
  expect(longestGapMs).toBeGreaterThanOrEqual(during.writes.longestGapMs)
  expect(after.writes.unavailableMs + notMeasuredMs).toBeGreaterThan(thawedMs - frozenMs - SLACK_MS)
  expect(after.writes.unavailableMs - before.writes.unavailableMs).toBeLessThan(
    after.untilMs - before.untilMs,
  )

  await world.worker.kill()
  const killedMs = Date.now()
  await until('a second without a worker', () => Date.now() - killedMs > 1000)
  await world.worker.start()
  await run.handle.executeUpdate('resume')
  const { availability } = await run.result()
  expect(availability?.writes.longestGapMs).toBeGreaterThanOrEqual(longestGapMs)
  expect(availability?.writes.unavailableMs).toBeGreaterThanOrEqual(after.writes.unavailableMs)
  expect(availability?.notMeasuredMs).toBeGreaterThan(after.notMeasuredMs + 1000)
  expect(await probeKeys()).toEqual([])
})

/** The probe sends a write every 50 ms and does not detect its own delays below 250 ms. */
const SLACK_MS = 1000

/** Waits for a probe report that satisfies `holds`. */
const reportWith = (run: Started, holds: (report: Availability) => boolean): Promise<Availability> =>
  eventually(async () => {
    const { availability } = await describeRun(world.connection, run.id)
    if (availability && holds(availability)) return availability
    throw new Error(`The probe reports ${JSON.stringify(availability)}.`)
  })

/** Waits for a report that includes a write acknowledged after `momentMs`. */
async function reportOfWritesAfter(run: Started, momentMs: number): Promise<Availability> {
  const { writes } = await reportWith(run, ({ untilMs }) => untilMs > momentMs)
  return reportWith(run, (later) => later.writes.acknowledged > writes.acknowledged)
}
