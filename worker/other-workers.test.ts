import { hostname } from 'node:os'
import process from 'node:process'
import { expect, test } from '@jest/globals'
import { oldWorkers, otherOwners, refuseWorkers } from './other-workers.ts'

/** Uses a stand-in for Temporal's list. test/process/open-runs.full.test.ts has the real server and a real old worker. */
const check = (...lists: (string[] | Error)[]) => checkFor(oldWorkers, lists)

async function checkFor(unwelcome: typeof oldWorkers, lists: (string[] | Error)[]) {
  const said: string[] = []
  const describeTaskQueue = async () => {
    const list = lists.shift() ?? new Error('asked too often')
    if (list instanceof Error) throw list
    return { pollers: list.map((identity) => ({ identity, lastAccessTime: { seconds: Date.now() / 1000 } })) }
  }
  const connection = { workflowService: { describeTaskQueue } } as never
  await refuseWorkers(connection, { namespace: 'ops', taskQueue: 'q' }, unwelcome, (line) => said.push(line))
  return said
}

const running = `${process.ppid}@${hostname()}`

test.each(['', ' quorate/0.2.0', ' (policy) quorate/0.4.0'])(
  'refuses a running worker "%s"',
  async (rest) => {
    await expect(check([running + rest])).rejects.toThrow(`Stop and upgrade ${running + rest}.`)
  },
)

test.each(['0.5.0', '0.30.0', '1.0.0'])('accepts a running worker of %s', async (version) => {
  expect(await check([`${running} quorate/${version}`])).toEqual([])
})

test('waits until an old worker on another machine has left the list', async () => {
  expect(await check(['7@elsewhere quorate/0.3.0'], [])).toEqual([expect.stringContaining('7@elsewhere')])
})

test('does not take a failed request for an empty list', async () => {
  await expect(check(new Error('permission denied'))).rejects.toThrow(/namespace "ops": permission denied/)
})

test.each([
  [' (owner 0a1b2c3d)', true],
  [' (owner)', true],
  ['', true],
  [' (owner ffffffff) (policy)', false],
])('a worker of the group 0a1b2c3d starts beside "%s": %s', async (traits, starts) => {
  const checked = checkFor(otherOwners('0a1b2c3d'), [[`${running}${traits} quorate/0.5.0`]])
  expect(
    await checked.then(
      () => true,
      ({ message }) => !/same QUORATE_AUDIT/.test(message),
    ),
  ).toBe(starts)
})
