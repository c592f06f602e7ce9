import { expect, test } from '@jest/globals'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import type { SafetyRule } from '../../dsl/inventory/safety-rule.ts'
import { clusterStandingOf } from './cluster-inspect.ts'
import { kindFrom, whyUsedByOtherCluster } from './custom-kind.ts'
import { refusalsOfRecovery, refusalsByRule } from './kind-rules.ts'
import { noAfterSteps } from '../../dsl/etcd/layout.ts'

/** Builds members m1, m2, … on hosts h1, h2, … with the given serving states. */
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
  expect(refusalsByRule('majority', members(states), 'h1').map(({ guard }) => guard)).toEqual(guards)
})

test.each<[readonly MemberStatus['serves'][], boolean]>([
  [['no', 'no', 'yes'], true],
  [['no', 'no', 'unknown'], true],
  [['no', 'unknown', 'yes'], false],
  [['unknown', 'unknown', 'unknown'], false],
])('the quorum of %j is known to be lost: %s', (states, lost) => {
  expect(refusalsOfRecovery('majority', members(states)).length === 0).toBe(lost)
})

/** Builds one member per letter: `y` is serving, `n` is down, `u` is unknown. A capital letter marks a leader. */
const written = (letters: string): readonly MemberStatus[] =>
  members(letters.split('').map((one) => (/y/i.test(one) ? 'yes' : /n/i.test(one) ? 'no' : 'unknown'))).map(
    (member, at) => ({ ...member, isLeader: /[A-Z]/.test(letters.charAt(at)) }),
  )

test.each<[SafetyRule, string, readonly string[]]>([
  ['majority', 'yY', ['quorum']],
  ['primary', 'yY', []],
  ['primary', 'Yyy', ['quorum']],
  ['primary', 'Uyy', ['quorum']],
  ['primary', 'yyy', ['quorum']],
  ['primary', 'yYu', ['health']],
  ['primary', 'nYu', []],
  ['primary', 'yU', ['health', 'quorum']],
  ['primary', 'YYy', ['leader']],
  [{ atLeast: 1 }, 'yy', []],
  [{ atLeast: 1 }, 'yyn', ['health']],
  [{ atLeast: 3 }, 'yyy', ['quorum']],
  [{ atLeast: 2 }, 'nyu', ['quorum']],
])('under %j, a stop of the first of %s is refused by %j', (rule, letters, guards) => {
  expect(refusalsByRule(rule, written(letters), 'h1').map(({ guard }) => guard)).toEqual(guards)
})

test.each<[SafetyRule, string, boolean]>([
  ['primary', 'nyy', true],
  ['primary', 'uyy', false],
  [{ atLeast: 2 }, 'nnu', true],
  [{ atLeast: 1 }, 'nnu', false],
])('under %j, %s is known to be broken: %s', (rule, letters, lost) => {
  expect(refusalsOfRecovery(rule, written(letters)).length === 0).toBe(lost)
})

test.each<[SafetyRule, string, object]>([
  ['majority', 'yyy', { healthy: true, margin: 1, leader: '' }],
  ['majority', 'YYy', { healthy: false, leader: '', problems: ['m1 and m2 each claim to be the leader.'] }],
  ['primary', 'yY', { healthy: true, margin: 1, leader: 'm2', byName: { m2: { host: 'h2' } } }],
  ['primary', 'yyy', { healthy: false, margin: -1 }],
  [{ atLeast: 2 }, 'yyyyn', { healthy: false, margin: 2 }],
])('cluster.inspect under %j of %s', (rule, letters, expected) => {
  expect(clusterStandingOf(written(letters), rule)).toMatchObject(expected)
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
  expect(['h1', 'h2', 'h3'].map((host) => whyUsedByOtherCluster({ clusters }, clusters.a, host))).toEqual([
    undefined,
    expect.stringMatching(/^it is member b-1 of cluster b/),
    undefined,
  ])
})

test.each([
  [{ m1: 'h1' }, 'c has not lost quorum: m1 is healthy.'],
  [{ m1: 'h1', m2: 'h2' }, 'c has not lost quorum: m1, m2 are healthy.'],
])('a recovery of %j is refused with the healthy members', async (healthy, message) => {
  const status = { input: {}, prepare: () => ({ run: async () => ({ healthy: true }) }) }
  const kind = kindFrom(
    { file: '', name: 'redis', title: 'Redis', rule: 'majority', member: 'status', spare: 'status' },
    new Map([['status', status as never]]),
  )
  const inventory = { clusters: { c: { name: 'c', members: healthy } } }
  const context = { inventory, signal: new AbortController().signal }
  await expect(kind.guardQuorumLost(context as never, 'c')).rejects.toThrow(message)
})
