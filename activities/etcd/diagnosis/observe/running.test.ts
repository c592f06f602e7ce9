import { expect, test } from '@jest/globals'
import { warningsIn } from './running.ts'

const warning = (msg: string, error?: string): string => `${JSON.stringify({ level: 'warn', msg, error })}\n`
const rejected = warning('prober detected unhealthy status', 'remote error: tls: bad certificate')

test('quotes the warnings that a log repeats, the most frequent first', () => {
  const slow = warning('slow fdatasync').repeat(2)
  expect(warningsIn('h2', `${slow}${rejected.repeat(3)}${warning('only once')}`)).toBe(
    'The log on h2 repeatedly shows "prober detected unhealthy status: remote error: tls: bad certificate" and "slow fdatasync".',
  )
})

test('leaves out what every member without a quorum logs, and what an earlier start has logged', () => {
  const start = '{"level":"info","msg":"Running: "}\n'
  const waiting = warning('waiting for ReadIndex response took too long, retrying').repeat(9)
  expect(warningsIn('h2', `${start}${rejected.repeat(3)}${start}${waiting}`)).toBe('')
})

test('knows the warnings of etcd 3.4 in the journal', () => {
  const refused = 'rejected connection from "10.0.0.3:4660" (error "tls: bad certificate")'
  const log = `etcd Version: 3.4.23\n${'raft.node: 7ed9 lost leader\n'.repeat(3)}${refused}\n${refused}\n`
  expect(warningsIn('h2', log)).toBe(`The log on h2 repeatedly shows "${refused}".`)
})

test('says when a warning was last logged, because its cause may be over', () => {
  const at = (time: string) =>
    `${JSON.stringify({ level: 'warn', ts: `2026-01-01T${time}Z`, msg: 'slow' })}\n`
  expect(warningsIn('h2', at('10:00:00') + at('10:00:05'))).toContain('"slow" (last at 10:00:05 UTC)')
})
