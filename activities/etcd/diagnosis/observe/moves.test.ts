import { expect, test } from '@jest/globals'
import { judgeMove, type MemberData, setAsideByRestore } from './moves.ts'
import { type Sample, sampleSurvey, silent } from '../../../../test/support/samples/survey.ts'
import type { ObservedHost, SurveyedMove } from './observation.ts'

type Host = Partial<ObservedHost>
const aside = '/d.quorate-k-20260101T100001Z'
const dir = (host: string, path: string, written: number): MemberData => ({
  host,
  path,
  inPlace: path === '/d',
  end: { segment: '0.wal', written },
})
const holds: Host = { service: 'stopped', data: 'there', memberId: 'a1', clusterId: 'c1' }
const runs: Host = { ...holds, service: 'running' }
const empty: Host = { service: 'stopped', data: 'none', memberId: '', clusterId: '' }
const former = { copies: [{ path: aside, memberId: 'b1', clusterId: 'c0' }] }

function judged(h1: Host, h4: Host, data: readonly MemberData[] | string): SurveyedMove {
  const { hosts, etcd } = sampleSurvey({ host: { h1, h4, h2: former } })
  const [member, from, to] = [etcd.members[0], hosts[0], hosts[3]]
  if (!member || !from || !to) throw new Error('The sample is too small.')
  const read = typeof data === 'string' ? { why: data } : { value: data }
  return judgeMove({ member, from, to, hosts, clusterId: 'c1' }, read)
}

test.each<[string, Host, Host, readonly MemberData[] | string, Partial<SurveyedMove>]>([
  ['only the peer URL has changed', holds, empty, [dir('h1', '/d', 9)], { way: 'back', putBack: '' }],
  [
    'the copy is in place and has not run',
    empty,
    holds,
    [dir('h1', '/d.quorate-j-20250101T100001Z', 3), dir('h1', aside, 9), dir('h4', '/d', 9)],
    { way: 'back', putBack: aside },
  ],
  [
    'it has run',
    empty,
    holds,
    [dir('h1', aside, 9), dir('h4', '/d', 10)],
    { way: 'finish', leaveOut: false },
  ],
  ['it runs', empty, runs, [dir('h1', aside, 9), dir('h4', '/d', 9)], { way: 'finish', leaveOut: false }],
  ['it was started again by hand', runs, holds, [], { way: 'back' }],
  ['it runs twice', runs, runs, [], { way: 'unknown' }],
  [
    'its newest data was set aside there',
    holds,
    empty,
    [dir('h1', '/d', 9), dir('h4', aside, 10)],
    { way: 'remove' },
  ],
  ['no data is left', empty, empty, [], { way: 'remove' }],
  ['the new host does not answer', holds, silent, [dir('h1', '/d', 9)], { way: 'unknown' }],
  ['the old host does not answer', silent, holds, [dir('h4', '/d', 9)], { way: 'unknown' }],
  ['a log cannot be read', holds, holds, 'No segment.', { way: 'unknown' }],
  ['a restore has moved it', silent, runs, [], { way: 'finish', leaveOut: true, formerId: 'c0' }],
])('a move: %s', (_what, from, to, data, expected) => expect(judged(from, to, data)).toMatchObject(expected))

const fenced: Host = { ...empty, fenced: true, fencedAt: '20260101T100000Z' }
const setAside: Host = { ...fenced, copies: [{ path: aside, memberId: 'a1', clusterId: 'c1' }] }

test.each<[string, NonNullable<Sample['host']>, readonly string[]]>([
  ['data was set aside after the fence', { h1: setAside, h2: fenced, h3: silent }, ['h1']],
  ['a copy is older than the fence', { h1: { ...setAside, fencedAt: '20260101T100002Z' } }, []],
  ['the time of the fence is unknown', { h1: { ...setAside, fencedAt: '' } }, []],
  [
    'a copy was only staged',
    { h1: { ...fenced, copies: [{ path: '/d.quorate-k', memberId: 'a', clusterId: 'c' }] } },
    [],
  ],
  ['restored data is in place', { h1: setAside, h2: { ...holds, fenced: true, clusterId: 'c2' } }, []],
  ['a survivor may have served alone', { h1: setAside, h2: holds }, []],
])('a restore: %s', (_what, host, expected) =>
  expect(setAsideByRestore(sampleSurvey({ host }).hosts).map((each) => each.host)).toEqual(expected),
)
