import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { readCustomAction } from '../../dsl/compile/own-action.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { type HostsFixture, launchHosts } from '../../lab/ssh-host/fixture.ts'
import { runProgram } from '../common/run-program.ts'
import { createHosts, type Hosts } from '../host/ssh/hosts.ts'
import { actionFrom } from './custom-action.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-own-'))
let lab: HostsFixture
let hosts: Hosts
beforeAll(async () => {
  lab = await launchHosts(['a'])
  hosts = createHosts(lab.inventory, {})
})
afterAll(async () => {
  await hosts.close()
  await lab.stop()
  rmSync(directory, { recursive: true })
})

const head = (effect = 'read') =>
  `action: 1\nname: node.label\ntitle: label the node\ndescription: Labels it.\neffect: ${effect}\n`
const host = 'inputs:\n  host: { description: The host }\n'
const fileOf = (text: string) => readCustomAction(join(directory, 'label.yaml'), text)

const described = () => ({
  hosts: {
    a: {
      ...lab.inventory.hosts['a'],
      labels: { 'app.role': 'web' },
      vars: { port: 80, odd: `'$(x)\n`, list: [1], x: 1, X: 2 },
    },
  },
  clusters: { cache: { name: 'cache', members: { m: 'a' }, spares: [], vars: { master: 'main' } } },
})

let steps = 0
async function run(text: string, inputs: object): Promise<unknown> {
  const own = fileOf(text)
  if (!own.ok) throw new Error(printProblems(own.problems, new Map()))
  const { signal } = new AbortController()
  const step = `step-${(steps += 1)}`
  const context = {
    run: { id: 'r', key: 'r' },
    inventory: { ...lab.inventory, ...described() },
    step,
    timeoutMs: 30_000,
    signal,
    host: (name: string) => hosts.host(name, { attempt: step }),
    program: (program: never) => runProgram(program, signal),
  }
  return actionFrom(own.value)
    .prepare(inputs)
    .run(context as never)
}

test.each([
  ['data-loss', 'cluster'],
  ['outage', undefined],
])('a remedy with the harm %s keeps a waiting run from undoing its steps: %s', (harm, replaces) => {
  const own = fileOf(`${head('change')}harm: ${harm}\n${host}run: 'true'\n`)
  if (!own.ok) throw new Error(printProblems(own.problems, new Map()))
  expect(actionFrom(own.value).replaces).toBe(replaces)
})

const echo = `  secretOf: { description: A secret, secret: true }
  count: { type: integer, description: How many, default: 3 }
outputs:
  got: { type: { host: string, secretOf: string, count: integer }, description: What it got }
run: 'printf "{\\"got\\":%s}" "$(cat)"'
`

test.each(['host', 'worker'])(
  'a program on the %s gets its inputs as JSON, with secrets, and prints its outputs',
  async (on) => {
    process.env['QUORATE_TEST_LABEL'] = 'zq7x'
    const inputs = { host: 'a', secretOf: 'env:QUORATE_TEST_LABEL' }
    expect(await run(`${head()}on: ${on}\n${host}${echo}`, inputs)).toEqual({
      got: { host: 'a', secretOf: '‹redacted secretOf›', count: 3 },
    })
  },
)

test('a program beside the worker runs in the directory of its file, without the variables of the worker', async () => {
  process.env['QUORATE_TEST_LABEL'] = 'geheimnis'
  writeFileSync(join(directory, 'program.sh'), 'echo "{\\"text\\":\\"[$QUORATE_TEST_LABEL]\\"}"')
  const text = `${head('change')}on: worker\noutputs: { text: { description: d } }\nrun: [sh, program.sh]\n`
  expect(await run(text, {})).toEqual({ text: '[]' })
})

test.each<[name: string, text: string, inputs: object, message: RegExp]>([
  ['a missing input', `${head()}${host}run: ['true']\n`, {}, /Invalid input for node.label: host is missing/],
  ['an unknown input', `${head()}${host}run: ['true']\n`, { host: 'a', x: 1 }, /has no input "x"/],
  [
    'a program that fails',
    `${head()}${host}run: 'echo no; exit 4'\n`,
    { host: 'a' },
    /exited with code 4. Output: no/,
  ],
  [
    'outputs of another type',
    `${head()}on: worker\noutputs: { n: { type: integer, description: d } }\nrun: [echo, '{"n":"1"}']\n`,
    {},
    /n is a string, but must be an integer/,
  ],
  ['a gigabyte', `${head()}on: worker\nrun: 'yes'\n`, {}, /was killed because its output exceeded 1 MiB/],
  ['a program that does not exist', `${head()}on: worker\nrun: [no-such-program]\n`, {}, /Could not start/],
])('reports %s', async (_name, text, inputs, message) => {
  await expect((async () => run(text, inputs))()).rejects.toThrow(message)
})

test.each<[name: string, text: string, problems: readonly string[]]>([
  ['an unknown key', `${head()}runs: x\n`, ['UNKNOWN_KEY 6:1']],
  ['a host action without a program', `${head()}${host}`, ['WRONG_VALUE 1:1']],
  [
    'an activity that would get a secret',
    `${head()}on: { queue: ops, activity: A }\ninputs:\n  a: { secret: true, description: d }\n`,
    ['WRONG_VALUE 8:6'],
  ],
  ['a host action without a host', `${head()}run: x\n`, ['WRONG_VALUE 1:1']],
  [
    'an unknown type',
    `${head()}on: worker\nrun: x\noutputs:\n  a: { type: text, description: d }\n`,
    ['WRONG_VALUE 9:14'],
  ],
  [
    'a default of another type',
    `${head()}on: worker\nrun: x\ninputs:\n  a: { type: integer, default: x, description: d }\n`,
    ['WRONG_VALUE 9:32'],
  ],
  ['a timeout that is none', `${head()}on: worker\nrun: x\ntimeout: soon\n`, ['WRONG_VALUE 8:10']],
])('finds %s', (_name, text, expected) => {
  const read = fileOf(text)
  const found = read.ok ? [] : read.problems.map(({ code, from }) => `${code} ${from.line}:${from.column}`)
  expect(found).toEqual(expected)
})

test.each(['host', 'worker'])(
  'a program on the %s gets the labels and variables of its host and cluster',
  async (on) => {
    const program = `outputs:
  all: { type: any, description: The JSON }
  simple: { description: The variables }
run: |
  odd=$(printf %s "$INVENTORY_HOST_VAR_ODD" | wc -c)
  printf '{"all":%s,"simple":"%s"}' "$INVENTORY_JSON" "$INVENTORY_HOST_LABEL_APP_ROLE $INVENTORY_HOST_VAR_PORT $INVENTORY_CLUSTER_VAR_MASTER $((odd)) \${INVENTORY_HOST_VAR_X-ambiguous}"
`
    const { address, labels, vars } = described().hosts.a
    expect(await run(`${head()}on: ${on}\n${host}${program}`, { host: 'a' })).toEqual({
      simple: 'web 80 main 6 ambiguous',
      all: {
        host: { name: 'a', address, labels, vars },
        cluster: { name: 'cache', members: { m: 'a' }, spares: [], labels: {}, vars: { master: 'main' } },
      },
    })
  },
)
