import { expect, test } from '@jest/globals'
import { spawnSync } from 'node:child_process'
import { campaignTest } from '../../test/support/breadth.ts'

/** Reads hostile files in a child process, which a parser may crash. The child compiles sources when it loads them. */
const child = `
const { readFileSync } = require('node:fs')
const { transformFileSync } = require('@swc/core')
require.extensions['.ts'] = (module, file) => {
  const options = { jsc: { parser: { syntax: 'typescript' }, target: 'es2022' }, module: { type: 'commonjs' } }
  module._compile(transformFileSync(file, options).code, file)
}
const { compileRunbook } = require('./dsl/compile/compile.ts')
const { readInventory } = require('./dsl/inventory/inventory-file.ts')
const texts = JSON.parse(readFileSync(0, 'utf8'))
for (const text of texts) {
  const book = compileRunbook({ file: 'hostile.yaml', text, catalogue: new Map() })
  const inventory = readInventory({ file: 'hostile.yaml', text, baseDirectory: '/', home: '/' })
  console.log([book.ok ? 'fine' : book.problems[0].code, inventory.ok ? 'fine' : inventory.problems[0].code].join(' '))
}
`

/** Returns the first problem code of each text, read as a runbook and as an inventory. Fails if the child crashes. */
function verdicts(texts: readonly string[]): readonly string[] {
  const run = spawnSync(process.execPath, ['--no-warnings', '-e', child], {
    cwd: process.cwd(),
    input: JSON.stringify(texts),
    encoding: 'utf8',
    timeout: 240_000,
    maxBuffer: 64 * 2 ** 20,
  })
  expect({ status: run.status, signal: run.signal, stderr: run.stderr.slice(0, 500) }).toEqual({
    status: 0,
    signal: null,
    stderr: '',
  })
  return run.stdout.trim().split('\n')
}

const deep = (open: string, close: string, depth: number): string => open.repeat(depth) + close.repeat(depth)
const inRunbook = (expression: string): string =>
  `runbook: 1\nname: x\ntitle: x\nsteps:\n  - if: ${JSON.stringify(expression)}\n    set: { a: 1 }\n`

test('each hostile file is reported as a problem, and the process survives', () => {
  const hostile: readonly (readonly [string, string])[] = [
    [deep('[', ']', 100_000), 'NESTED_TOO_DEEP'],
    ['{"a":'.repeat(50_000), 'NESTED_TOO_DEEP'],
    ['- '.repeat(120_000), 'NESTED_TOO_DEEP'],
    ['? '.repeat(120_000), 'NESTED_TOO_DEEP'],
    [`a: ${'!'.repeat(200_000)}`, 'TAG'],
    [`a: ${'&x '.repeat(10_000)}`, 'YAML_SYNTAX'],
    [
      `a: &a0 1\n${Array.from({ length: 40 }, (_, n) => `k${n}: &a${n + 1} [*a${n}, *a${n}]`).join('\n')}`,
      'ALIAS',
    ],
    [`a: "${'\\'.repeat(100_001)}`, 'YAML_SYNTAX'],
    [Array.from({ length: 10_000 }, (_, line) => `k${line}: 1`).join('\n'), 'MISSING'],
    [`a: ${'x'.repeat(300_000)}`, 'FILE_TOO_BIG'],
    ['__proto__: { polluted: true }', 'FORBIDDEN_KEY'],
  ]
  const said = verdicts(hostile.map(([text]) => text))
  expect(said.map((line) => line.split(' ')[0])).toEqual(hostile.map(([, code]) => code))
})

test('each hostile expression is reported as a problem, and the process survives', () => {
  const hostile: readonly (readonly [string, string])[] = [
    [deep('(', ')', 50_000), 'EXPRESSION_LIMIT'],
    [`${'!'.repeat(100_000)}true`, 'EXPRESSION_LIMIT'],
    [`${'-'.repeat(100_000)}1`, 'EXPRESSION_LIMIT'],
    [`true${' ? true : true'.repeat(10_000)}`, 'EXPRESSION_LIMIT'],
    [`inputs${'.a'.repeat(50_000)}`, 'EXPRESSION_LIMIT'],
    [`inputs${'[0]'.repeat(50_000)}`, 'EXPRESSION_LIMIT'],
    [Array.from({ length: 50_000 }, () => '1').join('+'), 'EXPRESSION_LIMIT'],
    [`[${'1,'.repeat(100_000)}1]`, 'EXPRESSION_LIMIT'],
    [`"${'a'.repeat(200_000)}" == ""`, 'EXPRESSION_LIMIT'],
  ]
  const said = verdicts(hostile.map(([expression]) => inRunbook(expression)))
  expect(said.map((line) => line.split(' ')[0])).toEqual(hostile.map(([, code]) => code))
})

campaignTest('the process survives 4000 random files', () => {
  const pieces = [
    'a',
    ': ',
    '- ',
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
    '|\n',
    '>\n',
    '${{',
    '}}',
  ]
  const words = [
    'runbook: 1\n',
    'steps:\n',
    '- uses: x\n',
    '- forEach: y\n',
    'inventory: 1\n',
    'hosts:\n',
    '<<',
    '\t',
    '\r\n',
    '\0',
  ]
  const random = generator(20_261_121)
  const pick = (from: readonly string[]): string => from[Math.floor(random() * from.length)] ?? ''
  const text = (): string =>
    Array.from({ length: Math.floor(random() * 60) }, () => pick(random() < 0.8 ? pieces : words)).join('')
  const texts = Array.from({ length: 4000 }, text)
  expect(verdicts(texts)).toHaveLength(texts.length)
})

/** A linear congruential generator, so that each test run has the same texts. */
function generator(seed: number): () => number {
  let state = seed
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return state / 2 ** 32
  }
}
