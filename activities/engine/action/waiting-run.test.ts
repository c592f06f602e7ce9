import { expect, test } from '@jest/globals'
import type { Waiting, WaitingRun } from '../../../workflows/contract/ports.ts'
import { type Finding, runRemedy } from './finding.ts'
import { withWaitingRun } from './waiting-run.ts'

const remedy = runRemedy('demo', 'start', { members: 'm3' })
const stopped = { code: 'down', severity: 'urgent', member: 'm3', host: 'h3', remedy, alternatives: [] }
const down = (state: string) => [{ cluster: 'demo', member: 'm3', host: 'h3', state, changedMs: 5 }]
const seen = (atMs: number) => ({ atMs, members: [{ name: 'm3', healthy: false }] })

function next(run: object, question: Partial<Waiting> = {}, finding: object = {}) {
  const waiting = { failure: { summary: 's' }, offers: ['rollback'], undoes: ['h3'], sinceMs: 9, ...question }
  const held = { run: { id: 'r1', runbook: 'roll' }, by: 'ada', inputs: {}, view: { waiting }, ...run }
  const [first, last] = withWaitingRun([{ ...stopped, ...finding } as unknown as Finding], held as WaitingRun)
  expect(last?.code).toBe('run-waiting')
  return `${first?.remedy.kind}: ${first?.remedy.command}`
}

const [rollback, under] = ['person: quorate rollback r1', `run: ${remedy.command} --under r1`]

test.each<[string, Parameters<typeof next>, string]>([
  ['the run did not touch the member', [{}], under],
  ['the run stopped it', [{ down: down('stopped') }], rollback],
  ['its restart failed', [{ down: down('unknown') }, { failedOn: ['h3'] }], rollback],
  ['the run saw it down after its restart', [{ down: down('unknown'), sight: seen(6) }], rollback],
  [
    'it was restarted, and another step failed',
    [{ down: down('unknown'), sight: seen(4) }, { failedOn: ['h1'] }],
    under,
  ],
  ['the rollback does not act on it', [{ down: down('stopped') }, { undoes: ['h1'] }], under],
  ['the rollback has already failed', [{ down: down('stopped') }, { rollbackFailed: true }], under],
  [
    'it has lost its data',
    [{ down: down('stopped') }, {}, { remedy: { ...remedy, discards: 'member' } }],
    under,
  ],
  ['the waiting run is a remedy', [{ under: 'r0' }], `person: ${remedy.command} --under r0`],
  [
    'it is that remedy',
    [{ run: { id: 'r1', runbook: 'start' }, inputs: { members: ['m3'] } }],
    'person: quorate show r1',
  ],
])('a member is down while a run waits: %s', (_, situation, expected) => {
  expect(next(...situation)).toBe(expected)
})
