import { expect, test } from '@jest/globals'
import { outputViews, adviceFirst, resultLines, withUnknowns } from './outputs.ts'

test.each([
  ['run', 'quorate run x', ['quorate run x']],
  ['none', '', []],
  ['person', 'quorate run x', ['Follow the advice manually. It says when to run: quorate run x']],
  ['person', '', ['Follow the advice manually.']],
])('shows a next step of kind %s with the command "%s"', (kind, command, lines) => {
  expect(outputViews({ next: { kind, command } })).toMatchObject([{ lines }])
})

test('a list of losses that could not be made is not shown as empty', () => {
  const outputs = { lostObjects: [], moreObjects: 0, missingMembers: [], notKnown: [] }
  expect(withUnknowns(outputs)).toEqual(outputs)
  const unknown = expect.stringMatching(/^unknown/)
  expect(withUnknowns({ ...outputs, notKnown: ['No data.'] })).toMatchObject({
    lostObjects: unknown,
    moreObjects: unknown,
    missingMembers: [],
  })
})

test('the status of a cluster that needs help is short and starts with the advice', () => {
  const many = Array.from({ length: 9 }, (_, index) => `line ${index}`)
  const next = { kind: 'run', command: 'quorate run etcd-recover' }
  const lines = resultLines(adviceFirst({ summary: 'down', hosts: many, problems: many, advice: many, next }))
  expect([lines.length, lines[2]?.spans]).toEqual([7, ['line 0']])
})

test('a result begins with its warning and ends with what is left to do, however many outputs it has', () => {
  const others = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`n${at}`, at]))
  const lines = resultLines({ todo: ['Restart the clients.'], ...others, warning: 'Keep h2 off.' })
  expect([lines.at(0), lines.at(-1)].map((line) => JSON.stringify(line))).toEqual([
    expect.stringContaining('Keep h2 off.'),
    expect.stringContaining('Restart the clients.'),
  ])
})
