import { expect, test } from '@jest/globals'
import { notOffered, offered, type RunSituation } from './offers.ts'
import type { Waiting } from '../contract/ports.ts'

const failed: Waiting = {
  ask: 1,
  failure: { kind: 'failed', message: 'no', step: 's', summary: 'do' },
  offers: ['retry', 'abort'],
  withheld: { skip: 'the runbook does not allow it', rollback: 'nothing was done' },
  sinceMs: 0,
  rollingBack: false,
  takesBack: [],
}
const standing = (rest: Partial<RunSituation> = {}): RunSituation => ({
  phase: 'waiting',
  waiting: failed,
  paused: false,
  cancelRequested: false,
  ...rest,
})

test.each<[string, Partial<RunSituation>, readonly string[]]>([
  ['a step failed', {}, ['retry', 'abort', 'pause']],
  ['and the run is to pause', { paused: true }, ['retry', 'abort', 'resume']],
  ['it runs', { phase: 'running', waiting: undefined }, ['pause']],
  ['it is paused', { phase: 'paused', waiting: undefined, paused: true }, ['resume']],
  ['it ends at its next step', { phase: 'running', waiting: undefined, cancelRequested: true }, []],
  ['it rolls back', { phase: 'rollingBack', waiting: undefined }, ['pause']],
  ['it is over', { phase: 'done', waiting: undefined }, []],
])('offered when %s; every other decision has a reason', (_what, rest, offers) => {
  const now = offered(standing(rest))
  expect(now.offers).toEqual(offers)
  expect([...now.offers, ...Object.keys(now.withheld)]).toHaveLength(10)
  expect(Object.values(now.withheld).every((reason) => reason.length > 10)).toBe(true)
})

test.each<[Parameters<typeof notOffered>[0], Partial<RunSituation>, string | undefined]>([
  ['retry', {}, undefined],
  ['skip', {}, '"skip" is not available: the runbook does not allow it. Available decisions: retry, abort.'],
  [
    'approve',
    {},
    '"approve" is not available: the run is not waiting for approval. Available decisions: retry, abort.',
  ],
  [
    'retry',
    { phase: 'rollingBack', waiting: undefined },
    'No step is waiting for a decision: the run is rolling back.',
  ],
  [
    'rollback',
    { phase: 'running', waiting: undefined },
    'No step is waiting for a decision: the run is running. You can roll back once a step fails or times out. Cancelling undoes nothing.',
  ],
  ['approve', { waiting: undefined }, 'The question has just been answered.'],
  ['pause', { paused: true }, 'The run is already paused. Send "resume" to continue.'],
  ['pause', { cancelRequested: true }, 'The run is being cancelled and will stop before its next step.'],
  [
    'pause',
    { paused: true, cancelRequested: true },
    'The run is being cancelled and will stop before its next step.',
  ],
  ['resume', {}, 'The run is not paused: it is waiting for a decision.'],
  [
    'abort',
    { phase: 'rolledBack', waiting: undefined },
    'The run has finished (rolled back) and no longer accepts decisions.',
  ],
])('%s, %o', (name, rest, sentence) => expect(notOffered(name, standing(rest))).toBe(sentence))
