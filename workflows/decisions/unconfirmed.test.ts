import { expect, test } from '@jest/globals'
import { unconfirmedOf } from './unconfirmed.ts'

const waiting = { ask: 2, offers: ['approve', 'reject'], withheld: {} }
const run = { phase: 'waiting', waiting, paused: false, cancelRequested: false } as never

const held = (decision: string, by: string, ask?: number) => ({
  decision,
  by,
  ask,
  outcome: 'refused',
  held: {},
})
const accepted = (decision: string, by: string, ask?: number) => ({ decision, by, ask, outcome: 'accepted' })

test.each([
  ['one for this question', [held('approve', 'ada', 2)], [1]],
  ['none for an earlier question', [held('approve', 'ada', 1)], []],
  ['none that was refused for another reason', [{ ...held('approve', 'ada', 2), held: undefined }], []],
  ["a user's latest", [held('approve', 'ada', 2), held('reject', 'ada', 2)], [2]],
  [
    'the second approver, once the first is confirmed',
    [held('approve', 'ada', 2), held('approve', 'bob', 2), accepted('approve', 'ada', 2)],
    [2],
  ],
  ['a pause', [held('pause', 'ada')], [1]],
  ['no pause that has happened since', [held('pause', 'ada'), accepted('pause', 'bob')], []],
  ['none that is not on offer', [held('resume', 'ada')], []],
  ['the newest three', ['a', 'b', 'c', 'd'].map((by) => held('approve', by, 2)), [2, 3, 4]],
])('the owner is shown %s', (_what, decisions, numbers) => {
  const entries = decisions.map((one, at) => ({ kind: 'decision', number: at + 1, comment: '', ...one }))
  expect(unconfirmedOf(entries as never, run).map(({ number }) => number)).toEqual(numbers)
})
