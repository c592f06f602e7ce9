import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import type { InputSpecs } from './input-names.ts'
import { checkInputs, inputProblemsText } from './inputs.ts'
import type { Json } from '../util/json.ts'
import type { InputSpec } from './input-spec.ts'

const spec = (type: InputSpec['type'], more: Partial<InputSpec> = {}): InputSpec => ({
  type,
  description: '',
  required: true,
  ...more,
})

const messages = (
  specs: InputSpecs,
  raw: unknown,
  inventory?: Parameters<typeof checkInputs>[2],
): readonly string[] => {
  const checked = checkInputs(specs, raw, inventory)
  return checked.ok ? [] : checked.problems.map(({ message }) => message)
}

test.each<[string, InputSpec, unknown, Json]>([
  ['a duration with a unit', spec('duration'), '1m30s', 90_000],
  ['a duration in milliseconds', spec('duration'), 250, 250],
  ['a size with a unit', spec('bytes'), '64MiB', 67_108_864],
  ['a size in bytes, as a command line gives it', spec('bytes'), '1024', 1024],
  ['an integer', spec('integer'), 7, 7],
  ['an integer as a string', spec('integer'), '-7', -7],
  ['a boolean', spec('boolean'), false, false],
  ['a boolean as a string', spec('boolean'), 'true', true],
  ['a list', spec('list'), ['a', 'b'], ['a', 'b']],
  ['a list as a string', spec('list'), 'a, b', ['a', 'b']],
  ['an empty list as a string', spec('list'), '', []],
  ['an empty string', spec('string'), '', ''],
  ['a string that matches its pattern', spec('string', { pattern: '\\d+' }), '12', '12'],
  ['a value of an enum', spec('enum', { values: ['a', 'b'] }), 'b', 'b'],
  ['a reference to a secret', spec('secret'), 'env:TOKEN', 'env:TOKEN'],
  ['a default', spec('duration', { required: false, default: 10_000 }), undefined, 10_000],
  ['null for an optional input that is missing', spec('string', { required: false }), undefined, null],
])('%s is accepted', (_what, one, raw, value) => {
  expect(checkInputs({ it: one }, { it: raw })).toEqual({ ok: true, value: { it: value } })
})

test.each<[string, InputSpec, unknown, string]>([
  [
    'nothing',
    spec('cluster', { description: 'The cluster' }),
    undefined,
    'it is missing: expected the name of a cluster (The cluster)',
  ],
  ['a number for a string', spec('string'), 3, 'it must be a string, not 3'],
  ['a fraction', spec('integer'), 1.5, 'it must be an integer, not 1.5'],
  ['a string that is not an integer', spec('integer'), '1e3', 'it must be an integer, not "1e3"'],
  [
    'a number beyond 2^53',
    spec('integer'),
    '9007199254740993',
    'it must be an integer, not "9007199254740993"',
  ],
  ['yes instead of true', spec('boolean'), 'yes', 'it must be true or false, not "yes"'],
  [
    'a duration without a unit',
    spec('duration'),
    '10',
    'it must be a duration with a unit, such as 10s or 1m30s, not "10"',
  ],
  [
    'a negative duration',
    spec('duration'),
    -5,
    'it must be a duration with a unit, such as 10s or 1m30s, not -5',
  ],
  [
    'a value that is not of the enum',
    spec('enum', { values: ['a', 'b'] }),
    'c',
    'it must be one of a and b, not "c"',
  ],
  ['numbers in a list', spec('list'), [1], 'it must be a list of strings, not a list'],
  ['a string that matches only in part', spec('string', { pattern: '\\d+' }), 'a12', 'it must match \\d+'],
  [
    'a string too long for a pattern',
    spec('string', { pattern: 'a*' }),
    'a'.repeat(1001),
    'it must be at most 1000 characters',
  ],
  ['too small', spec('integer', { min: 3 }), 2, 'it must be at least 3'],
  ['too long', spec('string', { max: 2 }), 'abc', 'it must be at most 2 characters'],
  ['too many', spec('list', { max: 1 }), ['a', 'b'], 'it must be at most 1 item'],
  ['an empty name', spec('host'), '', 'it must be the name of a host, not ""'],
  [
    'the secret itself',
    spec('secret'),
    'hunter2hunter2',
    'it must be a reference to a secret (env:NAME or file:PATH), never the secret itself',
  ],
])('%s is rejected', (_what, one, raw, message) => {
  expect(messages({ it: one }, { it: raw })).toEqual([message])
})

test('a secret typed by mistake does not appear in the message', () => {
  expect(messages({ it: spec('secret') }, { it: 'hunter2' }).join()).not.toContain('hunter2')
})

test.each([[null], [undefined], ['text'], [3], [[]]])('inputs that are %j are refused as a whole', (raw) => {
  expect(messages({ cluster: spec('cluster') }, raw)).toEqual(['inputs must be a JSON object with cluster'])
})

const inventory = {
  hosts: { 'host-1': {}, 'host-2': {} },
  clusters: { demo: { members: { 'etcd-a': 'host-1' } }, other: { members: { west: 'host-2' } } },
}
const move: InputSpecs = { cluster: spec('cluster'), member: spec('member'), to: spec('host') }

test.each<[string, unknown, readonly string[]]>([
  ['all are known', { cluster: 'demo', member: 'etcd-a', to: 'host-2' }, []],
  [
    'a cluster is misspelt',
    { cluster: 'demmo', member: 'etcd-a', to: 'host-2' },
    ['cluster: the inventory has no cluster named "demmo"; did you mean "demo"?'],
  ],
  [
    'a member is of another cluster',
    { cluster: 'demo', member: 'west', to: 'host-2' },
    ['member: the inventory has no member of cluster demo named "west"; available: etcd-a'],
  ],
  [
    'a name is one of JavaScript',
    { cluster: 'constructor', member: 'x', to: 'toString' },
    [
      'cluster: the inventory has no cluster named "constructor"; available: demo and other',
      'to: the inventory has no host named "toString"; available: host-1 and host-2',
    ],
  ],
  [
    'everything is wrong, and is reported at once',
    { clusters: 'demo', member: 'nobody', to: 7 },
    [
      'cluster is missing: expected the name of a cluster',
      'to must be the name of a host, not 7',
      'clusters is not an input of this runbook; did you mean "cluster"?',
      'member: the inventory has no member of any cluster named "nobody"; available: etcd-a and west',
    ],
  ],
])('names are looked up in the inventory: %s', (_what, raw, expected) => {
  expect(messages(move, raw, inventory)).toEqual(expected)
})

test('all problems make one text', () => {
  const checked = checkInputs(move, {})
  expect(checked.ok ? '' : inputProblemsText(checked.problems).split('\n')).toHaveLength(3)
})

test('checking never throws, and accepted values are JSON', () => {
  const specs: InputSpecs = {
    a: spec('duration'),
    b: spec('list', { required: false }),
    c: spec('string', { required: false, pattern: '[a-z]+' }),
  }
  fc.assert(
    fc.property(fc.oneof(fc.anything(), fc.record({ a: fc.anything(), b: fc.anything() })), (raw) => {
      const checked = checkInputs(specs, raw, inventory)
      const value = checked.ok ? checked.value : {}
      expect(JSON.parse(JSON.stringify(value))).toEqual(value)
    }),
  )
})
