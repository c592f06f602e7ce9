import { expect, test } from '@jest/globals'
import { catalogue as builtIn } from '../../activities/catalogue.ts'
import { actionFrom } from '../../activities/custom/custom-action.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { readCustomAction } from '../../dsl/compile/own-action.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import { checkInputs } from '../../dsl/program/inputs.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import { readChannels } from '../notifications/channels.ts'
import { checkStart } from './check-start.ts'

function valueOf<Value>(checked: Checked<Value>): Value {
  if (!checked.ok) throw new Error(checked.problems.map(({ message }) => message).join('\n'))
  return checked.value
}

const inventory = valueOf(
  readInventory({
    file: 'inventory.yaml',
    baseDirectory: '/',
    home: '/',
    text: `inventory: 1
hosts:
${['web1', 'web2', 'web3', 'lb', 'db1', 'db2'].map((host, at) => `  ${host}: { address: 10.0.0.${at + 1} }`).join('\n')}
clusters:
  demo: { members: { etcd-1: db1 }, spares: [db2] }
`,
  }),
)

const own = (name: string, rest: string) =>
  actionFrom(
    valueOf(
      readCustomAction('a.yaml', `action: 1\nname: ${name}\ntitle: t\ndescription: d\nrun: x\n${rest}`),
    ),
  )

const catalogue = new Map([
  ...builtIn,
  ...[
    own('web.reboot', 'effect: disrupt\ninputs: { host: { description: h } }'),
    own(
      'cloud.scale',
      'effect: change\non: worker\ninputs: { cluster: { description: c }, token: { description: t, secret: true, default: "env:PATH" } }',
    ),
  ].map((action) => [action.name, action] as const),
])

const text = (name: string, head: string, steps: string): string => `runbook: 1
name: ${name}
title: T
${head}
inputs:
  names: { type: list, default: [], description: d }
  one: { type: host, required: false, description: d }
steps:
${steps}`

const change = (host: string, more = '') =>
  `{ uses: host.run.change, with: { host: '${host}', run: [x] }${more} }`
const onAll = `- { forEach: inputs.names, as: host, steps: [${change('${{ host }}')}] }`
const look = '- { id: look, uses: host.run.read, with: { host: lb, run: [x] } }'
const chosen = `${look}\n- ${change('${{ steps.look.returned }}')}`
const post = (more = '') => `- { uses: http.request.change, with: { method: POST, url: 'http://a/'${more} } }`

const library = new Map(
  Object.entries({
    'on-all': '',
    'with-name': 'lock: shop',
    'with-hosts': "lock: { hosts: '${{ inputs.names }}' }",
  }).map(([name, head]) => [name, { file: `${name}.yaml`, text: text(name, head, onAll) }]),
)
const call = (name: string, names: string) => `- { call: ${name}, with: { names: [${names}] } }`

async function start(head: string, steps: string, given: Values = {}) {
  const program = valueOf(
    compileRunbook({ file: 'a.yaml', text: text('the-run', head, steps), catalogue, library }),
  )
  const inputs = checkInputs(program.inputs, given)
  if (!inputs.ok) throw new Error('The inputs are invalid.')
  const channels = () => readChannels('oncall=http://127.0.0.1/', '/')
  return checkStart({ program, inputs: inputs.value, by: 'ada' }, 'id', { catalogue, inventory, channels })
}

test.each<[string, string, string, Values, object | undefined]>([
  ['a read', '', look, {}, undefined],
  ['a cluster', 'cluster: demo', onAll, { names: ['web1'] }, undefined],
  ['a request', '', post(), { one: 'web1' }, { name: 'the-run' }],
  [
    'the hosts of a loop',
    '',
    `${look}\n${onAll}`,
    { names: ['web2', 'web1'], one: 'lb' },
    { hosts: ['web1', 'web2'] },
  ],
  [
    'the host of an undo',
    '',
    `- ${change('web1', `, undo: [${change('lb')}]`)}`,
    {},
    { hosts: ['lb', 'web1'] },
  ],
  ['the hosts of a call', '', call('on-all', 'web3'), {}, { hosts: ['web3'] }],
  ['a spare of a cluster', '', onAll, { names: ['db2', 'lb'] }, { hosts: ['db2', 'lb'], clusters: ['demo'] }],
  ['a later choice among the inputs', '', chosen, { one: 'web1' }, { hosts: ['web1'] }],
  ['a later choice among any hosts', '', chosen, {}, { name: 'the-run' }],
  ['a name', "lock: 'shop/${{ inputs.one }}'", post(), { one: 'lb' }, { name: 'shop/lb' }],
  ['a name for manual work', 'lock: rack-7', '- manual: { message: m }', {}, { name: 'rack-7' }],
  ['hosts', "lock: { hosts: [lb, '${{ inputs.one }}'] }", post(), {}, { hosts: ['lb'] }],
])('the lock for %s', async (_what, head, steps, inputs, expected) => {
  const { lock, refusal } = await start(head, steps, inputs)
  expect({ lock, refusal }).toMatchObject({ lock: expected, refusal: undefined })
})

