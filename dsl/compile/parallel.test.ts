import { expect, test } from '@jest/globals'
import type { RunbookText } from './compiler.ts'
import { diagramOf } from '../../views/pages/page-diagram.ts'
import type { Problem } from '../yaml/problem.ts'
import type { Program } from '../program/program.ts'
import { compile, compileValid } from '../../test/support/samples/runbook.ts'

/** Parallel steps: what the compiler accepts, and the problems that it reports. */

const head = (name: string): string => `runbook: 1
name: ${name}
title: For a test
inputs:
  cluster: { type: cluster }
cluster: \${{ inputs.cluster }}
steps:
`

const called = (name: string, steps: string): readonly [string, RunbookText] => [
  name,
  { file: `${name}.yaml`, text: head(name) + steps },
]

const library = new Map([
  called('stops', '  - uses: service.stop\n    with: { cluster: "${{ inputs.cluster }}", host: h1 }\n'),
  called('asks', '  - approve: { message: Go on? }\n'),
  called(
    'looks',
    '  - uses: etcd.inspect\n    with: { cluster: "${{ inputs.cluster }}" }\n  - set: { seen: 1 }\n',
  ),
])

/** The steps start on line 8. */
const problems = (steps: string): readonly Problem[] => {
  const result = compile(head('book') + steps, library)
  return result.ok ? [] : result.problems
}

const program = (steps: string): Program => compileValid(head('book') + steps, library)

const inspect = (id: string): string => `{ id: ${id}, uses: etcd.inspect, with: { cluster: a } }`
const stop = '{ uses: service.stop, with: { cluster: a, host: b } }'
const each = (steps: string, more = ''): string =>
  `  - forEach: '["x", "y"]'\n    maxParallel: 2\n    ${more}steps: [${steps}]\n`

test.each([
  ['a parallel step that is not a list', '  - parallel: {}', ['WRONG_TYPE 8:15']],
  ['a single branch', '  - parallel: [{ wait: 1s }]', ['WRONG_VALUE 8:15']],
  ['a branch that is not a step', '  - parallel: [{ wait: 1s }, { id: x }]', ['STEP_KIND 8:32']],
  ['two kinds', '  - parallel: [{ wait: 1s }, { wait: 1s }]\n    wait: 1s', ['STEP_KIND 9:5']],
  [
    'a maxParallel of 0',
    "  - forEach: '[1]'\n    maxParallel: 0\n    steps: [{ wait: 1s }]",
    ['WRONG_VALUE 9:18'],
  ],
  [
    'maxParallel that is a text',
    "  - forEach: '[1]'\n    maxParallel: two\n    steps: [{ wait: 1s }]",
    ['WRONG_TYPE 9:18'],
  ],
  [
    'maxParallel on a parallel',
    '  - parallel: [{ wait: 1s }, { wait: 1s }]\n    maxParallel: 2',
    ['STEP_KEY 9:5'],
  ],
  ['a disruption', `  - parallel: [${inspect('a')}, ${stop}]`, ['EFFECT_HERE 8:77']],
  ['a disruption in a group', `  - parallel: [{ steps: [${stop}] }, { wait: 1s }]`, ['EFFECT_HERE 8:34']],
  [
    'a destruction in a loop',
    each('{ uses: dir.remove, with: { host: b, path: c } }'),
    ['EFFECT_HERE 10:21'],
  ],
  [
    'a disruption in a rescue',
    `  - parallel: [{ wait: 1s, rescue: [${stop}] }, { wait: 1s }]`,
    ['EFFECT_HERE 8:45'],
  ],
  [
    'a disruption in a called runbook',
    "  - parallel: [{ call: stops, with: { cluster: '${{ inputs.cluster }}' } }, { wait: 1s }]",
    ['CALLED_BROKEN 8:24', 'EFFECT_HERE stops.yaml 8:11'],
  ],
  [
    'an approval in a called runbook',
    "  - parallel: [{ call: asks, with: { cluster: '${{ inputs.cluster }}' } }, { wait: 1s }]",
    ['CALLED_BROKEN 8:24', 'STEP_KEY asks.yaml 8:5'],
  ],
  ['an approval', '  - parallel: [{ approve: { message: a } }, { wait: 1s }]', ['STEP_KEY 8:18']],
  ['a manual step in a loop', each('{ manual: { message: a } }'), ['STEP_KEY 10:15']],
  [
    'a point of no return',
    '  - parallel: [{ uses: service.start, with: { cluster: a, host: b }, noReturn: gone }, { wait: 1s }]',
    ['NO_RETURN 8:70'],
  ],
  [
    'an always in a branch',
    '  - parallel: [{ steps: [{ wait: 1s }], always: [{ wait: 2s }] }, { wait: 1s }]',
    ['STEP_KEY 8:41'],
  ],
  [
    'an always in a parallel loop',
    each('{ steps: [{ wait: 1s }], always: [{ wait: 2s }] }'),
    ['STEP_KEY 10:38'],
  ],
  [
    'the outputs of an earlier branch',
    `  - parallel: [${inspect('a')}, { wait: 1s, if: steps.a.skew > 1 }]`,
    ['MAY_BE_ABSENT 8:91'],
  ],
  [
    'the outputs of a group in a later branch',
    `  - parallel: [{ wait: 1s, if: steps.a.skew > 1 }, { steps: [${inspect('a')}] }]`,
    ['MAY_BE_ABSENT 8:38'],
  ],
  [
    'a variable of another branch',
    '  - parallel: [{ set: { n: 1 } }, { wait: 1s, if: vars.n > 1 }]',
    ['MAY_BE_ABSENT 8:56'],
  ],
  [
    'a variable of a branch after the parallel step',
    '  - parallel: [{ set: { n: 1 } }, { wait: 1s }]\n  - wait: 1s\n    if: vars.n > 1',
    ['MAY_BE_ABSENT 10:14'],
  ],
  [
    'an existing variable that a branch changes',
    '  - set: { n: 1 }\n  - parallel: [{ set: { n: 2 } }, { wait: 1s }]',
    ['NAME_TAKEN 9:25'],
  ],
  [
    'an existing variable that a parallel loop changes',
    `  - set: { n: 1 }\n${each('{ steps: [{ set: { n: 2 } }] }')}`,
    ['NAME_TAKEN 11:32'],
  ],
  [
    'the outputs of a loop in a branch',
    `  - parallel: [{ forEach: '[1]', steps: [${inspect('a')}] }, { wait: 1s }]\n  - wait: 1s\n    if: steps.a.skew > 1`,
    ['MAY_BE_ABSENT 10:15'],
  ],
  [
    'the outputs of parallel steps that may have been rescued',
    `  - parallel: [${inspect('a')}, { wait: 1s }]\n    rescue: [{ wait: 1s }]\n  - wait: 1s\n    if: steps.a.skew > 1`,
    ['MAY_BE_ABSENT 11:15'],
  ],
  ['an id twice', `  - parallel: [${inspect('a')}, ${inspect('a')}]`, ['DUPLICATE_ID 8:75']],
])('%s is refused', (_what, steps, expected) => {
  const found = problems(steps).map(({ code, file, from }) =>
    [code, ...(file === 'book.yaml' ? [] : [file]), `${from.line}:${from.column}`].join(' '),
  )
  expect(found.toSorted()).toEqual(expected.toSorted())
})

