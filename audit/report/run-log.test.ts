import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { all } from '../../test/support/record.ts'
import type { Archive } from '../record/archive.ts'
import type { NewEvent } from '../record/event.ts'
import { openStore } from '../record/open.ts'
import { outputText } from './output-tail.ts'
import { isOfStep, RunLog } from './run-log.ts'
import { redactedVariables } from './run-variables.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-run-log-'))
let store: Archive
beforeAll(async () => {
  store = await openStore(join(directory, 'record.db'))
})
afterAll(() => store.close().then(() => rmSync(directory, { recursive: true })))

let count = 0
const place = (run: string) => ({
  run,
  workflow: run,
  id: String(++count),
  at: '2026-01-01T00:00:00.000Z',
  step: 's',
  host: 'h1',
})
const printed = (run: string, from: number, lines: readonly string[], execution = 'a'): NewEvent => ({
  ...place(run),
  name: 'output.printed',
  data: { execution, stream: 'stdout', from, lines, sizes: lines.map((line) => line.length + 1) },
})
const textsOf = async (log: RunLog) =>
  (await all(log.read(store))).map((entry) => (entry.kind === 'event' ? entry.name : outputText(entry)))

test('each line is read once, although a second worker records it again, and a gap is counted', async () => {
  const log = new RunLog('twice')
  await store.append([printed('twice', 0, ['1', '2'])])
  expect(await textsOf(log)).toEqual(['s h1 | 1', 's h1 | 2'])
  await store.append([
    printed('twice', 0, ['1', '2', '3']),
    printed('twice', 2006, ['4']),
    printed('twice', 0, ['1'], 'b'),
  ])
  expect(await textsOf(log)).toEqual([
    's h1 | 3',
    's h1 | [at least 2,000 bytes omitted]',
    's h1 | 4',
    's h1 | 1',
  ])
})

test.each([
  ['failed', [], ['s h1 | a', 's h1 | [at least 6 bytes omitted]', 's h1 | z', 's h1 ! e', 'action.failed']],
  ['built-in', [], ['s h1 ! e', 'action.failed']],
  ['done', [], ['s h1 ! e', 'action.done']],
  ['streamed', ['live'], ['s h1 | live', 'action.done']],
])(
  'the end of a job supplies the lines only if none were recorded before: %s',
  async (run, lines, expected) => {
    const [stdout, stderr] = [
      { bytes: 10, sha256: '', head: 'a\n', tail: 'z\n' },
      { bytes: 2, sha256: '', head: 'e\n', tail: '' },
    ]
    const argv = run === 'built-in' ? ['sh', '-c', 'x'] : ['sudo', '-n', 'timeout', '-k', '27', '540', 'x']
    await store.append([
      { ...place(run), name: 'command.done', data: { kind: 'job', argv, ms: 1, stdout, stderr } },
      ...lines.map((line) => printed(run, 0, [line])),
      run === 'failed' || run === 'built-in'
        ? { ...place(run), name: 'action.failed', data: { message: 'No.', ms: 1 } }
        : { ...place(run), name: 'action.done', data: { output: {}, ms: 1 } },
    ])
    expect(await textsOf(new RunLog(run, true))).toEqual(expected)
  },
)

test.each([
  ['stop', true],
  ['roll', true],
  ['roll[h1]', true],
  ['roll/stop', true],
  ['roll[h1]/stop', true],
  ['roll[h2]/stop', false],
  ['sto', false],
  ['h1', false],
])('the step roll[h1]/stop is selected by %s: %s', (wanted, expected) => {
  expect(isOfStep('roll[h1]/stop', wanted)).toBe(expected)
})

test('variables hide copies of redacted inputs, and whatever looks like a secret', () => {
  const vars = { n: 2, line: 'use abc123 now', dbPassword: 'xyz' }
  const values = { inputs: { logins: [{ password: 'abc123' }] }, run: {}, steps: {}, vars, host: 'h1' }
  const recorded = { logins: [{ password: '‹redacted password›' }] }
  expect(
    redactedVariables(
      { step: 's', values, leftOut: ['steps.big', 'vars.big'], top: { values, leftOut: [] } },
      recorded,
    ),
  ).toEqual({
    step: 's',
    variables: {
      'vars.n': 2,
      'vars.line': 'use ‹redacted password› now',
      'vars.dbPassword': '‹redacted vars.dbPassword›',
      host: 'h1',
    },
    leftOut: ['vars.big'],
  })
})