test.each([
  ["lock: '${{ inputs.names[0] }}'", ['a b'], /is "a b", but a lock name must .* at most 200/],
  ["lock: '${{ inputs.names[0] }}'", [], /cannot be evaluated/],
  [
    "lock: { hosts: '${{ inputs.names }}' }",
    ['wbe1'],
    /"wbe1", which is not a host in the inventory; did you mean "web1"/,
  ],
])('%s with %j is bad input', (head, names, message) =>
  expect(start(head, post(), { names })).rejects.toThrow(message),
)

const first = `- ${change('web1')}`
const misspelt = /^The inventory has no host "wbe3"; did you mean "web3"\?$/
const defragment = (member: string) =>
  `- { uses: etcd.defragment, with: { cluster: demo, member: ${member} } }`
const unset = post(', secretHeaders: { a: env:NOT_SET_AT_ALL }')
const absent = post(', secretHeaders: { a: "file:/no/such/file" }')

test.each<[string, string, string, RegExp]>([
  ['the third host of a loop', '', onAll, misspelt],
  ['the same in a run on a cluster', 'cluster: demo', onAll, misspelt],
  [
    'a step that only may run',
    '',
    `${look}\n- ${change('wbe3', ', if: steps.look.exitCode == 1')}`,
    misspelt,
  ],
  ['an undo', '', `- ${change('web1', `, undo: [${change('wbe3')}]`)}`, misspelt],
  ['a rescue', '', `- ${change('web1', `, rescue: [${change('wbe3')}]`)}`, misspelt],
  ['a read after a change', '', `${first}\n${look.replace('lb', 'wbe3')}`, misspelt],
  [
    'a gate',
    '',
    `${first}\n- { gate: host.run.read, with: { host: wbe3, run: [x] }, until: 'true' }`,
    misspelt,
  ],
  ['a variable', '', `- set: { h: wbe3 }\n- ${change('${{ vars.h }}')}`, misspelt],
  ['a call', '', call('on-all', 'web1, wbe3'), misspelt],
  ['an own action', '', '- { uses: web.reboot, with: { host: wbe3 } }', misspelt],
  ['a cluster', '', `${first}\n- { uses: etcd.inspect, with: { cluster: dmeo } }`, /no cluster "dmeo"/],
  ['a member', 'cluster: demo', defragment('etcd-9'), /demo has no member "etcd-9"/],
  ['a variable with a secret', '', `${first}\n${unset}`, /NOT_SET_AT_ALL .* is not set/],
  ['a file with a secret', '', `${first}\n${absent}`, /Could not read \/no\/such\/file /],
  [
    'a secret of an own action',
    '',
    '- { uses: cloud.scale, with: { cluster: c, token: env:NOT_SET_AT_ALL } }',
    /not set/,
  ],
  ['a host outside the lock', 'lock: { hosts: [web2] }', first, /change web1, but the run locks only web2/],
  [
    'a member under a name',
    'lock: shop',
    `- ${change('db1')}`,
    /db1, which belongs to cluster demo, but the lock/,
  ],
  [
    'a disruption of a member',
    '',
    '- { uses: host.run.disrupt, with: { host: db1, run: [x] } }',
    /would disrupt db1/,
  ],
  ['an own disruption of a spare', '', '- { uses: web.reboot, with: { host: db2 } }', /would disrupt db2/],
  [
    'an own change of a cluster',
    '',
    '- { uses: cloud.scale, with: { cluster: demo } }',
    /change cluster demo/,
  ],
  [
    'a call with another name',
    'lock: other',
    call('with-name', 'web1'),
    /"with-name" locks shop, but this run/,
  ],
  [
    'a call with other hosts',
    'lock: { hosts: [lb] }',
    call('with-hosts', 'lb, web1'),
    /"with-hosts" locks web1,/,
  ],
  ['a call with hosts, on a cluster', 'cluster: demo', call('with-hosts', 'lb'), /"with-hosts" locks lb,/],
])('%s is refused at the start', async (_what, head, steps, why) => {
  const { refusal } = await start(head, steps, { names: ['web1', 'web2', 'wbe3'] })
  expect(refusal?.why).toMatch(why)
})

