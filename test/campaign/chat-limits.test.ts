import { afterAll, beforeAll, describe } from '@jest/globals'
import { limitsSuite } from '../chat/limits.ts'
import { startMatrixStage } from '../chat/matrix-stage.ts'
import { startSlackStage } from '../chat/slack-stage.ts'
import { type ChatWorld, startChatWorld } from '../chat/world.ts'

let world: ChatWorld
beforeAll(async () => {
  world = await startChatWorld()
})
afterAll(() => world?.close())

const load = { runs: 20, waitMs: 10 * 60_000 }
describe('Synapse with its default rate limits', () => {
  limitsSuite(
    () => world,
    () => startMatrixStage({ limited: true }),
    load,
  )
})
describe('a stand-in with the rate limits of Slack', () => {
  limitsSuite(
    () => world,
    () => startSlackStage({ limited: true }),
    load,
  )
})
