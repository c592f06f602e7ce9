import { expect, test } from '@jest/globals'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'
import { readsByTemplate, render } from '../expression/expression.ts'
import { keepInventory } from '../inventory/kept-inventory.ts'
import type { Program, Template } from '../program/program.ts'
import { printProblems } from '../yaml/print.ts'
import { compileRunbook } from './compile.ts'
import type { Library } from './compiler.ts'

const use = "  - set:\n      text: ${{ template('app.conf') }}\n"
const inputs = 'inputs: { names: { type: list }, port: { type: integer }, tls: { type: boolean } }'
const runbook = (steps: string) =>
  `runbook: 1\nname: some-book\ntitle: For a test\n${inputs}\nsteps:\n${steps}`
const templatesOf = (text: string) => ({ 'app.conf': { file: 'books/app.conf', text } })

const compile = (text: string, steps = use, library: Library = new Map()) =>
  compileRunbook({
    ...{ file: 'books/book.yaml', text: runbook(steps), catalogue: sampleCatalogue },
    ...{ templates: templatesOf(text), library },
  })

function programOf(text: string): Program {
  const compiled = compile(text)
  if (!compiled.ok) throw new Error(printProblems(compiled.problems, new Map()))
  return compiled.value
}

function templateOf(text: string): Template {
  const [step] = programOf(text).steps
  if (step?.kind !== 'set' || !step.set['text']) throw new Error('The first step sets no text.')
  return step.set['text']
}

function problemsOf(...given: Parameters<typeof compile>): readonly string[] {
  const compiled = compile(...given)
  return (compiled.ok ? (compiled.warnings ?? []) : compiled.problems).map(
    ({ file, from, code }) => `${file}:${from.line}:${from.column} ${code}`,
  )
}

const values = { inputs: { names: ['a', '${{ b }}'], port: 80, tls: false } }

test.each([
  ['', ''],
  ['plain $x }} {a}\n', 'plain $x }} {a}\n'],
  ['${{ inputs.port }}', '80'],
  ['a=${{ inputs.port +\n 1 }}\r\nb\r\n', 'a=81\nb\n'],
  ['$${{ inputs.port }} $${{ end }}\n', '${{ inputs.port }} ${{ end }}\n'],
  ['top\n${{ for n in inputs.names }}\ns=${{ n }}\n${{ end }}\nlast', 'top\ns=a\ns=${{ b }}\nlast'],
  ['  ${{ for n in range(2) }} \r\n  s${{ n }}\r\n\t${{ end }}', '  s0\n  s1\n'],
  ['x=${{ for n in range(3) }}${{ n }},${{ end }}\n', 'x=0,1,2,\n'],
  ['${{ for n in range(0) }}\nnever\n${{ end }}\n\nafter\n', '\nafter\n'],
  ['${{ if inputs.tls }}\nhttps\n${{ else }}\nhttp\n${{ end }}\n', 'http\n'],
  ['${{ if!inputs.tls }}plain${{ end }}\n', 'plain\n'],
  [
    '${{ for a in range(3) }}\n  ${{ if a != 1 }}\n    ${{ for b in range(2) }}\n${{ a }}${{ b }}\n    ${{ end }}\n  ${{ end }}\n${{ end }}\n',
    '00\n01\n20\n21\n',
  ],
  ['${{ for r in [1.0] }}${{ r / 2.0 }}${{ end }}', '0.5'],
])('%j renders as %j', (text, expected) => {
  expect(render(templateOf(text), values)).toBe(expected)
})

test.each([
  ['one\r\ntwo ${{ inputs.prot }}\n', '2:16 UNKNOWN_NAME'],
  ['${{ inputs.port +\n    "s" }}', '1:5 EXPRESSION_TYPE'],
  ['${{ size(inputs.names) +\n    nothing }}', '2:5 UNKNOWN_NAME'],
  ['${{ for n in inputs.names }}\n${{ n + 1 }}\n${{ end }}', '2:5 EXPRESSION_TYPE'],
  ['${{ for n in inputs.names }}${{ end }}${{ n }}', '1:43 UNKNOWN_NAME'],
  ['${{ for n in inputs.port }}${{ end }}', '1:14 EXPRESSION_TYPE'],
  ['${{ for n in inventory.hosts }}${{ end }}', '1:14 EXPRESSION_TYPE'],
  ['${{ if inputs.port }}${{ end }}', '1:8 EXPRESSION_TYPE'],
  ['${{ for inputs in [1] }}${{ end }}', '1:5 NAME_TAKEN'],
  ['${{ for inventory in [1] }}${{ end }}', '1:5 NAME_TAKEN'],
  ['a\n${{ for n inputs.names }}${{ end }}', '2:5 TEMPLATE'],
  ['a\n${{ if inputs.tls }}\n', '2:5 TEMPLATE'],
  ['a\n${{ end }}\n', '2:5 TEMPLATE'],
  ['${{ for n in [1] }}\n${{ else }}${{ end }}', '2:5 TEMPLATE'],
  ['${{ if true }}\n${{ else if false }}${{ end }}', '2:5 TEMPLATE'],
  [`${'${{ if true }}\n'.repeat(9)}${'${{ end }}'.repeat(9)}`, '9:5 TEMPLATE'],
  ['a\nb ${{ inputs.port\n', '2:3 TEMPLATE'],
  ["${{ template('app.conf') }}", '1:5 UNKNOWN_NAME'],
  ['a\ncaf\uFFFD\n', '2:4 ENCODING'],
  ['a\0', '1:2 ENCODING'],
])('%j has an error at %s', (text, expected) => {
  expect(problemsOf(text)).toEqual([`books/app.conf:${expected}`, 'books/book.yaml:7:13 TEMPLATE_FILE'])
})