test.each([
  ['a step that the inputs turn off', '', `${first}\n- ${change('wbe3', ', if: inputs.one != null')}`],
  ['a step after the end', '', `${first}\n- { if: inputs.one == null, end: done }\n- ${change('wbe3')}`],
  [
    'a variable that a step may set again',
    '',
    `${look}\n- set: { h: none }\n- { if: steps.look.exitCode == 0, set: { h: lb } }\n- ${change('${{ vars.h }}')}`,
  ],
  [
    'a member that an earlier step adds',
    'cluster: demo',
    `- { uses: inventory.add, with: { cluster: demo, member: etcd-2, host: db2 } }\n${defragment('etcd-2')}`,
  ],
  ['a file that a person may write', '', `- manual: { message: m }\n${absent}`],
  ['a cluster of a cloud', '', '- { uses: cloud.scale, with: { cluster: ecs-7 } }'],
  ['a disruption of a host of no cluster', '', '- { uses: web.reboot, with: { host: web1 } }'],
  ['a call with the same name', 'lock: shop', call('with-name', 'web1')],
  ['a call with hosts of the run', '', call('with-hosts', 'web1')],
])('%s is not refused', async (_what, head, steps) => {
  expect((await start(head, steps)).refusal).toBeUndefined()
})

const division = '${{ string(100 / (size(inputs.names) - 1)) }}'
const failing = (more = '', value = division) =>
  `{ uses: host.run.change, with: { host: web1, run: [x, '${value}'] }${more} }`
const unknownIf = 'if: steps.look.exitCode == 1'

test.each<[string, boolean, string]>([
  ['an input of a step', true, `- ${failing()}`],
  ['a later item', true, `- { forEach: '[1, 0]', as: n, steps: [${failing('', '${{ string(1 / n) }}')}] }`],
  ['a variable', true, `- set: { n: 0 }\n- ${failing('', '${{ string(1 / vars.n) }}')}`],
  ['a condition', true, `- ${change('web1', ', if: 1 / (size(inputs.names) - 1) == 1')}`],
  [
    'the list of a loop',
    true,
    `- { forEach: '[1 / (size(inputs.names) - 1)]', as: n, steps: [${change('web1')}] }`,
  ],
  ['a parallel branch', true, `- parallel: [${change('web2')}, ${failing()}]`],
  ['the input of a call', true, `- ${call('on-all', `'${division}'`).slice(2)}`],
  ['a rescued step', false, `- ${failing(`, rescue: [${change('web1')}]`)}`],
  ['a rescued group', false, `- { steps: [${failing()}], rescue: [${change('web1')}] }`],
  ['a step that may fail', false, `- ${failing(', onFailure: continue')}`],
  ['a step that may run', false, `- ${failing(`, ${unknownIf}`)}`],
  ['a step after a possible end', false, `- { ${unknownIf}, end: done }\n- ${failing()}`],
  [
    'a step that an assertion protects',
    false,
    `- assert: [{ that: size(inputs.names) > 1, else: Give two. }]\n- ${failing()}`,
  ],
  ['an undo', false, `- ${change('web1', `, undo: [${failing()}]`)}`],
  ['an output', false, `- ${failing('', '${{ string(1 / steps.look.exitCode) }}')}`],
  ['the time of the start', false, `- ${failing('', '${{ run.startedAt }}')}`],
])('an expression that cannot be evaluated in %s refuses the run: %s', async (_what, isRefused, steps) => {
  const { refusal } = await start('', `${look}\n${first}\n${steps}`, { names: ['web1'] })
  expect(refusal?.why).toEqual(isRefused ? expect.stringContaining('division by zero') : undefined)
})

test('the refusal names the first step, and at most five reasons', async () => {
  const { refusal } = await start('', onAll, {
    names: ['web1', ...Array.from({ length: 9 }, (_, at) => `x${at}`)],
  })
  expect(refusal).toMatchObject({ step: 'forEach-1[x0]/uses-1', summary: 'x0: run a command: x' })
  expect(refusal?.why.match(/has no host/g)).toHaveLength(5)
})

test('an unknown channel is one warning, and the run is not refused', async () => {
  const notify = '- notify: { message: m, to: [oncal, oncall] }'
  const { refusal, warnings } = await start('', `${notify}\n${notify}`)
  expect(refusal).toBeUndefined()
  expect(warnings).toEqual([expect.stringMatching(/no channel "oncal"; did you mean "oncall"/)])
})
