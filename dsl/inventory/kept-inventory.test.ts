import { describe, expect, test } from '@jest/globals'
import { sampleCatalogue as catalogue } from '../../test/support/samples/catalogue.ts'
import { compileRunbook } from '../compile/compile.ts'
import { evaluate, narrow } from '../expression/expression.ts'
import { selectHosts } from '../program/select-hosts.ts'
import type { Values } from '../util/json.ts'
import { printProblems } from '../yaml/print.ts'
import { type InventoryFacts, selectableIn } from './inventory-facts.ts'
import { keepInventory } from './kept-inventory.ts'

const facts: InventoryFacts = {
  hosts: {
    w1: { address: '10.0.0.1', labels: { role: 'web', zone: 'a' }, vars: { port: 80, tls: { on: true } } },
    w2: { address: '10.0.0.2', labels: { role: 'web', zone: 'b' }, vars: { port: 81 } },
    db: { address: '10.0.0.3', labels: { role: 'db', zone: 'a' }, vars: {} },
  },
  groups: { web: ['w1', 'w2'], all: ['db', 'w1', 'w2'] },
  clusters: { demo: { members: { m1: 'db' }, spares: [], labels: {}, vars: { owner: 'ada' } } },
}

const inputs = { host: 'w1', web: ['w2'], of: 'demo' }

const called = `runbook: 1
name: look-at
title: t
inputs:
  on: { type: hosts, description: d }
steps:
  - forEach: inputs.on
    as: one
    steps:
      - set: { address: '\${{ inventory.hosts[one].address }}' }
`

function compile(steps: string, head = '') {
  const text = `runbook: 1
name: reads-it
title: t
inputs:
  host: { type: host, description: d }
  web: { type: hosts, description: d }
  of: { type: string, description: d }
${head}steps:
${steps}
`
  const library = new Map([['look-at', { file: 'look-at.yaml', text: called }]])
  return compileRunbook({ file: 'reads-it.yaml', text, catalogue, library })
}

function kept(steps: string, all = facts, given: Values = inputs) {
  const compiled = compile(steps)
  if (!compiled.ok) throw new Error(printProblems(compiled.problems, new Map()))
  const result = keepInventory(compiled.value, given, all)
  return result.ok ? result.inventory : result.problems.join('\n')
}

const set = (source: string, more = '') => `  - set: { x: "\${{ ${source} }}" }\n${more}`
const loop = (list: string, as: string, source: string, more = '') =>
  `  - forEach: "${list}"\n    as: ${as}\n${more}    steps:\n    ${set(source)}`

describe('a run keeps no more than it may read', () => {
  const roles = {
    w1: { labels: { role: 'web' } },
    w2: { labels: { role: 'web' } },
    db: { labels: { role: 'db' } },
  }
  const addresses = { w1: { address: '10.0.0.1' }, w2: { address: '10.0.0.2' }, db: { address: '10.0.0.3' } }
  const { w1, w2, db } = addresses

  test.each<[string, Values]>([
    ['inventory.groups.web', { groups: { web: ['w1', 'w2'] } }],
    ['inventory.hosts[inputs.host].vars.tls.on', { hosts: { w1: { vars: { tls: { on: true } } } } }],
    ["inventory.hosts['w2'].labels", { hosts: { w2: { labels: { role: 'web', zone: 'b' } } } }],
    ['inventory.hosts[inputs.web[0]].address', { hosts: { w2 } }],
    ['inventory.groups.web[1]', { groups: { web: ['w1', 'w2'] } }],
    ['inputs.web.map(h, inventory.hosts[h].address)', { hosts: { w2 } }],
    [
      'inventory.groups.web.map(h, inventory.hosts[h].address)',
      { groups: { web: ['w1', 'w2'] }, hosts: { w1, w2 } },
    ],
    [
      'inventory.hosts[inventory.clusters[inputs.of].members.m1].address',
      { hosts: { db }, clusters: { demo: { members: { m1: 'db' } } } },
    ],
    ["inventory.hosts.filter(h, inventory.hosts[h].labels.role == 'db')", { hosts: roles }],
    ["inventory.hosts['w' + '1'].address", { hosts: addresses }],
    ['size(inventory.hosts)', { hosts: { w1: {}, w2: {}, db: {} } }],
    ['inputs.host in inventory.hosts', { hosts: { w1: {} } }],
    ["'port' in inventory.hosts.db.vars", { hosts: { db: { vars: {} } } }],
    ['has(inventory.groups.canary) ? inventory.groups.canary : []', { groups: {} }],
    ['has(inventory.hosts.w1.vars.tls)', { hosts: { w1: { vars: { tls: {} } } } }],
    ["['db'].map(inputs, inventory.hosts[inputs].address)", { hosts: addresses }],
    ['inventory', facts],
  ])('%s', (source, expected) => {
    expect(kept(set(source))).toEqual(expected)
    const valueIn = (name: string, all: Values) =>
      evaluate(
        { source: source.replaceAll('inventory', name), at: { line: 1, column: 1 }, roots: [] },
        { inputs, [name]: all },
      )
    // Only the variable named `inventory` is narrowed.
    expect(valueIn('inventory', expected)).toEqual(valueIn('whole', facts))
  })

  test.each<[string, string, Values | undefined]>([
    ['nothing', set('inputs.host + run.by'), undefined],
    ['a loop', loop('inputs.web', 'h', 'inventory.hosts[h].address'), { hosts: { w2 } }],
    ['batches', loop('inputs.web', 'h', 'inventory.hosts[h].address', '    batch: 2\n'), { hosts: { w2 } }],
    ['a name that is known later', set("'w1'", set('inventory.hosts[vars.x].address')), { hosts: addresses }],
    [
      'a loop variable named inventory',
      loop("[{'hosts': 1}]", 'inventory', 'inventory.hosts + 1'),
      undefined,
    ],
    ['a variable named so in an expression', set('inputs.web.map(inventory, inventory)'), undefined],
    ['a call', "  - { call: look-at, with: { on: '${{ inputs.web }}' } }", { hosts: { w2 }, groups: {} }],
    [
      'a call with a group',
      '  - { call: look-at, with: { on: web } }',
      { hosts: { w1, w2 }, groups: { web: ['w1', 'w2'] } },
    ],
  ])('%s', (_, steps, expected) => expect(kept(steps)).toEqual(expected))

  test.each(['zone=a', 'role=web,zone=a', 'all,!zone=b', '!web', '!role=db', 'web&zone=b,db', 'w*,!w1'])(
    'the selection %s in a call has the same result in what is kept',
    (selection) => {
      const inventory = kept(
        `  - { call: look-at, with: { on: '${selection}' } }\n${set('size(inventory.hosts)')}`,
      )
      const terms = selection.split(',')
      expect(typeof inventory === 'object' && selectHosts(terms, selectableIn(inventory))).toEqual(
        selectHosts(terms, facts),
      )
    },
  )
})

