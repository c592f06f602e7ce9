import { expect, test } from '@jest/globals'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { sampleCatalogue as catalogue } from '../test/support/samples/catalogue.ts'
import { readTests } from './read-tests.ts'
import { runTest } from './run-tests.ts'

const head = (name: string) =>
  `runbook: 1\nname: ${name}\ntitle: t\ninputs:\n  on: { type: hosts, description: d }\n`

const called = `${head('ports-of')}steps:
  - set: { ports: '\${{ inputs.on.map(h, inventory.hosts[h].vars.port) }}' }
outputs: { ports: '\${{ vars.ports }}' }
`

const plain = `${head('plain')}steps:
  - set: { x: 1 }
outputs: { on: '\${{ inputs.on }}', by: '\${{ run.by }}' }
`

const caller = `${head('caller')}steps:
  - { id: given, call: ports-of, with: { on: '\${{ inputs.on }}' } }
  - set: { zone: b }
  - forEach: '[1]'
    as: inventory
    steps:
      - { id: late, call: ports-of, with: { on: 'web,zone=\${{ vars.zone }}' } }
      - set: { late: '\${{ steps.late.ports[0] + inventory }}' }
      - assert: [{ that: vars.late == 82, else: wrong }]
outputs: { ports: '\${{ steps.given.ports }}', owner: '\${{ inventory.clusters.demo.vars.owner }}' }
`

const inventory = `inventory:
  hosts:
    w1: { labels: { zone: a } }
    w2: { labels: { zone: b }, vars: { port: 81 } }
  groups: { web: { hosts: [w2, w1], vars: { port: 80 } }, more: [w3] }
  clusters: { demo: { vars: { owner: ada } } }
`

async function played(text: string, top: string, body: string) {
  const library = new Map([['ports-of', { file: 'ports-of.yaml', text: called }]])
  const program = compileRunbook({ file: 'book.yaml', text, catalogue, library })
  const file = readTests('book.test.yaml', `${top}tests:\n  - { name: it, ${body} }\n`)
  if (!program.ok || !file.ok) throw new Error(JSON.stringify([program, file]))
  const [one] = file.value.tests
  return one && runTest(file.value, one, program.value, (_, output) => output)
}

test.each([
  [plain, '', 'inputs: { on: "b,a" }, expect: { outputs: { on: [b, a], by: tester } }'],
  [plain, inventory, 'inputs: { on: "more,w1" }, expect: { outputs: { on: [w3, w1] } }'],
  [plain, inventory, 'inputs: { on: zone=c }, expect: { end: failed, message: matches no host }'],
  [caller, inventory, 'inputs: { on: web }, expect: { outputs: { ports: [81, 80], owner: ada } }'],
  [
    caller,
    inventory,
    'inputs: { on: w1 }, inventory: { hosts: { w1: { vars: { port: 1 } } } }, expect: { outputs: { ports: [1] } }',
  ],
  [caller, inventory, 'inputs: { on: more }, expect: { end: failed, message: has no variable "port" }'],
])('a test gives hosts and an inventory (%#)', async (runbook, top, body) => {
  expect(await played(runbook, top, body)).toEqual({ name: 'it', misses: [] })
})

test.each([
  [plain, 'zone=a'],
  [called, 'w1'],
])('a test that needs an inventory and has none is told so (%#)', async (runbook, on) => {
  expect((await played(runbook, '', `inputs: { on: ${on} }, expect: {}`))?.hint).toContain('"inventory"')
})
