import { expect, test } from '@jest/globals'
import { outputViews } from './outputs.ts'

test.each([
  ['run', 'quorate run x', ['quorate run x']],
  ['none', '', []],
  ['person', 'quorate run x', ['Follow the advice manually, then run: quorate run x']],
  ['person', '', ['Follow the advice manually.']],
])('shows a next step of kind %s with the command "%s"', (kind, command, lines) => {
  expect(outputViews({ next: { kind, command } })).toMatchObject([{ lines }])
})
