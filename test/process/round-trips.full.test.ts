import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals'
import { Connection } from '../../activities/host/ssh/connection.ts'
import { Login } from '../../activities/host/ssh/login.ts'
import { offerVersion } from '../support/binaries.ts'
import { countedRun } from '../support/counted-run.ts'
import { heldProgram } from '../support/held-program.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { eventually } from '../support/until.ts'
import { campaignTest } from '../support/breadth.ts'

// Each command is a round trip to a host and starts a process there. Jobs and commands that can be repeated use an open shell;
// all others open a session. The processes that a script starts are not counted, because polling makes them vary.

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
  // For the second copy, it asks each host which machine it is, and sends the snapshot to a spare.
  ['etcd.backup', {}, 23, 9],
  ['dir.copy', { from: 'h1', to: 'h4', exact: false }, 21, 3],
  ['service.restart', { host: 'h1' }, 10, 0],
  ['service.stop', { host: 'h1' }, 17, 0],
  ['dir.copy', { from: 'h1', to: 'h4', exact: true }, 30, 0],
  ['service.disable', { host: 'h1' }, 2, 0],
  ['service.enable', { host: 'h1' }, 2, 0],
  ['service.start', { host: 'h1' }, 13, 0],
])(
  '%s with %j sends at most %d commands to open shells and %d in sessions',
  async (action, input, reads, others) => {
    commands.mockClear()
    // Which reads a step shares must not depend on the machine's speed.
    const uptime = jest.spyOn(process, 'uptime').mockReturnValue(0)
    await at.act(action, input).finally(() => uptime.mockRestore())
    const reading = commands.mock.calls.filter(([, options]) => options?.repeatable === true).length
    expect(reading).toBeLessThanOrEqual(reads)
    expect(commands.mock.calls.length - reading).toBeLessThanOrEqual(others)
  },
)

describe('a procedure has an exact number of activities, commands and flushes, in total and while a member is down', () => {
  let own: LabActions
  beforeAll(async () => {
    own = await startLabActions({ spares: 2 })
  })
  afterAll(() => own?.close())

  /**
   * Returns the activities, commands in a row, commands and sessions, first in total and then while down. The last number
   * is the calls of `sync` on all hosts while down; each waits for the disk.
   */
  async function counts(runbook: string, inputs: Record<string, unknown>, { environment, lab } = own) {
    const syncs = lab.hosts.map(({ layout }) => heldProgram(layout, 'sync'))
    let flushes = 0
    const onOutage = (isDown: boolean) =>
      void (flushes += (isDown ? -1 : 1) * syncs.reduce((sum, { calls }) => sum + calls(), 0))
    const onCall = (action: string) => action === 'service.stop' && beforeStop[runbook]?.()
    const { end, all, down } = await countedRun(environment, runbook, inputs, { onCall, onOutage })
    expect(end).toMatchObject({ kind: 'done' })
    return [Object.values(all), [...Object.values(down), flushes]]
  }

  const beforeStop: Readonly<Record<string, () => Promise<unknown>>> = {
    // The final copy must have something to send.
    'etcd-migrate-node': () => own.act('etcd.probe.write'),
    // The removed member exits by itself. The run would otherwise stop it only some of the time.
    'etcd-replace-member': () =>
      eventually(async () =>
        expect(await own.act('service.status', { host: 'h2' })).toMatchObject({ stopped: true }),
      ),
  }

  /** A leader would need one more activity before it stops. */
  const demote = (from: string) => own.act('etcd.leader.move', { from })

  campaignTest('upgrade', async () => {
    const older = await startLabActions({ minor: '3.5' })
    try {
      const inputs = { version: await offerVersion(older, '3.6'), soak: '0s', ask: false }
      expect(await counts('etcd-rolling-upgrade', inputs, older)).toEqual([
        [31, 80, 241, 29],
        [9, 42, 87, 0, 63],
      ])
    } finally {
      await older.close()
    }
  })

  campaignTest('restart', async () => {
    expect(await counts('etcd-rolling-restart', { soak: '0s', tryFirst: false })).toEqual([
      [15, 15, 38, 0],
      [3, 14, 26, 0, 18],
    ])
  })

  test('move', async () => {
    await demote('etcd-3')
    expect(await counts('etcd-migrate-node', { member: 'etcd-3', to: 'h4', stable: '0s' })).toEqual([
      [25, 74, 172, 13],
      [10, 32, 74, 0, 54],
    ])
  })

  campaignTest('replacement', async () => {
    await demote('etcd-2')
    expect(await counts('etcd-replace-member', { member: 'etcd-2', to: 'h5', stable: '0s' })).toEqual([
      [39, 64, 160, 7],
      [1, 1, 4, 0, 0],
    ])
  })

  campaignTest.each([
    ['survivor', [52, 107, 592, 15], [13, 22, 129, 1, 92]],
    ['snapshot', [44, 90, 458, 9], [19, 28, 159, 0, 119]],
  ])('recovery from a %s', async (way, all, down) => {
    for (const host of ['h4', 'h5']) {
      await own.lab.kill(host)
      rmSync(own.lab.host(host).layout.dataDir, { recursive: true })
    }
    await eventually(async () => expect((await own.act('etcd.inspect', { hash: false }))['leader']).toBe(''))
    expect(await counts('etcd-recover', { way, stable: '0s' })).toEqual([all, down])
  })
})
