import { expect, test } from '@jest/globals'
import { code, lineText, withCode } from './lines.ts'
import { detailLines, resultLines, resultSummary } from './result.ts'

const shown = (outputs: Record<string, unknown>) => resultLines(outputs).map(lineText)

test('a result is its warning, its summary, its highlights and what is left to do', () => {
  const outputs = {
    todo: ['Run `quorate runs`', '', 'Run `quorate runs`'],
    agree: true,
    patroni: [],
    path: '/a',
    highlights: ['path', 'patroni'],
    summary: 'demo is serving.',
    warning: 'Keep h2 off.',
  }
  expect(shown(outputs)).toEqual([
    'WARNING: Keep h2 off.',
    'demo is serving.',
    '• path: /a',
    'Left to do:',
    '• Run quorate runs',
  ])
  expect(resultLines(outputs).at(-1)?.spans).toEqual(['Run ', code('quorate runs')])
  expect(detailLines(outputs).map(lineText)).toEqual(['• agree: true'])
  expect(resultSummary(outputs)).toBe('demo is serving.')
})

test.each(['problems', 'warnings', 'unknown', 'notKnown'])('a summary never hides "%s"', (name) => {
  expect(shown({ summary: 'Done.', [name]: ['h2 is slow.'] })).toContain('• h2 is slow.')
  expect(shown({ summary: 'Done.', [name]: [] })).toEqual(['Done.'])
})

test.each([{}, { summary: null }, { summary: '' }])(
  'without a summary (%j), the outputs are shown',
  (rest) => {
    expect(shown({ ...rest, count: 3 })).toEqual(['• count: 3'])
  },
)

test('a result keeps its first and last lines, however many outputs it has', () => {
  const others = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`n${at}`, at]))
  const lines = shown({ todo: ['Restart the clients.'], ...others, warning: 'Keep h2 off.' })
  expect([lines.at(0), lines.at(-1)]).toEqual(['WARNING: Keep h2 off.', '• Restart the clients.'])
})

test.each([
  ['a `b c` d', ['a ', code('b c'), ' d']],
  ['one ` only', ['one ` only']],
  ['``a`b`` c', [code('a`b'), ' c']],
])('finds the code in %s', (written, spans) => {
  expect(withCode(written)).toEqual(spans)
})
