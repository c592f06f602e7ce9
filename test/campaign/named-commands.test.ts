import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { commandsIn } from '../../dsl/program/named-command.ts'
import type { FailureDetails } from '../../workflows/contract/run-api.ts'
import { failureOf } from '../hosts/decisions.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { startWorld, type World, startRun } from '../support/world.ts'

let world: World
beforeAll(async () => {
  world = await startWorld()
})
afterAll(() => world?.close())

async function suggested(): Promise<readonly string[]> {
  const run = await startRun(world.connection, 'etcd-remove-member', { cluster: 'demo', member: 'etcd-3' })
  // The whole message begins with the members that are down, and always names the diagnosis for them.
  const [{ cause = '' }] = (await failureOf(run)).details as [FailureDetails]
  return commandsIn(cause, 'demo').map(({ runbook }) => runbook)
}

test('a refusal points to the diagnosis only if its own command would be refused', async () => {
  for (const host of ['h2', 'h3']) await world.lab.run(host, 'etcd-stop')
  await untilLeaderless(world)
  expect(await suggested()).toEqual(['etcd-recover'])
  // A recovery now needs the confirmation that these hosts stay off. Its own refusal names the command with that.
  for (const host of ['h2', 'h3']) await world.lab.stopHost(host)
  expect(await suggested()).toEqual(['etcd-recover', 'etcd-recover', 'etcd-inspect'])
})
