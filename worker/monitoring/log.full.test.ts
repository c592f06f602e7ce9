import { expect, test } from '@jest/globals'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { createLog } from './log.ts'

function written(format: 'text' | 'json', message: string): string {
  let line = ''
  createLog(format, (text) => void (line = text))('warn', message, { run: 'r-1', step: 'move[a]/stop' })
  return line
}

test('a line of JSON has the run and the step, and no secret', () => {
  secrets.add('PASSWORD', 'with "a" quote')
  expect(JSON.parse(written('json', 'one\ntwo with "a" quote'))).toEqual({
    time: expect.stringMatching(/Z$/),
    level: 'warn',
    message: 'one\ntwo ‹redacted PASSWORD›',
    run: 'r-1',
    step: 'move[a]/stop',
  })
})

test('what a host has printed stays on one line of text', () => {
  expect(written('text', 'one\ntwo\u001B[2J')).toMatch(/^\S+ WARN one two‹1B›\[2J \(r-1 move\[a\]\/stop\)$/)
})
