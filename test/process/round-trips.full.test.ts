import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { Connection } from '../../activities/host/ssh/connection.ts'
import { Login } from '../../activities/host/ssh/login.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

// Each command is a round trip to a host. Read-only commands reuse an open shell; all others open a session.
// So does a read with standard input, such as the check of etcd's configuration before a stop or start.

jest.setTimeout(120_000)

const commands = jest.spyOn(Connection.prototype, 'run')
const sessions = jest.spyOn(Login.prototype, 'exec')

let at: LabActions
beforeAll(async () => {
  at = await startLabActions({})
})
afterAll(() => at?.close())

test('only the first of many questions to a host opens sessions', async () => {
  const host = at.environment.hosts(at.inventory()).host('h1')
  await host.exec({ reads: true, argv: ['true'] })
  sessions.mockClear()
  for (let time = 0; time < 10; time++) await host.exec({ reads: true, argv: ['true'] })
  expect(sessions).not.toHaveBeenCalled()
})

test.each([
  ['etcd.inspect', {}, 0, 0],
  ['service.status', { host: 'h1' }, 4, 0],
  // The backup also queries each member's host for its timelines, and writes the first timeline to it.
  ['etcd.backup', {}, 8, 9],
  ['dir.copy', { from: 'h1', to: 'h4', exact: false }, 15, 9],
  ['service.restart', { host: 'h1' }, 8, 2],
  ['service.stop', { host: 'h1' }, 16, 2],
  ['dir.copy', { from: 'h1', to: 'h4', exact: true }, 18, 13],
  ['service.disable', { host: 'h1' }, 1, 1],
  ['service.enable', { host: 'h1' }, 1, 1],
  ['service.start', { host: 'h1' }, 11, 2],
])('%s with %j sends at most %d commands that read and %d others', async (action, input, reads, others) => {
  commands.mockClear()
  await at.act(action, input)
  const reading = commands.mock.calls.filter(([, options]) => options?.reads === true).length
  expect(reading).toBeLessThanOrEqual(reads)
  expect(commands.mock.calls.length - reading).toBeLessThanOrEqual(others)
})
