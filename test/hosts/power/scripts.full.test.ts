import { expect, test } from '@jest/globals'
import { describeOnHosts } from '../world.ts'
import { checkScenario } from './check-scenario.ts'
import { sample } from './scenarios.ts'

describeOnHosts('what a command has changed is on disk when it ends, in', () => {
  test('a move, with its job records', async () => {
    expect(await checkScenario(sample)).toEqual({ lost: [], notRun: [] })
  })
})
