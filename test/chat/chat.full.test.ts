import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { whyNoSynapse } from '../../lab/programs/synapse-program.ts'
import { startMatrixStage } from './matrix-stage.ts'
import { type SlackStage, startSlackStage } from './slack-stage.ts'
import { campaignTest } from '../support/breadth.ts'
import { chatSuite } from './suite.ts'
import { until } from '../support/until.ts'
import { type ChatWorld, heardFrom, idsOf, startChatWorld } from './world.ts'

/** Runs the suite on Matrix and on Slack, with one cluster and one worker for both. */

let world: ChatWorld
beforeAll(async () => {
  world = await startChatWorld()
})
afterAll(() => world?.close())

const withSynapse = whyNoSynapse() === undefined ? describe : describe.skip
chatSuite('Matrix, with a real Synapse', () => world, startMatrixStage, withSynapse)

let slack: SlackStage
const startSlack = async (): Promise<SlackStage> => (slack = await startSlackStage())
chatSuite(
  'Slack, with Bolt and a stand-in for the servers of Slack',
  () => world,
  startSlack,
  describe,
  { procedureTest: campaignTest, waitTest: test },
  () => {
    test('the slash command opens a form for missing inputs, and the submitted form is planned', async () => {
      const { state, command, send } = slack.world
      const ada = [...state.users.values()].find(({ name }) => name === 'ada')?.id ?? ''
      const after = await idsOf(slack)
      await command(ada, 'run move-with-consent on demo')
      await until('the form to be shown', () => state.views.size > 0)
      const [view = ''] = state.views.keys()
      expect(state.views.get(view)?.blocks.map(({ block_id: name }) => name)).toEqual([
        'cluster',
        'member',
        'to',
      ])
      const answer = await send(ada, view, { cluster: 'demo', member: 'etcd-1', to: 'h4' })
      expect(answer?.body).not.toMatchObject({ errors: expect.anything() })
      const plan = await heardFrom(slack, /^📋 Move a member once somebody else agrees/, { after })
      expect(plan.text).toContain('member=etcd-1')
    })
  },
)
