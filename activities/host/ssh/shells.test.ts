import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals'
import type { SshChannel } from './login.ts'
import { Shells } from './shells.ts'

// Only the queue is tested here, with a fixed clock and channels that run nothing. hosts.test.ts uses real shells.

beforeEach(() => void jest.useFakeTimers())
afterEach(() => void jest.useRealTimers())

const sudo = ['sudo']

async function allBusy() {
  const channel = (): unknown => Object.assign(new PassThrough(), { stderr: new PassThrough() })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- a shell that runs nothing uses only the streams
  const shells = new Shells(async () => channel() as SshChannel)
  const [shell] = await Promise.all([1, 2, 3].map(() => shells.take(sudo)))
  if (!shell) throw new Error('No shell was opened.')
  return { shells, shell }
}

test('commands with sudo leave a shell for those without', async () => {
  const { shells } = await allBusy()
  const taken = Promise.all([shells.take(sudo), shells.take([])])
  await jest.advanceTimersByTimeAsync(1000)
  expect((await taken).map(Boolean)).toEqual([false, true])
})

test('commands wait as long as the queue moves', async () => {
  const { shells, shell } = await allBusy()
  const taken = Promise.all([1, 2, 3, 4].map(() => shells.take(sudo)))
  for (let turn = 0; turn < 3; turn++) {
    await jest.advanceTimersByTimeAsync(80)
    shells.keep(shell, sudo)
  }
  await jest.advanceTimersByTimeAsync(1000)
  expect((await taken).map(Boolean)).toEqual([true, true, true, false])
})
