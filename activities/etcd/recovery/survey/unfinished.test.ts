import { expect, test } from '@jest/globals'
import { repositoryOf } from '../../../../test/support/samples/recovery.ts'
import { readable, sampleSurvey, silent } from '../../../../test/support/samples/survey.ts'
import type { TimelineRecord } from '../../backup/snapshots/timeline.ts'
import { findUnfinished } from './unfinished.ts'

const copies = [{ path: '/d.quorate-run-20260101T000000Z', clusterId: 'c1', memberId: 'a1' }]
const restored = (memberId: string, term = 1) => ({
  ...readable({ term }),
  ...{ status: undefined, data: 'there', open: 'no', clusterId: 'c2', memberId, copies },
})
const bare = (memberId: string) => ({ ...restored(memberId), copies: [] })
const timeline = (id: string) =>
  ({ id, clusterId: id.slice(0, 2), origin: 'restore', beganMs: 1, replaces: '' }) as TimelineRecord

test.each<[string, object, TimelineRecord[], object]>([
  ['is not recorded', {}, [], { spares: ['h4'], replaces: 'c1' }],
  ['follows one that kept the ID', {}, [timeline('c1-1')], { spares: ['h4'], replaces: 'c1-1' }],
  [
    'had no data to move aside',
    { h1: bare('b1'), h2: bare('b2'), h4: bare('b3') },
    [],
    { spares: ['h4'], replaces: 'c1' },
  ],
  ['is recorded', {}, [timeline('c2')], { spares: ['h4'] }],
  ['has had a leader', { h2: restored('b2', 2) }, [], { spares: [] }],
  ['has a clone on the spare', { h4: restored('b2') }, [timeline('c2')], { spares: [] }],
])('an interrupted restore that %s', (_what, more, records, expected) => {
  const host = { h1: restored('b1'), h2: restored('b2'), h3: silent, h4: restored('b3'), ...more }
  expect(findUnfinished(sampleSurvey({ spares: 1, host: host as never }), repositoryOf(records))).toEqual({
    formerId: 'c1',
    ...expected,
  })
})
