import { expect, test } from '@jest/globals'
import type { StepView } from '../../workflows/contract/ports.ts'
import { outlineOf } from './outline.ts'

/** Reads lines such as `  check failed | summary`, where two spaces are one level and `-` is no role. */
function outline(written: string): string[] {
  const steps = written
    .split('\n')
    .slice(1)
    .map((line, at) => {
      const [, indent = '', role, status, summary] = /^( *)(\S+) (\S+) \| (.*)$/.exec(line) ?? []
      return { step: `s${at}`, summary, status, depth: indent.length / 2, ...(role !== '-' && { role }) }
    })
  return outlineOf(steps as StepView[]).map(({ depth, summary }) => `${' '.repeat(depth)}${summary}`)
}

test('keeps phases and changes, without checks, control flow and steps that were not needed', () => {
  expect(
    outline(`
phase done | Checks
  check done | inspect
phase done | Restart
  flow done | for each member
    item done | h1
      - done | h1: stop etcd
      check done | h1 is stopped
      - notNeeded | h1: move the leader
    item done | h10
      - done | drain
  flow notNeeded | unless
    - pending | never
flow done | always
  check done | notify`),
  ).toEqual(['Restart', ' h1: stop etcd', ' h10: drain'])
})

test('labels a step with its item, even if it names a similar one', () => {
  expect(outline('\nitem done | h1\n  - done | copy to h10')).toEqual(['h1: copy to h10'])
})

test.each(['running', 'failed', 'waiting', 'skipped', 'rescued'])('shows a check that is %s', (status) => {
  expect(outline(`\nphase running | Checks\n  check ${status} | inspect`)).toEqual(['Checks', ' inspect'])
})

test('shows a failed group only if none of its steps explains the failure', () => {
  expect(outline('\nflow failed | loop\n  - failed | stop')).toEqual(['stop'])
  expect(outline('\nflow failed | loop\n  - done | stop')).toEqual(['loop', 'stop'])
})

test('repeats a heading after a nested one', () => {
  expect(outline('\nphase done | A\n  group done | B\n    - done | b\n  - done | a')).toEqual([
    'B',
    ' b',
    'A',
    ' a',
  ])
})

test('merges a change that runs on several hosts at once, but not one after another or one that failed', () => {
  const stop = (host: string, startedMs: number, endedMs?: number, status = endedMs ? 'done' : 'running') =>
    ({ step: host, summary: `${host}: stop`, depth: 0, status, startedMs, endedMs }) as StepView
  const lines = (...steps: StepView[]) =>
    outlineOf(steps).map(({ summary, status, endedMs }) => [summary, status, endedMs])
  expect(lines(stop('h1', 0, 5), stop('h2', 1))).toEqual([['h1 and h2: stop', 'running', undefined]])
  expect(lines(stop('h1', 0, 5), stop('h2', 1, 7), stop('h3', 7, 9), stop('h4', 8, 9, 'failed'))).toEqual([
    ['h1 and h2: stop', 'done', 7],
    ['h3: stop', 'done', 9],
    ['h4: stop', 'failed', 9],
  ])
})

test('shows a coming change only if it is certain, and none after a question', () => {
  const coming = { status: 'pending', depth: 0 } as const
  const steps = [
    { ...coming, step: 'a', summary: 'with Kubernetes', role: 'group', isConditional: true },
    { ...coming, step: 'b', summary: 'restart the kubelet', depth: 1 },
    { ...coming, step: 'c', summary: 'start etcd' },
  ] as const
  expect(outlineOf(steps).map(({ summary }) => summary)).toEqual(['start etcd'])
  expect(outlineOf(steps, false)).toEqual([])
})
