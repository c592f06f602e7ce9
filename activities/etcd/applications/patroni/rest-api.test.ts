import { expect, test } from '@jest/globals'
import { judgeAnswers } from './choose-primary.ts'
import { answerIn } from './rest-api.ts'

const answer = (name: string, more: object) => {
  const status = {
    state: 'running',
    role: 'replica',
    timeline: 2,
    xlog: { location: 9 },
    cluster_unlocked: true,
  }
  const text = JSON.stringify({ ...status, patroni: { version: '3.0.2', scope: 'shop' }, ...more })
  return answerIn(text, '/service/shop/', { name, apiUrl: '', databaseUrl: '' }) ?? []
}
const primary = { role: 'master' }
const failsafe = { ...primary, failsafe_mode_is_active: true }
const paused = { ...primary, pause: true }

test.each<[string, object, object | undefined, string | undefined]>([
  ['replicas', {}, {}, undefined],
  ['a standby leader', { role: 'standby_leader' }, {}, undefined],
  ['a failsafe primary', failsafe, {}, 'running'],
  ['a failsafe primary and a server that is gone', failsafe, undefined, 'running'],
  ['a failsafe primary and a later timeline', failsafe, { timeline: 3 }, 'conflicting'],
  ['two primaries', failsafe, paused, 'conflicting'],
  ['a paused primary', paused, {}, 'running'],
  ['a paused primary and a silent server', paused, undefined, 'missing'],
  ['a paused primary and a stopped server', paused, { state: 'stopped', xlog: null }, 'missing'],
  ['a primary that has not stepped down yet', primary, {}, 'missing'],
  ['a primary that has a lock in another etcd', { ...paused, cluster_unlocked: false }, {}, 'missing'],
  ['a primary of another scope', { ...failsafe, patroni: { version: '', scope: 'hop' } }, {}, undefined],
  ['another name', { ...failsafe, patroni: { version: '', scope: 'shop', name: 'b' } }, {}, undefined],
  ['the name of its own replica', { ...failsafe, replication: [{ application_name: 'a' }] }, {}, undefined],
  ['another program', { ...failsafe, patroni: 1 }, {}, undefined],
])('%s', (_, a, b, expected) =>
  expect(judgeAnswers(['a', 'b'], [answer('a', a), b ? answer('b', b) : []].flat())?.is).toBe(expected),
)
