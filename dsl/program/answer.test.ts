import { expect, test } from '@jest/globals'
import type { Json } from '../util/json.ts'
import { answerText, checkAnswer } from './answer.ts'
import type { InputSpec } from './input-spec.ts'

type Row = readonly [Partial<InputSpec>, Json | undefined, Json]

const check = (spec: Partial<InputSpec>, sent: Json | undefined) =>
  checkAnswer({ type: 'string', description: '', required: true, ...spec }, sent)

test.each<Row>([
  [{ type: 'integer' }, '3', 3],
  [{ type: 'integer', default: 2 }, 0, 0],
  [{ type: 'boolean', default: true }, false, false],
  [{ type: 'duration' }, '1m', 60_000],
  [{ type: 'list' }, 'a, b', ['a', 'b']],
  [{ type: 'enum', values: ['a'], default: 'a' }, undefined, 'a'],
])('%j takes %j', (spec, sent, value) => expect(check(spec, sent)).toEqual({ ok: true, value }))

test.each<Row>([
  [
    { type: 'enum', values: ['a', 'b c'] },
    'x',
    '"x" is not a valid answer. The answer must be one of "a", "b c".',
  ],
  [
    { type: 'integer', min: 1, max: 5, default: 2 },
    6,
    'an integer, at least 1, at most 5. The default is 2.',
  ],
  [{ type: 'string', max: 1 }, 'ab', 'a string, at most 1 character.'],
  [{ type: 'duration', max: 60_000 }, 30, 'a duration with a unit, such as 10s or 1m30s, at most 1m.'],
  [{ pattern: 'v[0-9]+' }, 'v1; reboot', 'a string, matching v[0-9]+.'],
  [{}, undefined, 'No value was given. The answer must be a string.'],
])('%j refuses %j and says what it allows', (spec, sent, why) => {
  expect(check(spec, sent)).toEqual({
    ok: false,
    message: expect.stringContaining(`${why as string} The question remains open.`),
  })
})

test('a size is not rounded', () => {
  expect([2 ** 30, 2 ** 30 + 1].map((bytes) => answerText({ type: 'bytes' }, bytes))).toEqual([
    '1 GiB',
    '1073741825 B',
  ])
})
