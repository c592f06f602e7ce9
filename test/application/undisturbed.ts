import { expect } from '@jest/globals'
import { inCampaign } from '../support/breadth.ts'
import { whileWriting, type World } from '../support/world.ts'
import { withApplication } from './application.ts'
import { noViolations, violationsIn, watchRestarts } from './checks.ts'
import { checkLinearizability } from './linearizability.ts'

/**
 * Runs a planned procedure like `whileWriting`, and checks that the application keeps all of its guarantees. The campaign
 * also checks linearizability.
 */
export async function whileInUse<Result>(world: World, work: () => Promise<Result>) {
  const { result, history } = await withApplication(
    world,
    { ttlSeconds: 10, holdMs: 500 },
    async (application) => {
      const written = await whileWriting(world, work)
      await application.passLock()
      return written
    },
  )
  expect(violationsIn(history)).toEqual(noViolations)
  expect(watchRestarts(history)).toEqual(world.endpoints.map(() => 0))
  if (inCampaign) expect(await checkLinearizability(history.operations)).toBe('Ok')
  return result
}
