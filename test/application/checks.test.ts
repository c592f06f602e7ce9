import { expect, test } from '@jest/globals'
import { violationsIn } from './checks.ts'
import type { ApplicationHistory, RegisterOperation, WatchEntry } from './history.ts'

const hold = (contender: number, fromMs: number, toMs: number) => ({ contender, fromMs, toMs })
const read = (revision: number, atMs = 0): WatchEntry => ({ kind: 'read', revision, atMs })
const change = (revision: number, value = ''): WatchEntry => ({ kind: 'change', revision, values: [value] })
const put = (revision: number, sentMs: number): RegisterOperation => ({
  kind: 'put',
  value: 'new',
  sentMs,
  response: { atMs: sentMs + 10, revision, wrote: true },
})
const operations = [put(2, 10)]

test.each<[string, Partial<ApplicationHistory>, string[]]>([
  ['holders in turn', { holds: [hold(0, 0, 5), hold(1, 5, 9)] }, []],
  ['two holders at once', { holds: [hold(1, 0, 9), hold(0, 3, 4)] }, ['overlappingHolds']],
  ['concurrent writes', { operations: [put(3, 0), put(2, 5)] }, []],
  ['a revision that goes back', { operations: [put(3, 0), put(2, 20)] }, ['staleResponses']],
  ['a skipped revision', { watches: [[read(1), change(3)]] }, ['watchJumps']],
  ['a repeated revision', { watches: [[read(1), change(2), change(2)]] }, ['watchJumps']],
  ['a watched write', { operations, watches: [[read(1), change(2, 'new')]] }, []],
  ['a watcher that starts again', { operations, watches: [[read(1), read(9, 30), change(10)]] }, []],
  ['a reused revision', { operations, watches: [[read(1), change(2, 'old')]] }, ['unseenWrites']],
  ['a watcher that is ahead of the cluster', { operations, watches: [[read(9)]] }, ['unseenWrites']],
])('%s', (_what, history, broken) => {
  const found = Object.entries(violationsIn({ operations: [], holds: [], watches: [], ...history }))
  expect(found.filter(([, cases]) => cases.length > 0).map(([check]) => check)).toEqual(broken)
})
