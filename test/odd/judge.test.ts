import { describe, expect, test } from '@jest/globals'
import type { Harm } from '../../dsl/program/harm.ts'
import {
  type Diagnosis,
  judgeAdvice,
  judgeDiagnosis,
  judgeLoss,
  judgeRun,
  lostWrites,
  MOST_ADVICE,
  type RunSeen,
  whyUnhealthy,
} from './judge.ts'
import type { Outcome } from './operator.ts'
import type { Sight } from './witness.ts'

const member = (host: string, keys = ['a', 'b']) => ({
  host,
  id: host,
  clusterId: '1',
  version: '',
  pid: '1',
  keys,
})
const listed = ['h1', 'h2', 'h3'].map((id) => ({ id, name: id, learner: false, peerUrls: [] }))
const healthy: Sight = {
  serving: ['h1', 'h2', 'h3'].map((host) => member(host)),
  others: [],
  listed,
  alarms: [],
}
const oneDown: Sight = { ...healthy, serving: healthy.serving.slice(0, 2) }
const noQuorum: Sight = { serving: [], others: [], listed: [], alarms: [] }

const none = /^none$/

test.each<[string, Sight]>([
  ['a member is down', oneDown],
  ['there is no quorum', noQuorum],
  ['an alarm is raised', { ...healthy, alarms: ['NOSPACE'] }],
  ['another etcd answers', { ...healthy, others: [member('h4')] }],
  [
    'a member is a learner',
    { ...healthy, listed: listed.map((one) => ({ ...one, learner: one.id === 'h3' })) },
  ],
])('a cluster is not healthy if %s', (_, sight) => {
  expect(whyUnhealthy(healthy)).toBeUndefined()
  expect(whyUnhealthy(sight)).toMatch(/^serving: /)
})

describe('no write is lost without a consent that named the loss', () => {
  const lost = [{ key: 'b', revision: 9 }]
  const covering = (harm: Partial<Harm>) => [
    { message: 'Go on?', harm: { cluster: 'demo', kind: 'data-loss' as const, ...harm } },
  ]

  test('a write that one member lacks is lost', () => {
    const sight = { ...healthy, serving: [member('h1'), member('h2', ['a'])] }
    expect(lostWrites([{ key: 'a', revision: 8 }, ...lost], sight)).toEqual(lost)
  })

  test.each<[Outcome['approved'], RegExp]>([
    [covering({ revision: 8 }), none],
    [covering({ revision: 5, knownRevision: 9 }), none],
    [[], /none was asked/],
    [[{ message: 'Writes after revision 8 will be lost.' }], /no approved question said so/],
    [covering({ revision: 9 }), /no approved question/],
    [covering({ revision: 8, knownRevision: 8 }), /no approved question/],
    [covering({}), /no approved question/],
    [covering({ kind: 'change' }), /no approved question/],
  ])('%j', (approved, wanted) => expect(judgeLoss(lost, approved, false) ?? 'none').toMatch(wanted))

  test('no consent covers a loss that was needless', () =>
    expect(judgeLoss(lost, covering({ revision: 8 }), true) ?? 'none').toMatch(/a disk still had them/))
})

describe('a run ends well, or is refused before its first change, as its plan said', () => {
  const done: RunSeen = {
    plan: { ready: true, why: '', changes: [] },
    outcome: { end: 'done', message: '', approved: [], outputs: {} },
    changed: [],
    expected: 'either',
    achieved: true,
    before: healthy,
    after: healthy,
  }
  const refused = {
    plan: { ...done.plan, ready: false },
    outcome: { ...done.outcome, end: 'failed' as const },
  }

  test.each<[string, Partial<RunSeen>, RegExp]>([
    ['it ends well', {}, none],
    ['both refuse', refused, none],
    ['only the plan refuses', { plan: refused.plan }, /its plan was refused/],
    ['only the run refuses', { outcome: refused.outcome }, /said it could run/],
    ['it refuses after a change', { ...refused, changed: ['+ h1: x'] }, /after a change \(\+ h1: x\)/],
    ['it refuses what is ordinary', { ...refused, expected: 'ends well' }, /without need/],
    ['it recovers a living cluster', { expected: 'is refused' }, /had its quorum/],
    ['it has no effect', { achieved: false }, /without its effect/],
    ['it leaves a member down', { after: oneDown }, /unhealthy/],
  ])('%s', (_, seen, wanted) => expect(judgeRun({ ...done, ...seen }) ?? 'none').toMatch(wanted))
})

describe('what etcd-inspect says is true, and its advice ends', () => {
  const diagnosis: Diagnosis = {
    summary: '',
    members: [],
    problems: ['crc mismatch'],
    unknown: [],
    advice: [],
    next: { kind: 'none', text: '', command: '' },
  }
  const table = (state: string) => ({ members: ['member  host  state', `etcd-3  h3    ${state}  3.6.16`] })

  test.each<[Partial<Diagnosis>, Sight, RegExp]>([
    [{ summary: '2 of 3 members healthy, failure tolerance 0', ...table('DOWN') }, oneDown, none],
    [{ summary: 'quorum lost' }, noQuorum, none],
    [{ summary: 'quorum lost' }, oneDown, /says "quorum lost"/],
    [{ summary: 'failure tolerance 1' }, noQuorum, /failure tolerance 1/],
    [{ summary: '3 of 3 members healthy' }, oneDown, /3 of 3/],
    [table('DOWN'), healthy, /DOWN/],
    [table('follower'), oneDown, /follower/],
    [{ problems: ['It is stopped.'] }, oneDown, /does not name the cause/],
  ])('%j', (said, sight, wanted) =>
    expect(judgeDiagnosis({ ...diagnosis, ...said }, sight, /crc/) ?? 'none').toMatch(wanted),
  )

  test('the same advice for the same state is a circle', () => {
    const [start, replace] = [
      { advice: 'start', state: 'a' },
      { advice: 'replace', state: 'b' },
    ]
    expect(judgeAdvice({ ...start, state: 'c' }, [start, replace]) ?? 'none').toMatch(none)
    expect(judgeAdvice(start, [start, replace]) ?? 'none').toMatch(/circle: start -> replace -> start/)
    const many = Array.from({ length: MOST_ADVICE }, (_, at) => ({ advice: 'start', state: String(at) }))
    expect(judgeAdvice(start, many) ?? 'none').toMatch(/does not end/)
  })
})
