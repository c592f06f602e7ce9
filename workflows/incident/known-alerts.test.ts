import { expect, test } from '@jest/globals'
import type { Alert } from '../../dsl/alerts/alert.ts'
import { type KnownAlert, openAlerts, withAnswers, withDelivery, withStanding } from './known-alerts.ts'

const alert = (fired: number, ended?: number, id = 'a'): Alert => ({
  ...{ id, name: 'etcdNoLeader', instance: '', summary: '', receivedMs: 0, firedMs: fired * 1000 },
  ...(ended !== undefined && { endedMs: ended * 1000 }),
})

/** An alert delivery (time in seconds, alert), or an incident handling all open alerts. */
type Event = readonly [number, Alert] | 'answered'

test.each<[string, readonly Event[], readonly number[]]>([
  ['a repeat', [[1, alert(0)], 'answered', [14_400, alert(0)]], []],
  ['the copy of another Prometheus', [[1, alert(0)], 'answered', [20, alert(15)]], []],
  [
    'a resolution',
    [
      [1, alert(0)],
      [9, alert(0, 8)],
    ],
    [],
  ],
  [
    'a retry that comes after the resolution',
    [
      [9, alert(0, 8)],
      [10, alert(0)],
    ],
    [],
  ],
  ['the same fault again', [[1, alert(0)], 'answered', [9, alert(0, 8)], [12, alert(11)]], [11]],
  ['again, although no resolution came', [[1, alert(0)], 'answered', [900, alert(890)]], [890]],
  [
    'a late resolution of the time before',
    [
      [12, alert(11)],
      [13, alert(0, 8)],
    ],
    [11],
  ],
  [
    'an alert that only seemed resolved',
    [[1, alert(0)], 'answered', [300, alert(0, 290)], [600, alert(0)]],
    [0],
  ],
])('%s', (_what, events, expected) => {
  const known = events.reduce<readonly KnownAlert[]>(
    (before, event) =>
      event === 'answered'
        ? withAnswers(before, { incident: '', alerts: openAlerts(before), end: '', actedAlone: false })
        : withDelivery(before, [event[1]], event[0] * 1000),
    [],
  )
  expect(openAlerts(known).map(({ firedMs }) => firedMs / 1000)).toEqual(expected)
})

test('a flood of resolved alerts does not push out one that fires', () => {
  const flood = Array.from({ length: 1000 }, (_, at) => alert(0, 1, `old-${at}`))
  const known = withDelivery(withDelivery([], [alert(5)], 0), flood, 1)
  expect([known.length, openAlerts(known)]).toEqual([200, [alert(5)]])
})

test('an answered alert is opened again only if it is sent again and still fires', () => {
  const all = [alert(0), alert(0, 5, 'ended'), alert(0, undefined, 'quiet')]
  const answered = all.map((one) => ({ alert: one, heardMs: 0, answered: true }))
  expect(openAlerts(withStanding(answered, all.slice(0, 2)))).toEqual([alert(0)])
})
