import { expect, test } from '@jest/globals'
import type { Json } from '../../util/json.ts'
import { typedEnvironment } from '../cel-types.ts'
import { celEnvironment } from '../cel.ts'
import { checkExpression } from '../check-expression.ts'
import { evaluate } from '../expression.ts'
import { dyn, objectType, text, typeText, type Type } from '../types.ts'
import { allFunctions, functionsByName } from './all.ts'
import { nameIn } from './function-spec.ts'

const listOf = (of: Type): Type => ({ kind: 'list', of })
const member = objectType('member', { name: text, lag: { kind: 'int' }, load: { kind: 'double' } })
const typed = typedEnvironment({
  members: listOf(member),
  many: listOf(member),
  byName: { kind: 'map', of: member },
  one: member,
  spare: { kind: 'nullable', of: listOf(text) },
  any: dyn,
  page: text,
})
const [a, b] = [
  { name: 'a', lag: 3, load: 1 },
  { name: 'b', lag: 0, load: 0.5 },
]
const scope = {
  members: [a, b],
  many: Array.from({ length: 10_000 }, (_, lag) => ({ name: `web-${lag}`, lag, load: 1 })),
  byName: { b, a },
  one: a,
  spare: ['x'],
  any: [{ ports: [80] }, { ports: [443] }],
  page: 'a'.repeat(1_000_000),
}

function checked(source: string) {
  const result = checkExpression(source, typed, () => undefined)
  if (!result.ok) throw new Error(`${result.complaint.message} ${result.complaint.hint}`)
  return result
}

function valueOf(source: string): Json {
  const { roots, doubles } = checked(source)
  return evaluate({ source, at: { line: 1, column: 1 }, roots, doubles }, scope)
}

test.each(allFunctions.flatMap(({ examples }) => examples))('the example %s', (source, value) => {
  expect(valueOf(source)).toEqual(value)
})

test('every function is in the table, with an example', () => {
  const refused = new Set(['bind', 'getDayOfYear', 'hasValue', 'value', 'none', 'of', 'or', 'orValue'])
  const { functions } = celEnvironment().getDefinitions()
  expect(functions.filter(({ name }) => !functionsByName.has(name) && !refused.has(name))).toEqual([])
  for (const { signatures, examples } of allFunctions)
    for (const signature of signatures) expect(JSON.stringify(examples)).toContain(`${nameIn(signature)}(`)
})

test.each<[string, string, Json]>([
  ['members.first().name', 'string', 'a'],
  ['members.reverse().take(1).map(m, m.lag + 1)', 'list of int', [1]],
  ['members.batches(1).flatten().last().load * 2.0', 'double', 1],
  ['members.map(m, m.load).sum() + 0.5', 'double', 2],
  ['members.map(m, m.lag).max() + 1', 'int', 4],
  ['[one.lag, 5].min()', 'int', 3],
  ['[one.name, "z"]', 'list of string', ['a', 'z']],
  ['(members + members).distinct().size()', 'int', 2],
  ['byName.values().first().name', 'string', 'a'],
  ['byName.keys().join("")', 'string', 'ab'],
  ['byName.get("c", one).lag + 1', 'int', 4],
  ['one.keys()', 'list of string', ['lag', 'load', 'name']],
  ['spare.first() + "y"', 'string', 'xy'],
  ['any.last().ports.first() + 1', 'int', 444],
  ['any.map(x, x.ports).flatten().sort()', 'list of any value', [80, 443]],
  ['members.filter(m, false).map(m, m.lag).sum()', 'int', 0],
  ['"ab".replace("", "-") + "$&".replace("&", "$&")', 'string', '-a-b-$$&'],
  ['shellQuote("it\'s")', 'string', String.raw`'it'\''s'`],
  ['range(3, 1)', 'list of int', []],
  ['many.filter(m, m.lag % 2 == 0 && m.name.startsWith("web")).size()', 'int', 5000],
  ['many.map(m, m.name.replace("web", "db")).distinct().sort().size()', 'int', 10_000],
  ['many.filter(m, members.exists(o, o.lag == m.lag)).size()', 'int', 2],
  ['many.take(200).all(m, many.take(200).exists(o, o.name == m.name))', 'bool', true],
])('%s is of the type %s', (source, type, value) => {
  expect(typeText(checked(source).type)).toBe(type)
  expect(valueOf(source)).toEqual(value)
})

test('versions are in the order of Semantic Versioning', () => {
  const order = '1-2 1-10 1-a 1-a.1 1-a.b 1-rc.2 1-rc.11 v1.0+b 1.0.0.1 1.9 1.10 2'.split(' ')
  for (const [i, x] of order.entries())
    for (const [j, y] of order.entries())
      expect(valueOf(`compareVersions("${x}", "${y}")`)).toBe(Math.sign(i - j))
})

const doubled = (start: string, twice: string) => `[${start}]${`.map(x, ${twice})`.repeat(30)}`

test.each([
  ['members.first().nmae', 'has no field "nmae"'],
  ['one.name.first()', 'Use list<T>.first().'],
  ['keys(byName)', 'Use map<K, V>.keys().'],
  ['members.take(0).first()', 'requires a non-empty list'],
  ['members.slice(1, 3)', 'is out of range for a list of 2 items'],
  ['members.batches(0)', 'at least 1'],
  ['members.map(m, m.name).sum()', 'a list of numbers'],
  ['[9223372036854775807, 1].sum()', 'overflow'],
  ['members.sort()', 'can be ordered only if'],
  ['compareVersions("", "3.5")', '"" is not a valid version'],
  ['fromJson("{")', 'not valid JSON'],
  [
    'fromJson(page.substring(0, 300).replace("a", "[") + page.substring(0, 300).replace("a", "]"))',
    '200 levels deep',
  ],
  ['timestamp(0).format("%y")', 'but not %y'],
  ['range(9223372036854775807)', 'more than 200,000 items'],
  ['page.replace("a", page)', 'more than 4,000,000 characters'],
  ['many.map(m, "").join(page)', 'more than 4,000,000 characters'],
  ['many.map(m, page)', 'more than 4,000,000 characters'],
  ['many.map(m, many).flatten()', 'more than 200,000 items'],
  [doubled('"ab"', 'x + x'), 'more than 4,000,000 characters'],
  [doubled('[1]', 'x + x'), 'more than 200,000 items'],
  [doubled('1', 'dyn([x, x])'), 'more than 200,000 elements'],
  [`${doubled('1', 'dyn([x, x])')}.distinct()`, '50,000,000 evaluation steps'],
  [doubled('1', '{x: x}'), 'cannot be nested more than 3 levels'],
  ['many.all(m, many.exists(o, true))', '50,000,000 evaluation steps'],
  ['many.all(m, page in [page + "a", page])', '50,000,000 evaluation steps'],
  ['many.map(m, page.contains("b"))', '50,000,000 evaluation steps'],
  ['page.lastIndexOf(page.substring(500000) + "b")', '50,000,000 evaluation steps'],
  ['duration(page.substring(0, 2000).replace("a", "1")) > duration("1s")', '50,000,000 evaluation steps'],
])('%s is refused', (source, why) => {
  expect(() => valueOf(source)).toThrow(why)
})

test.each([
  ['many.take(1000)', 'x.all(a, x.all(b, a.name != b.name || a.lag == b.lag && a.load == b.load))'],
  ['many.take(100)', 'x.all(a, x.all(b, x.all(c, a.name != b.name || a.lag == b.lag || c.lag < 0)))'],
])('nested loops over %s with three comparisons are within the limit', (list, source) => {
  expect(valueOf(source.replaceAll('x.', `${list}.`))).toBe(true)
})
