import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { readYaml } from './read-yaml.ts'
import { nodeAt, toJson } from './yaml-node.ts'
import { placeAt, sourceOf } from './source.ts'

const findings = (text: string): readonly string[] => {
  const read = readYaml('file.yaml', text)
  return read.ok ? [] : read.problems.map(({ code, from }) => `${code} ${from.line}:${from.column}`)
}

test.each([
  ['256 KiB and one byte', `a: ${'x'.repeat(256 * 1024 - 2)}`, ['FILE_TOO_BIG 1:1']],
  ['256 KiB in letters of three bytes', `a: ${'€'.repeat(90_000)}`, ['FILE_TOO_BIG 1:1']],
  ['flow lists, 65 deep', `${'['.repeat(66)}${']'.repeat(66)}`, ['NESTED_TOO_DEEP 1:66']],
  ['flow lists, 100000 deep and never closed', '['.repeat(100_000), ['NESTED_TOO_DEEP 1:257']],
  ['flow maps, 100000 deep', '{a: '.repeat(60_000), ['NESTED_TOO_DEEP 1:1025']],
  ['dashes, 100000 deep', '- '.repeat(100_000), ['NESTED_TOO_DEEP 1:258']],
  ['explicit keys, 100000 deep', '? '.repeat(100_000), ['NESTED_TOO_DEEP 1:258']],
  [
    'block maps, 300 deep',
    Array.from({ length: 300 }, (_, depth) => `${' '.repeat(depth)}a:`).join('\n'),
    ['NESTED_TOO_DEEP 258:258'],
  ],
  ['an empty file', '', ['EMPTY_FILE 1:1']],
  ['comments only', '# nothing\n', ['EMPTY_FILE 1:1']],
  ['an open quote', 'a: "x', ['YAML_SYNTAX 1:6']],
  ['a tab as indentation', 'a:\n\tb: 1', ['YAML_SYNTAX 2:1']],
  ['two documents', 'a: 1\n---\nb: 2', ['MORE_THAN_ONE_DOCUMENT 2:1']],
  ['a duplicate key', 'a: 1\nb: 2\na: 3', ['DUPLICATE_KEY 3:1']],
  ['a duplicate key in an inner map', 'a:\n  b: { c: 1, c: 2 }', ['DUPLICATE_KEY 2:14']],
  ['__proto__', 'a: { __proto__: { x: 1 } }', ['FORBIDDEN_KEY 1:6']],
  ['constructor and prototype', 'constructor: 1\nprototype: 2', ['FORBIDDEN_KEY 1:1', 'FORBIDDEN_KEY 2:1']],
  ['an alias of itself', 'a: &x [*x]', ['ALIAS 1:8']],
  ['aliases that add too much', `a: &x ${'x'.repeat(200_000)}\nb: [*x, *x]`, ['ALIAS 2:9']],
  ['an alias without an anchor', 'b: *x', ['ALIAS 1:4']],
  ['a merge of a number', 'a: 1\n<<: 1', ['ALIAS 2:1']],
  ['a custom tag', 'a: !include other.yaml', ['TAG 1:13']],
  ['a tag of YAML', 'a: !!str 1', ['TAG 1:10']],
  ['a list as a key', '? [a]\n: b', ['KEY_NOT_TEXT 1:3']],
  ['infinity', 'a: .inf', ['NUMBER 1:4']],
  ['a number beyond 2^53', 'a: 9007199254740993', ['NUMBER 1:4']],
  ['two mistakes at once', 'a: .nan\nb: *x', ['NUMBER 1:4', 'ALIAS 2:4']],
])('%s', (_what, text, expected) => {
  expect(findings(text)).toEqual(expected)
})

test('64 levels are accepted', () => {
  expect(findings(`${'['.repeat(64)}${']'.repeat(64)}`)).toEqual([])
})

test('brackets in strings and comments count only if there are very many', () => {
  expect(findings(Array.from({ length: 100 }, () => `- "[" # {`).join('\n'))).toEqual([])
})

test('values keep their type, and dates and "yes" are strings', () => {
  const read = readYaml('f', 'a: 1\nb: 1.5\nc: yes\nd: 2020-01-01\ne: null\nf: [true, "1"]\ng:\n')
  expect(read.ok && toJson(read.value.root)).toEqual({
    a: 1,
    b: 1.5,
    c: 'yes',
    d: '2020-01-01',
    e: null,
    f: [true, '1'],
    g: null,
  })
})

test('every node has its position', () => {
  const text = 'a:\n  - b: one\n    c: [x, "y"]\n'
  const read = readYaml('f', text)
  const at = (...path: (string | number)[]) =>
    read.ok ? placeAt(read.value.source, nodeAt(read.value.root, path).range.start) : undefined
  expect(at('a', 0, 'b')).toEqual({ line: 2, column: 8 })
  expect(at('a', 0, 'c', 1)).toEqual({ line: 3, column: 12 })
  expect(at('a', 0, 'nowhere')).toEqual({ line: 2, column: 5 })
})

test('positions are correct with Windows line ends', () => {
  const source = sourceOf('f', 'a\r\nbc\r\nd')
  expect(placeAt(source, 4)).toEqual({ line: 2, column: 2 })
})

test('the size of a file is counted in bytes', () => {
  const read = readYaml('f', 'é'.repeat(150_000))
  expect(read).toMatchObject({ problems: [{ message: expect.stringContaining('262144 bytes') }] })
})

/** Random texts of tokens that have a meaning in YAML. */
const yamlish = fc
  .array(
    fc.oneof(
      fc.constantFrom(
        'a',
        ': ',
        '- ',
        '? ',
        '\n',
        '  ',
        '[',
        ']',
        '{',
        '}',
        ',',
        '"',
        "'",
        '#',
        '&a ',
        '*a',
        '!t ',
      ),
      fc.constantFrom(
        '|\n',
        '>-\n',
        '%YAML 1.1\n',
        '---\n',
        '...\n',
        '<<',
        '__proto__',
        '\t',
        '\r\n',
        '\0',
        '\\x',
        '1e999',
      ),
      fc.string({ maxLength: 4 }),
    ),
    { maxLength: 60 },
  )
  .map((pieces) => pieces.join(''))

test('reading never throws, and returns plain JSON or problems with positions in the file', () => {
  fc.assert(
    fc.property(fc.oneof(yamlish, fc.string()), (text) => {
      const read = readYaml('f', text)
      const value = read.ok ? toJson(read.value.root) : null
      const problems = read.ok ? [] : read.problems
      const lines = text.split('\n').length
      expect(JSON.parse(JSON.stringify(value))).toEqual(value)
      expect(problems.length > 0).toBe(!read.ok)
      expect(problems.filter(({ from }) => from.line > lines)).toEqual([])
    }),
    { numRuns: 500 },
  )
})

test.each([
  ['a: &x [1]\nb: *x', { a: [1], b: [1] }],
  [
    'a: &x { p: 1, q: 1 }\nb: { q: 2, <<: [*x, { p: 3, r: 3 }] }',
    { a: { p: 1, q: 1 }, b: { p: 1, q: 2, r: 3 } },
  ],
  ["'<<': 1", { '<<': 1 }],
  ['---\na: 1\n---\n# the end\n', { a: 1 }],
])('%j is read', (text, value) => {
  const read = readYaml('file.yaml', text)
  expect(read.ok ? toJson(read.value.root) : read.problems).toEqual(value)
})
