import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { once } from 'node:events'
import { approve, program, template } from '../../test/replay/build.ts'
import {
  measuredOnce,
  startTemporalWorld,
  type TemporalWorld,
  untilWaiting,
} from '../../test/replay/temporal-world.ts'
import { until } from '../../test/support/until.ts'
import type { RunResult } from '../contract/run-api.ts'

let world: TemporalWorld
// The outcome depends on how the real server applies a retry policy.
beforeAll(async () => void (world = await startTemporalWorld('devServer')))
afterAll(() => world.close())

test.each(['dies', 'stops'])('the figures are kept if the worker of the probe %s', async (cluster) => {
  const steps = program(cluster, [approve('ok', 'Go on?')], { cluster: template(cluster) })
  world.offer(steps, {}, { heartbeatTimeoutMs: 5000 })
  const ended = new AbortController()
  world.onBeside(async ({ before }, context) => {
    if (!before && cluster === 'stops') return measuredOnce(cluster, 7)
    if (!before) context.heartbeat({ availability: measuredOnce(cluster, 7) })
    // The second probe reports nothing before the run ends.
    await once(ended.signal, 'abort')
    return null
  })
  const handle = await world.start(cluster, { memo: { probe: true } })
  await until('the second probe', () => world.besides.filter((one) => one.cluster === cluster).length > 1)
  await untilWaiting(handle)
  await handle.executeUpdate('approve')
  const result: RunResult = await handle.result().finally(() => ended.abort())
  expect(result.availability?.writes.acknowledged).toBe(7)
})