test('the messages explain the reason and the alternative', () => {
  const messages = (steps: string) =>
    problems(steps).map(({ message, hint }) => [message, hint ?? ''].join(' ').trim())
  expect(messages(`  - parallel: [${stop}, { wait: 1s }]`)).toEqual([
    '"service.stop" has the effect "disrupt", which is not allowed in parallel steps: two members could be down at once. Run it before or after the parallel steps, or in a forEach without "maxParallel".',
  ])
  expect(messages('  - parallel: [{ approve: { message: a } }, { wait: 1s }]')).toEqual([
    'Parallel steps cannot prompt a user, because a run asks only one question at a time. Move the step before or after the parallel steps.',
  ])
  expect(messages(`  - parallel: [${inspect('a')}, { wait: 1s, if: steps.a.skew > 1 }]`)).toEqual([
    'steps.a belongs to another branch, which runs in parallel. Read it after the parallel step.',
  ])
})

test('the outputs of all branches can be read after the parallel step, and keys are unique', () => {
  const { steps } = program(
    `  - id: looks\n    parallel:\n      - ${inspect('a')}\n      - steps: [${inspect('b')}, { set: { n: '\${{ steps.b.skew }}' } }, { wait: 1s, if: vars.n > 1 }]\n` +
      '      - steps: [{ set: { n: 2 } }]\n' +
      '  - wait: 1s\n    if: steps.a.skew == steps.b.skew\n',
  )
  const [looks] = steps
  expect(looks).toMatchObject({ kind: 'parallel', key: 'looks' })
  expect(looks?.kind === 'parallel' && looks.steps.map(({ key }) => key)).toEqual([
    'looks/a',
    'looks/steps-2',
    'looks/steps-3',
  ])
})

test.each([
  ['a called runbook that only reads', '  - parallel: [{ call: looks, with: { cluster: a } }, { wait: 1s }]'],
  [
    'a change with its undo, which may disrupt',
    `  - parallel: [{ uses: service.start, with: { cluster: a, host: b }, undo: [${stop}] }, { wait: 1s }]`,
  ],
  [
    'an always of the parallel step as a whole',
    '  - parallel: [{ wait: 1s }, { wait: 2s }]\n    always: [{ wait: 1s }]',
  ],
  [
    'a noReturn of the parallel step as a whole',
    `  - parallel: [{ uses: service.start, with: { cluster: a, host: b } }, { wait: 1s }]\n    noReturn: gone`,
  ],
  [
    'parallel steps in an undo',
    `  - uses: service.stop\n    with: { cluster: a, host: b }\n    undo: [{ parallel: [{ uses: service.start, with: { cluster: a, host: b } }, { wait: 1s }] }]`,
  ],
  ['parallel steps in a branch', '  - parallel: [{ parallel: [{ wait: 1s }, { wait: 2s }] }, { wait: 1s }]'],
])('%s is accepted', (_what, steps) => {
  expect(problems(steps)).toEqual([])
})

test('a program contains maxParallel only if it is more than 1', () => {
  const loop = (max: number) =>
    program(`  - forEach: '["x"]'\n    maxParallel: ${max}\n    steps: [{ wait: 1s }]`).steps[0]
  expect(loop(1)).not.toHaveProperty('maxParallel')
  expect(loop(3)).toMatchObject({ kind: 'forEach', maxParallel: 3 })
  // A loop that is not parallel may disrupt.
  expect(problems(`  - forEach: '["x"]'\n    maxParallel: 1\n    steps: [${stop}]`)).toEqual([])
})

test('the diagram shows branches side by side', () => {
  const drawn = diagramOf(
    program('  - id: p\n    parallel: [{ wait: 1s }, { steps: [{ wait: 2s }, { wait: 3s }] }]\n'),
  )
  expect(drawn).not.toContain('s2 --> s3')
  expect(drawn).toContain('s4 --> s5')
})
