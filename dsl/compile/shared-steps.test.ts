import { describe, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { everyStep } from '../program/every-step.ts'
import { schemaOfReturns, withOptionalFields } from '../program/returned.ts'
import { render } from '../expression/expression.ts'
import { mapValues } from '../util/json.ts'
import { printProblems } from '../yaml/print.ts'
import { compileRunbook } from './compile.ts'

const head =
  'runbook: 1\nname: a-book\ntitle: t\ninputs:\n  cluster: { type: cluster }\n  way: { type: enum, values: [up, down] }\n'
const part = `part: 1
name: a.stop
inputs: { cluster: { type: cluster }, host: { type: host } }
steps:
  - { id: stop, uses: service.stop, with: { host: '\${{ inputs.host }}' } }
  - { id: look, uses: etcd.inspect, onFailure: pause }
outputs: \${{ steps.look }}
`
const library = new Map([['a.stop', { file: 'a.stop.yaml', text: part }]])
const compile = (rest: string) => compileRunbook({ file: 'a.yaml', text: head + rest, catalogue, library })

function program(rest: string) {
  const result = compile(rest)
  if (!result.ok) throw new Error(printProblems(result.problems, new Map([['a.yaml', head + rest]])))
  return result.value
}

const values = { inputs: { cluster: 'demo', host: 'h' } }
const calls = (rest: string) =>
  everyStep(program(rest).steps).flatMap((step) =>
    step.kind === 'uses' ? [[step.key, mapValues(step.with, (one) => render(one, values))]] : [],
  )

describe('inputs that a step leaves out', () => {
  test('come from the nearest "with", and the cluster from the runbook', () => {
    const steps = `with: { host: top }
steps:
  - { id: a, uses: service.enable, undo: service.disable }
  - { phase: Next, with: { host: phase } }
  - { id: b, uses: service.enable }
  - { id: c, with: { host: group }, steps: [{ id: d, uses: service.enable }] }
  - { id: e, uses: service.enable, with: { host: own, cluster: other }, undo: service.disable }
`
    expect(calls(steps)).toEqual([
      ['a', { cluster: 'demo', host: 'top' }],
      ['a/undo/uses-1', { cluster: 'demo', host: 'top' }],
      ['b', { cluster: 'demo', host: 'phase' }],
      ['c/d', { cluster: 'demo', host: 'group' }],
      ['e', { cluster: 'other', host: 'own' }],
      ['e/undo/uses-1', { cluster: 'other', host: 'own' }],
    ])
  })

  test('stay out if they are optional, also in an undo', () => {
    const steps =
      'steps:\n  - { id: a, uses: firewall.ports, with: { also: [10.0.0.1] }, undo: firewall.ports }'
    expect(calls(steps)[1]).toEqual(['a/undo/uses-1', { cluster: 'demo' }])
  })
})

test('a runbook locks its only cluster if it changes something', () => {
  expect(program('steps: [{ uses: etcd.backup }]').cluster).toMatchObject({
    expression: { source: 'inputs.cluster' },
  })
  expect(program('steps: [{ uses: etcd.inspect }]').cluster).toBeUndefined()
})

test('the steps of a part take the "onFailure" of its call, unless they have their own', () => {
  const { steps } = program(`steps:
  - { id: a, call: a.stop, with: { host: h1 }, onFailure: rollback }
  - { id: b, call: a.stop, with: { host: h2 } }
  - { if: steps.b.healthy, end: well }`)
  expect(
    everyStep(steps).flatMap(({ kind, key, onFailure }) => (kind === 'uses' ? [`${key} ${onFailure}`] : [])),
  ).toEqual(['stop rollback', 'look pause', 'b/stop pause', 'b/look pause'])
})

test('the steps of a part keep their own keys where these are free', () => {
  const keys = (steps: string) =>
    calls(`steps: ${steps}`.replaceAll('CALL', 'call: a.stop, with: { host: h }')).map(([key]) => key)
  expect(keys('[{ id: all, steps: [{ id: look, CALL }] }]')).toEqual(['all/stop', 'all/look'])
  expect(keys('[{ CALL }, { id: stop, wait: 1s }]')).toEqual(['call-1/stop', 'look'])
  expect(keys('[{ CALL, always: [{ wait: 1s }] }]')).toEqual(['call-1/stop', 'call-1/look'])
})

test.each([
  [
    `steps: [{ forEach: '[1]', onFailure: continue, steps: [{ wait: 1s }] }]`,
    /does not apply to the nested steps/,
  ],
  [
    `steps:
  - { id: a, uses: host.run.read, with: { host: h, run: [a], returns: { json: { age?: integer } } } }
  - { if: has(steps.a.returned.age), wait: 1s }`,
    /true even if the value is null/,
  ],
])('what has not the effect that it seems to have gets a warning', (rest, message) => {
  expect(compile(rest)).toMatchObject({ ok: true, warnings: [{ message: expect.stringMatching(message) }] })
})

test('in a test, as in a run, an optional field that is left out is null', () => {
  const schema = schemaOfReturns({ json: { name: 'string', 'age?': 'integer', pods: [{ 'ip?': 'string' }] } })
  expect(withOptionalFields({ pods: [{}, { ip: 'a' }] }, Object(schema))).toEqual({
    age: null,
    pods: [{ ip: null }, { ip: 'a' }],
  })
})

const wait = '[{ wait: 1s }]'

test.each<[string, string, RegExp]>([
  [
    'a value that no step takes',
    `with: { maxLag: 1 }\nsteps: [{ uses: etcd.inspect }]`,
    /No step here inherits the input "maxLag"/,
  ],
  [
    'a loop variable in a step outside the loop',
    `with: { host: '\${{ h + "" }}' }\nsteps: [{ forEach: '["a"]', as: h, steps: [{ uses: service.start }] }, { uses: service.stop }]`,
    /"h"/,
  ],
  [
    'a change in the checks',
    `checks: [{ steps: [{ uses: etcd.backup }] }]\nsteps: ${wait}`,
    /"checks" must be read-only/,
  ],
  [
    'a part that changes, in the checks',
    `checks: [{ call: a.stop, with: { host: a } }]\nsteps: ${wait}`,
    /must be read-only/,
  ],
  [
    '"else" on an action outside the checks',
    'steps: [{ uses: etcd.inspect, else: no }]',
    /only inside "checks"/,
  ],
  ['a phase in a group', 'steps: [{ steps: [{ phase: A }] }]', /only in the top-level "steps" list/],
  ['a phase without steps', 'steps: [{ wait: 1s }, { phase: A }]', /phase has no steps/],
  ['a phase with steps in it', `steps: [{ phase: A, steps: ${wait} }]`, /Put its steps after it/],
  [
    'a case that never comes',
    `steps: [{ switch: inputs.way, cases: { upp: ${wait} } }]`,
    /never be "upp".*Did you mean "up"/s,
  ],
  ['an end in an undo', 'steps: [{ uses: etcd.backup, undo: [{ end: no }] }]', /"end" is not allowed/],
  ['an end in a branch', 'steps: [{ parallel: [{ end: no }, { wait: 1s }] }]', /"end" is not allowed/],
  [
    'a disruption in a batch',
    `steps: [{ forEach: '["a"]', batch: 2, steps: [{ uses: service.stop, with: { host: a } }] }]`,
    /two members/,
  ],
  [
    'batch with maxParallel',
    `steps: [{ forEach: '[1]', batch: 2, maxParallel: 2, steps: ${wait} }]`,
    /cannot have both/,
  ],
  ['a loop without a bound', `steps: [{ repeat: 101, until: true, steps: ${wait} }]`, /100/],
])('%s gets one message', (_, rest, message) => {
  const result = compile(rest)
  const problems = result.ok ? [] : result.problems
  expect(problems.map((one) => `${one.message} ${one.hint}`)).toEqual([expect.stringMatching(message)])
})

describe('an input of the type output', () => {
  const taking = (of: string) => `part: 1
name: a.take
inputs: { seen: { type: output, of: ${of} } }
steps: [{ notify: { message: '\${{ inputs.seen.leader }}' } }]
`
  const problems = (of: string, rest: string) => {
    const own = new Map([['a.take', { file: 'a.take.yaml', text: taking(of) }]])
    const result = compileRunbook({ file: 'a.yaml', text: head + rest, catalogue, library: own })
    return result.ok ? [] : result.problems.map(({ code }) => code)
  }
  const passing = (uses: string) =>
    `steps:\n  - { id: a, uses: ${uses} }\n  - { call: a.take, with: { seen: '\${{ steps.a }}' } }\n`

  test('takes the output of its action, and no other', () => {
    expect(problems('etcd.inspect', passing('etcd.inspect'))).toEqual([])
    expect(problems('etcd.inspect', passing('backup.list'))).toEqual(['WRONG_TYPE'])
  })

  test('has the fields of that output', () => {
    expect(problems('backup.list', passing('backup.list'))).toContain('CALLED_BROKEN')
  })

  test('needs an action, and is for parts only', () => {
    expect(problems('no.such', passing('etcd.inspect'))).toContain('WRONG_VALUE')
    const own = '  seen: { type: output, of: etcd.inspect }\nsteps: [{ wait: 1s }]\n'
    expect(problems('etcd.inspect', own)).toEqual(['WRONG_VALUE'])
  })
})
