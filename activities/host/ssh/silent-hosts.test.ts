import { afterEach, beforeEach, expect, jest, test } from '@jest/globals'
import { ActionError } from '../../common/failure.ts'
import { HostSilent } from './login.ts'
import { SilentHosts } from './silent-hosts.ts'

// The login is a stand-in here. silent-hosts.full.test.ts uses a real socket.
let nowMs = 0
let host: 'silent' | 'refusing' | 'stalling' = 'silent'
const waits: number[] = []

async function logIn(ms = 10_000) {
  waits.push(ms)
  if (host === 'refusing') throw new ActionError('refused')
  nowMs += host === 'stalling' ? ms + 3000 : ms
  throw new HostSilent(`no response within ${ms} ms`)
}

let silent: SilentHosts
const failure = () => silent.reach('h1', logIn).catch(({ message }: Error) => message)

beforeEach(async () => {
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs)
  host = 'silent'
  silent = new SilentHosts()
  await failure()
  waits.length = 0
})
afterEach(() => void jest.restoreAllMocks())

test('a host that has just been silent is asked again, but only briefly', async () => {
  expect([await failure(), await failure()]).toEqual(Array(2).fill('no response within 10000 ms'))
  expect(waits).toEqual([500, 500])
})

test('brief attempts do not prolong the memory', async () => {
  nowMs += 29_900
  await failure()
  await failure()
  expect(waits).toEqual([500, 10_000])
})

test('any response ends it', async () => {
  host = 'refusing'
  expect(await failure()).toBe('refused')
  await failure()
  expect(waits).toEqual([500, 10_000])
})

test('a brief attempt does not count if the worker was stalled', async () => {
  host = 'stalling'
  await failure()
  expect(waits).toEqual([500, 10_000])
})