test.each([
  [
    set('inventory.groups.wbe'),
    'In line 9, column 20: the inventory has no group "wbe"; did you mean "web"?',
  ],
  [
    set('inventory.clusters[inputs.of].vars.onwer'),
    'the cluster "demo" has no variable "onwer"; did you mean "owner"?',
  ],
  [loop('inventory.groups.all', 'h', 'inventory.hosts[h].vars.port'), 'the host "db" has no variable "port"'],
  [
    "  - { call: look-at, with: { on: 'role=db,zone=b' } }",
    'on: "role=db,zone=b" selects no hosts; choose from',
  ],
])('what the run needs and the inventory lacks is found at the start (%#)', (steps, message) => {
  expect(kept(steps)).toContain(message)
})

test.each([
  set('inventory.groups.canary', "    if: inputs.of == 'prod'"),
  set('inventory.groups.canary', '    onFailure: continue'),
  set("inputs.of == 'prod' && size(inventory.groups.canary) > 0"),
  `  - { if: '!has(inventory.groups.canary)', end: none }\n${set('inventory.groups.canary')}`,
  loop(
    "inventory.groups.all.filter(h, 'port' in inventory.hosts[h].vars)",
    'h',
    'inventory.hosts[h].vars.port',
  ),
])('what the run may do without is not required (%#)', (steps) => expect(typeof kept(steps)).toBe('object'))

test.each([
  [set('inventory.hosts[inputs.host].ssh'), '', 'has no field "ssh"'],
  [set('inventory.clusters.demo.auth'), '', 'has no field "auth"'],
  [set('inventory.groups.web + 1'), '', 'EXPRESSION_TYPE'],
  [
    "  - { call: look-at, with: { on: '${{ 1 }}' } }",
    '',
    '"on" must be a comma-separated list of hosts, groups or labels',
  ],
  [set('1'), "cluster: '${{ inventory.hosts.db.labels.role }}'\n", '"cluster" cannot read the inventory'],
])('the compiler knows the types (%#)', (steps, head, message) => {
  const compiled = compile(steps, head)
  expect(compiled.ok ? '' : printProblems(compiled.problems, new Map())).toContain(message)
})

describe('with 10,000 hosts', () => {
  const names = Array.from({ length: 10_000 }, (_, index) => `host-${index}`)
  const host = { address: '10.0.0.1', labels: {}, vars: { port: 80, text: 'x'.repeat(100) } }
  const big = { ...facts, hosts: Object.fromEntries(names.map((name) => [name, host])) }

  test('each step of a loop is given its host alone', () => {
    const source = 'inventory.hosts[h].vars.port'
    const inventory = kept(loop('inputs.web', 'h', source), big, { ...inputs, web: names }) ?? {}
    expect(JSON.stringify(inventory).length).toBeLessThan(400_000)
    expect(narrow({ source, at: { line: 1, column: 1 }, roots: [] }, { inventory, h: 'host-7' })).toEqual({
      h: 'host-7',
      inventory: { hosts: { 'host-7': { vars: { port: 80 } } } },
    })
  })

  test('too much is refused with its cause', () => {
    expect(kept(set("'host-1'", set('inventory.hosts[vars.x].vars.text')), big)).toMatch(
      /^The run would have to store \d+ characters of the inventory, because any entry might be read at line 10, .* Read individual fields/,
    )
  })
})
