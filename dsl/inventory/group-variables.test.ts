import { expect, test } from '@jest/globals'
import { readInventory } from './inventory-file.ts'

const read = (groups: string, own = '', defaults = '') =>
  readInventory({
    file: 'inv.yaml',
    baseDirectory: '/',
    home: '/',
    text: `inventory: 1
defaults: { ${defaults} }
hosts: { h1: { address: a, ${own} }, h2: { address: b } }
groups: { ${groups} }
`,
  })

const group = (name: string, x: string, overrides = '') =>
  `${name}: { hosts: [h1], vars: { x: ${x} }, overrides: [${overrides}] }`

test.each<[string, string[], string, unknown]>([
  ['the defaults', ['a: [h1]'], '', 0],
  ['a group', [group('a', '1')], '', 1],
  ['the host, even null', [group('a', '1')], 'vars: { x: null }', null],
  ['the host, between groups', [group('a', '1'), group('b', '2')], 'vars: { x: 3 }', 3],
  ['groups that agree', [group('a', '{ p: 1, q: 2 }'), group('b', '{ q: 2, p: 1 }')], '', { p: 1, q: 2 }],
  ['an override, whole', [group('a', '{ p: 1 }'), group('b', '{ q: 2 }', 'a')], '', { q: 2 }],
  ['the group that overrides all', [group('a', '1'), group('b', '2'), group('c', '3', 'a, b')], '', 3],
])('a variable comes from %s, in any order', (_, groups, own, x) => {
  for (const ordered of [groups, groups.toReversed()])
    expect(read(ordered.join(), own, 'vars: { x: 0, y: 0 }')).toEqual({
      ok: true,
      value: expect.objectContaining({
        hosts: {
          h1: expect.objectContaining({ vars: { x, y: 0 } }),
          h2: expect.objectContaining({ vars: { x: 0, y: 0 } }),
        },
        groups: expect.objectContaining({ a: ['h1'] }),
      }),
    })
})

test('a host that inherits nothing is parsed as with a list, so its fingerprint stays', () => {
  const listed = read('a: [h1]')
  expect(read('a: { hosts: [h1], vars: {} }', '', 'vars: {}')).toEqual(listed)
  expect(listed.ok && Object.keys(listed.value.hosts['h1'] ?? {})).toEqual([
    'name',
    'address',
    'ssh',
    'workDir',
  ])
})

const long = (name: string) => `${name}: { hosts: [h1], vars: { ${name}: ${'x'.repeat(9000)} } }`

test.each([
  ['VARIABLE_CONFLICT', [group('a', '1'), group('b', "'1'")], '"a" and "b" set "x"'],
  ['VARIABLE_CONFLICT', [group('a', '1', 'b'), group('b', '2', 'a')], 'for the host "h1"'],
  ['VARIABLE_CONFLICT', [group('a', '1'), group('b', '2', 'a'), group('c', '3', 'b')], '"b" and "c"'],
  ['VARIABLE_CONFLICT', [group('a', '1'), group('b', '2')].map((one) => one.replace('h1', 'h1, h2')), '"h1"'],
  ['WRONG_VALUE', [group('a', '1', 'b')], 'Unknown group "b"'],
  ['WRONG_VALUE', [long('a'), long('b')], 'exceed 16384'],
  ['UNKNOWN_HOST', ['a: { hosts: [h3] }'], '"h3"'],
  ['UNKNOWN_KEY', ['a: { hosts: [h1], var: {} }'], '"var"'],
  ['MISSING', ['a: { vars: {} }'], '"hosts"'],
])('%s is reported once (%#)', (code, groups, message) => {
  expect(read(groups.join())).toMatchObject({
    problems: [{ code, message: expect.stringContaining(message) }],
  })
})