test.each([
  ['a\nport={{ port }}\n', '2:6'],
  ['a\n{% for h in groups.zk %}\n', '2:1'],
])('%j from another tool gets a warning at %s', (text, place) => {
  expect(problemsOf(text)).toEqual([`books/app.conf:${place} TEMPLATE`])
})

test.each(['endif', 'endfor', 'end if'])('%s is explained, with the other errors', (word) => {
  const compiled = compile(`\${{ inputs.prot }}\n\${{ if true }}\n\${{ inputs.tsl }}\n\${{ ${word} }}\n`)
  const problems = compiled.ok ? [] : compiled.problems.filter(({ file }) => file === 'books/app.conf')
  expect(problems).toMatchObject([
    { code: 'UNKNOWN_NAME' },
    { code: 'UNKNOWN_NAME' },
    { message: `"${word}" is spelt "end".` },
  ])
})

test('a template has the scope of each place that uses it', () => {
  const inLoop = `  - forEach: inputs.names\n    as: name\n    steps:\n${use.replaceAll(/^ /gm, '     ')}`
  expect(problemsOf('${{ name }}', inLoop)).toEqual([])
  expect(problemsOf('${{ name }}', inLoop + use)).toContain('books/app.conf:1:5 UNKNOWN_NAME')
})

test('the size is limited for each file, and for all uses together', () => {
  expect(problemsOf('x'.repeat(256 * 1024), use + use)).toEqual([])
  expect(problemsOf('x'.repeat(256 * 1024 + 1))).toContain('books/app.conf:1:1 FILE_TOO_BIG')
  const text = `part: 1\nname: a.part\ndescription: d\nsteps:\n${use}`
  const library = new Map([
    ['a.part', { file: 'part.yaml', text, templates: templatesOf('x'.repeat(200_000)) }],
  ])
  const calls = (count: number) => problemsOf('', '  - call: a.part\n'.repeat(count), library)
  expect([calls(2), calls(3)]).toEqual([[], ['books/book.yaml:8:11 TEMPLATE_FILE']])
})

test.each([
  ['a\n${{ for n in inputs.names }}\n  ${{ int(n) }}\n${{ end }}', /app\.conf, line 3, column 7/],
  ['${{ for n in dyn(inputs.port) }}${{ end }}', /"for" needs a list/],
  ['${{ if dyn(inputs.port) }}${{ end }}', /must be true or false/],
  ['${{ for a in range(100) }}${{ for b in range(100) }}${{ end }}${{ end }}', /exceed 10,000 items/],
  [`\${{ for a in range(2000) }}${'x'.repeat(1000)}\${{ end }}`, /exceeds 1,000,000 characters/],
])('rendering fails with a position or a limit (%#)', (text, message) => {
  expect(() => render(templateOf(text), values)).toThrow(message)
})

test('it reads what its blocks read, except for their own variables', () => {
  const text =
    '${{ for n in inputs.names }}${{ if inputs.tls }}${{ n }}${{ else }}${{ inputs.port }}${{ end }}${{ end }}'
  expect(readsByTemplate(templateOf(text))).toEqual(['inputs.names', 'inputs.tls', 'inputs.port'])
})

test('a run keeps the inventory that it reads, and requires only what it is sure to read', () => {
  const facts = {
    hosts: { a: { labels: {}, vars: { id: 1, other: 2 } } },
    groups: { zk: ['a'] },
    clusters: {},
  }
  const keep = (text: string) => keepInventory(programOf(text), values.inputs, facts)
  const loop = '${{ for h in inventory.groups.zk }}${{ inventory.hosts[h].vars.id }}${{ end }}'
  expect(keep(loop)).toEqual({
    ok: true,
    inventory: { hosts: { a: { vars: { id: 1 } } }, groups: facts.groups },
  })
  expect(keep('${{ if has(inventory.groups.web) }}${{ inventory.groups.web }}${{ end }}').ok).toBe(true)
  expect(keep('\n${{ inventory.groups.web }}')).toEqual({
    ok: false,
    problems: [expect.stringContaining('app.conf, line 2, column 5')],
  })
})
