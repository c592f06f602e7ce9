import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { evaluate } from '../expression/expression.ts'
import type { Catalogue } from '../program/action-spec.ts'
import { rewrittenIn } from '../yaml/rewritten-values.ts'
import { compileRunbook, runbookName } from './compile.ts'

const runbook = (steps: string, input = 'type: boolean, default: false') => `runbook: 1
name: mistake
title: A mistake
inputs:
  cluster: { type: cluster, description: c }
  n: { type: integer, default: 5, description: n }
  dry: { ${input}, description: d }
steps:
  - id: look
    uses: host.run.read
    with: { host: h1, run: [uptime] }
${steps.replace(/^/gm, '  ')}
`

const compiled = (text: string, actions: Catalogue = catalogue) =>
  compileRunbook({ file: 'mistake.yaml', text, catalogue: actions })

function said(text: string, actions?: Catalogue): readonly string[] {
  const result = compiled(text, actions)
  const all = result.ok ? (result.warnings ?? []) : result.problems
  return all.map(({ message, hint = '' }) => `${result.ok ? 'Warning: ' : ''}${message} ${hint}`)
}

const run = (inputs: string) => `- uses: host.run.read\n  with: { ${inputs} }`
const when = (condition: string) => `- if: ${condition}\n  wait: 1s`

test.each([
  [run('host: h1, run: [sleep, 5]'), 'must be a string, not int. Put it in quotes.'],
  [run("host: h1, run: [sleep, '${{ inputs.n }}']"), 'Convert it: string(inputs.n).'],
  [run('host: ${{ inputs.cluster }}, run: [a]'), "Put it in quotes: '${{ inputs.cluster }}'"],
  [run('host: h1, run: [a, --n=${{ inputs.n }}s]'), "Put it in quotes: '--n=${{ inputs.n }}s'"],
  [run('host: h1, run: [a], env: { V: 3.10 }'), 'Put it in quotes.'],
  [when('!(inputs.n > 1)'), "Put it in quotes: '!(inputs.n > 1)'"],
  [when('!inputs.dry'), "Put it in quotes: '!inputs.dry'"],
  [when('! inputs.dry'), 'Put a value that starts with "!" in quotes.'],
  [when("'a' == inputs.cluster"), `Put it in quotes: "'a' == inputs.cluster"`],
  [when('inputs.dry ? true : false'), "Put it in quotes: 'inputs.dry ? true : false'"],
  [when('{{ inputs.dry }}'), 'Write expressions as ${{'],
  [when('inputs.dry and inputs.n > 1'), 'Use &&, || and !'],
  [when('not inputs.dry'), 'Use &&, || and !'],
  [when('inputs.n is defined'), 'Use has(x.field)'],
  [when('inputs.cluster | length > 0'), 'Filters are not supported'],
  [when('inputs.cluster.length > 0'), 'Use x.size().'],
  [when('has(inventory.hosts[inputs.cluster].vars.port)'), "use 'NAME' in MAP"],
  [when('inputs.n = 1'), 'Use == to compare.'],
  [when('dry'), 'Use inputs.dry.'],
  [when('inputs.dry == True'), 'Use true.'],
  [when('inputs.cluster'), 'Compare it: x != "".'],
  [when('inputs.n == "5"'), 'int(…) or string(…)'],
  [when('failure()'), '"rescue" or "always"'],
  [when('steps.look.rc == 0'), 'Use "exitCode".'],
  [when('steps.look.stdout == ""'), 'is in "returned"'],
  [when('steps.look.outputs.a == ""'), 'directly under the step ID'],
  [when('contains(inputs.cluster, "a")'), 'Use string.contains(string).'],
  [when('inputs.cluster.split("").contains("a")'), 'Use x in list.'],
  [when('secrets.TOKEN != ""'), 'env:NAME'],
  [when('frobnicate(1)'), 'See docs/reference/functions.md for all functions.'],
  ['- set:\n    at: ${{ timestamp(run.startedAt) }}', 'Convert it with string(…).'],
  ['- set:\n    for: ${{ duration("1s") }}', 'getMilliseconds()'],
  ['- name: step one: wait\n  wait: 1s', "Put it in quotes: 'step one: wait'"],
  ['- wait: 1s\n  when: inputs.dry', 'Use "if" instead.'],
  ['- wait: 1s\n  continue-on-error: true', 'Use "onFailure: continue" instead.'],
  ['- wait: 1s\n  skippable: yes', 'Use true instead; "yes" is a string.'],
  ['- name: look\n  run: uptime', 'uses: host.run.read'],
  ['- ansible.builtin.shell: uptime', 'uses: host.run.read'],
  ['- notify: { message: one, two }', 'a comma ends a value'],
  ['- set: { v: 3.10 }', "Warning: YAML reads 3.10 as 3.1. Write '3.10'"],
  ['- set: { v: one, two }', 'Warning: YAML reads "two" as a key without a value.'],
  [
    '- set: { v: "on {{ cluster }}" }',
    'Warning: This is treated as plain text. Write expressions as ${{ … }}. Use inputs.cluster.',
  ],
  ['- set: { v: "${inputs.n}" }', 'Warning: This is treated as plain text.'],
  ['- set: { v: inputs.n + 1 }', 'plain text. To evaluate it, write ${{ inputs.n + 1 }}.'],
  ['- set: { v: inputs.cluster + 1 }', 'Warning: This is treated as plain text.'],
  ['- set: { v: size(steps.look.returned) }', 'Warning: This is treated as plain text.'],
  ['- set: { v: { deep: [run.id] } }', 'write ${{ run.id }}.'],
  ['- notify: { message: steps.look.returned.trim() }', 'Warning: This is treated as plain text.'],
  ['- forEach: [1, 2]\n  steps: [set: { v: item + 1 }]', 'write ${{ item + 1 }}.'],
  [run('host: h1, run: [echo, inputs.cluster]'), 'write ${{ inputs.cluster }}.'],
  [run("host: h1, run: [ps, aux, '|', grep, etcd]"), 'Warning: "|" is passed to ps as an argument'],
  [run("host: h1, run: [curl, -s, '|', jq, .a, '|', head]"), '"|" is passed to curl'],
  [run("host: h1, run: [echo, test, '|', my-tool]"), '"|" is passed to echo'],
  [run('host: h1, run: [ps, aux | grep etcd]'), '"|" is passed to ps'],
  [run("host: h1, run: [sync, '&&', reboot]"), '"&&" is passed to sync'],
  [run("host: h1, run: [echo, a, '>', /tmp/a]"), '">" is passed to echo'],
  [run("host: h1, run: [java, -version, '2>&1']"), '"2>&1" is passed to java'],
])('%s gets one message with the cure', (steps, cure) => {
  expect(said(runbook(steps))).toEqual([expect.stringContaining(cure)])
})

