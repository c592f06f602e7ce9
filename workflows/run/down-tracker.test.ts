import { expect, test } from '@jest/globals'
import { asObserved, type DownMember } from '../../dsl/inventory/down-members.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { memberView } from '../../views/run/run.ts'
import { DownTracker, type ServiceStep, type StepEnd } from './down-tracker.ts'

const member = (name: string, host: string, healthy = true): MemberStatus => ({
  name,
  host,
  reachable: healthy,
  serves: healthy ? 'yes' : 'no',
  healthy,
  why: healthy ? '' : 'refused',
  isLeader: false,
  isLearner: false,
  version: '3.6.16',
  lag: 0,
})

type Event = (tracker: DownTracker, nowMs: number) => unknown
const step =
  (change: ServiceStep['change'], input: ServiceStep['with'], end: StepEnd | 'running' = 'done'): Event =>
  (tracker, nowMs) => {
    const ended = tracker.begin({ change, with: input }, nowMs)
    if (end !== 'running') ended(end, nowMs)
  }
const saw =
  (...members: MemberStatus[]): Event =>
  (tracker, nowMs) =>
    tracker.saw(members, nowMs)
const h1 = { host: 'h1' }
const [stop, well, ill] = [step('stops', h1), saw(member('a', 'h1')), saw(member('a', 'h1', false))]

test.each<[string, Event[], string[]]>([
  ['a stop', [stop], ['a h1 stopped']],
  ['a stop in progress', [step('stops', h1, 'running'), well], ['a h1 unknown']],
  ['a failed stop', [step('stops', h1, 'failed')], ['a h1 unknown']],
  ['a refused stop', [step('stops', h1, 'unchanged')], []],
  ['a second stop that fails', [stop, step('stops', h1, 'failed')], ['a h1 stopped']],
  ['a stop of the whole cluster', [step('stops', { hosts: ['h1', 'h2'] })], ['a h1 stopped', 'b h2 stopped']],
  ['a stop on a spare', [step('stops', { host: 'h4' })], []],
  ['a stop of a member that was already down', [ill, stop], []],
  ['a restart that fails', [step('disrupts', h1, 'failed')], ['a h1 unknown']],
  ['a reboot', [step('disrupts', h1)], ['a h1 unknown']],
  ['a disruption by name', [step('disrupts', { member: 'b' }, 'failed')], ['b h2 unknown']],
  ['a start', [stop, step('starts', h1)], ['a h1 unknown']],
  ['a refused start', [stop, step('starts', h1, 'unchanged')], ['a h1 stopped']],
  ['a start of another member', [stop, step('starts', { host: 'h2' })], ['a h1 stopped']],
  ['a move', [stop, step('starts', { host: 'h4' })], ['a h4 unknown']],
  ['an undone move', [stop, step('starts', { host: 'h4' }), step('stops', { host: 'h4' })], ['a h4 stopped']],
  ['a healthy observation', [stop, well], []],
  ['an unhealthy observation', [stop, ill], ['a h1 stopped']],
  ['an observation that began earlier', [stop, (tracker) => well(tracker, -1)], ['a h1 stopped']],
  ['a removal, then a stop', [step('removes', { member: 'a' }), stop], []],
  ['a stop, then a removal', [stop, step('removes', { member: 'a' })], []],
])('the members that are down after %s', (_name, events, expected) => {
  const tracker = new DownTracker('demo', { a: 'h1', b: 'h2' }, [])
  events.forEach((event, nowMs) => event(tracker, nowMs))
  expect(tracker.down.map(({ member: name, host, state }) => `${name} ${host} ${state}`)).toEqual(expected)
})

test.each<[string, DownMember['state'], number, boolean, number, string, boolean]>([
  ['from before the stop', 'stopped', 900, true, 1001, '✖', true],
  ['from before the start', 'unknown', 900, false, 1001, '?', true],
  ['that is healthy and fresh', 'stopped', 1100, true, 1200, '✔', false],
  ['that is healthy but stale', 'unknown', 1100, true, 60_000, '?', true],
  ['that is unhealthy', 'unknown', 1100, false, 1200, '✖', true],
])('an observation %s', (_name, state, atMs, healthy, nowMs, sign, isDown) => {
  const change = { cluster: 'demo', member: 'a', host: 'h1', state, changedMs: 1000 }
  const { down, sight } = asObserved([change], { atMs, members: [member('a', 'h1', healthy)] }, nowMs)
  expect(sight?.members.map((one) => memberView(one, nowMs).sign)).toEqual([sign])
  expect(down).toEqual(isDown ? [change] : [])
})
