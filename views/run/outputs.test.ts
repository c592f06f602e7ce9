import { expect, test } from '@jest/globals'
import { outputViews, withUnknowns } from './outputs.ts'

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