test.each([
  ['type: string, default: 3.10', "Put it in quotes: '3.10'."],
  ['type: enum, values: [3.10]', "Put it in quotes: '3.10'."],
  ['type: integer, default: 0644', 'Warning: YAML reads 0644 as 644.'],
  ['type: boolean, default: no', 'Use false'],
  ['type: number', 'Use "integer" instead.'],
])('the input { %s } gets one message with the cure', (input, cure) => {
  expect(said(runbook('- wait: 1s', input))).toEqual([expect.stringContaining(cure)])
})

test.each([
  '- set:\n    at: ${{ string(timestamp(run.startedAt)) }}',
  "- set: { format: '{{.Name}} {{ range }} ${HOME}', version: 3.5.10, quoted: '3.10', half: 0.5 } # fine",
  '- set: { a: vars.yml, b: run.sh, c: inputs.conf, d: /etc/inputs.n, e: 1 + 1, f: steps, g: example.com }',
  '- notify: { message: Set inputs.dry to continue }',
  `- set: { a: "\${{ 'inputs.n' }}", b: "'inputs.n'" }`,
  '- forEach: [1, 2]\n  as: member\n  steps: [set: { a: member, b: member-1, c: member.txt, d: member (old) }]',
  ...[
    "[cut, -d, '|', /etc/table]",
    "[awk, -F, '|', '{ print $1 }']",
    "[grep, -c, '|', file]",
    "[sudo, tr, '|', sort]",
    "[psql, --field-separator, '|', db]",
    "[expr, a, '>', b]",
    "[ssh, h2, ps, '|', grep, etcd]",
    "[find, ., -exec, rm, '{}', ';']",
    '[jq, .a | sort, file]',
    '[sh, -c, ps | grep etcd]',
    "[logger, 'a | grep b']",
    `[my-tool, '\${{ "|" }}', file]`,
  ].map((list) => run(`host: h1, run: ${list}`)),
])('%s gets none', (steps) => expect(said(runbook(steps))).toEqual([]))

test('a forEach takes a list in YAML', () => {
  const items = "[{ host: h1, port: 80 }, { host: 'h${{ inputs.n }}', port: '${{ inputs.n + 1 }}' }]"
  const loop = (field: string) =>
    runbook(`- forEach: ${items}\n  steps:\n    - set: { a: '\${{ item.${field} }}' }`)
  const result = compiled(loop('port + 1'))
  const step = result.ok ? result.value.steps[1] : undefined
  expect(step?.kind === 'forEach' && evaluate(step.forEach, { inputs: { n: 5 } })).toEqual([
    { host: 'h1', port: 80 },
    { host: 'h5', port: 6 },
  ])
  expect(said(loop('prot'))).toEqual([expect.stringContaining('Did you mean "port"?')])
})

test.each([
  '3.10',
  '1.0',
  '0644',
  '01234',
  '1e3',
  '0x10',
  '0o17',
  '+5',
  '.5',
  '5.',
  '-0',
  'NULL',
  '0.12345678901234567890',
])('%s is not rewritten silently', (value) => {
  for (const text of [`a: ${value}`, `[1,${value}]`, `{"a":${value}}`, `a:\r\n  - ${value}\r\n`])
    expect(rewrittenIn('f', text).map(({ code }) => code)).toEqual(['REWRITTEN'])
  expect(rewrittenIn('f', `${value}: '${value}'\nb: |\n  ${value}\n# ${value}`)).toEqual([])
})

test.each(['a: see #ops', 'a: #fff'])('%s is not cut off silently', (text) => {
  expect(rewrittenIn('f', text).map(({ message }) => message)).toEqual([
    expect.stringContaining('starts a comment'),
  ])
})

test('a broken action is named with its file, and a broken runbook keeps its name', () => {
  const actions = Object.assign(new Map(catalogue), { broken: new Map([['my.action', 'actions/mine.yaml']]) })
  expect(said(runbook('- uses: my.action'), actions)).toEqual([
    expect.stringContaining('actions/mine.yaml has errors'),
  ])
  expect(runbookName('other.yaml', runbook('- wait: ['))).toBe('mistake')
})
