import { expect, test } from '@jest/globals'
import { type Cluster, noAfterSteps } from '../../dsl/inventory/inventory.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { refusalsOfRecovery, refusalsOfStop, whyOfAnother } from './custom-kind.ts'

/** The members m1, m2, … on h1, h2, …, by whether they serve. */
const members = (states: readonly MemberStatus['serves'][]): readonly MemberStatus[] =>
  states.map((serves, at) => ({
    name: `m${at + 1}`,
    host: `h${at + 1}`,
    serves,
    healthy: serves === 'yes',
    why: serves,
    reachable: true,
    isLeader: false,
    isLearner: false,
    version: '',
    lag: 0,
  }))

test.each<[readonly MemberStatus['serves'][], readonly string[]]>([
  [['yes', 'yes', 'yes'], []],
  [['unknown', 'yes', 'yes'], []],
  [
    ['yes', 'unknown', 'yes'],
    ['health', 'quorum'],
  ],
  [['no', 'unknown', 'yes'], ['quorum']],
  [['no', 'no', 'yes', 'yes', 'yes'], []],
  [['unknown', 'no', 'yes', 'yes', 'yes'], ['health']],
])('a stop of the first of %j is refused by %j', (states, guards) => {
  expect(refusalsOfStop(members(states), 'h1').map(({ guard }) => guard)).toEqual(guards)
})

test.each<[readonly MemberStatus['serves'][], boolean]>([
  [['no', 'no', 'yes'], true],
  [['no', 'no', 'unknown'], true],
  [['no', 'unknown', 'yes'], false],
  [['unknown', 'unknown', 'unknown'], false],
])('the quorum of %j is known to be lost: %s', (states, lost) => {
  expect(refusalsOfRecovery(members(states)).length === 0).toBe(lost)
})

test('a spare of one cluster is left alone if it is a member of another of that kind', () => {
  const of = (name: string, kind: string, host: string): Cluster => ({
    name,
    kind,
    members: { [`${name}-1`]: host },
    spares: ['h2', 'h3'],
    etcd: {},
    after: noAfterSteps,
  })
  const clusters = { a: of('a', 'redis', 'h1'), b: of('b', 'redis', 'h2'), c: of('c', 'other', 'h3') }
  expect(['h1', 'h2', 'h3'].map((host) => whyOfAnother({ clusters }, clusters.a, host))).toEqual([
    undefined,
    expect.stringMatching(/^it is b-1 of b/),
    undefined,
  ])
})
