import { expect, test } from '@jest/globals'
import type { RunbookText } from './compiler.ts'
import type { CallStep, Program, Step } from '../program/program.ts'
import { compile, compileValid } from '../../test/support/samples/runbook.ts'

/** Stops a service and returns its PID and host. */
const stopper = `runbook: 1
name: stopper
title: Stop a service
inputs:
  cluster: { type: cluster }
  host: { type: host, description: Where }
  soak: { type: duration, default: 10s, max: 1m }
  note: { type: string, required: false }
  others: { type: list, default: [] }
cluster: \${{ inputs.cluster }}
steps:
  - id: stop
    uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
    undo:
      - uses: service.start
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
outputs:
  pid: '\${{ steps.stop.pid }}'
  where: 'on \${{ inputs.host }}'
`

const looker = `runbook: 1
name: looker
title: Look
inputs:
  cluster: { type: cluster }
steps:
  - id: seen
    uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
outputs:
  skew: '\${{ steps.seen.skew }}'
  members: '\${{ steps.seen.members }}'
`

const lost = looker.replace('looker', 'lost-looker').replace('title: Look', 'title: Look\nquorum: lost')
const broken = looker.replace('looker', 'broken').replace('etcd.inspect', 'etcd.inspct')
const again = (name: string, other: string): string => `runbook: 1
name: ${name}
title: Call another
steps:
  - call: ${other}
`

const library = new Map<string, RunbookText>([
  ['stopper', { file: 'stopper.yaml', text: stopper }],
  ['looker', { file: 'looker.yaml', text: looker }],
  ['lost-looker', { file: 'lost-looker.yaml', text: lost }],
  ['broken', { file: 'broken.yaml', text: broken }],
  ['ping', { file: 'ping.yaml', text: again('ping', 'pong') }],
  ['pong', { file: 'pong.yaml', text: again('pong', 'ping') }],
  ['twice', { file: 'a.yaml', text: again('twice', 'looker'), also: 'b.yaml' }],
  ['no-yaml', { file: 'no-yaml.yaml', text: 'name: [' }],
])

/** Builds a runbook whose steps start at line 9. */
const book = (steps: string, head = ''): string => `runbook: 1
name: book
title: For a test${head === '' ? '' : `\n${head}`}
inputs:
  cluster: { type: cluster }
  member: { type: member, required: false }
cluster: \${{ inputs.cluster }}
steps:
${steps}`

const program = (text: string): Program => compileValid(text, library)

const stop = "  - id: s\n    call: stopper\n    with: { cluster: '${{ inputs.cluster }}', host: h1"

test.each<[string, string, readonly string[]]>([
  ['an unknown runbook', '  - call: stoper', ['UNKNOWN_RUNBOOK book.yaml 9:11']],
  ['an input that is missing', '  - call: stopper', ['MISSING book.yaml 9:5']],
  [
    'a second input that is missing',
    '  - call: stopper\n    with: { cluster: a }',
    ['MISSING book.yaml 10:5'],
  ],
  ['an unknown input', `${stop}, hots: h }`, ['UNKNOWN_INPUT book.yaml 11:57']],
  [
    'a literal of the wrong type',
    '  - call: looker\n    with: { cluster: [a] }',
    ['WRONG_VALUE book.yaml 10:22'],
  ],
  ['a literal out of bounds', `${stop}, soak: 2m }`, ['WRONG_VALUE book.yaml 11:63']],
  [
    'null for a required input',
    '  - call: looker\n    with: { cluster: null }',
    ['WRONG_VALUE book.yaml 10:22'],
  ],
  [
    'an expression of the wrong type',
    `${stop}, others: '\${{ inputs.cluster }}' }`,
    ['WRONG_TYPE book.yaml 11:65'],
  ],
  [
    'an expression that may be null',
    "  - call: looker\n    with: { cluster: '${{ inputs.member }}' }",
    ['WRONG_TYPE book.yaml 10:22'],
  ],
  [
    'an unknown output',
    `${stop} }\n  - if: steps.s.pidd == 3\n    set: { a: 1 }`,
    ['UNKNOWN_NAME book.yaml 12:17'],
  ],
  [
    'an output of another type',
    `${stop} }\n  - if: steps.s.where == 3\n    set: { a: 1 }`,
    ['EXPRESSION_TYPE book.yaml 12:9'],
  ],
  [
    'a step of the called runbook',
    `${stop} }\n  - if: steps.stop.pid == 3\n    set: { a: 1 }`,
    ['UNKNOWN_NAME book.yaml 12:15'],
  ],
  [
    'the outputs of a call with an if',
    `${stop} }\n    if: inputs.cluster == "a"\n  - if: steps.s.pid == 3\n    set: { a: 1 }`,
    ['MAY_BE_ABSENT book.yaml 13:15'],
  ],
  [
    'a called runbook with errors',
    '  - call: broken\n    with: { cluster: a }',
    ['CALLED_BROKEN book.yaml 9:11', 'UNKNOWN_ACTION broken.yaml 8:11'],
  ],
  [
    'a called runbook that is not YAML',
    '  - call: no-yaml',
    ['CALLED_BROKEN book.yaml 9:11', 'YAML_SYNTAX no-yaml.yaml 1:8'],
  ],
  [
    'a called runbook that calls itself through another',
    '  - call: ping',
    ['CALLED_BROKEN book.yaml 9:11', 'CALLED_BROKEN ping.yaml 5:11', 'CALL pong.yaml 5:11'],
  ],
  ['a runbook that calls itself', '  - call: book', ['CALL book.yaml 9:11']],
  ['a name that two files have', '  - call: twice', ['CALL book.yaml 9:11']],
  [
    'a called runbook for a lost quorum',
    '  - call: lost-looker\n    with: { cluster: a }',
    ['CALL book.yaml 9:11'],
  ],
  ['a timeout', `${stop} }\n    timeout: 5s`, ['STEP_KEY book.yaml 12:5']],
  [
    'an undo of a call that changes nothing',
    '  - call: looker\n    with: { cluster: a }\n    undo: [{ set: { a: 1 } }]',
    ['NOTHING_TO_UNDO book.yaml 11:5'],
  ],
])('%s', (_what, steps, expected) => {
  const result = compile(book(steps), library)
  expect(
    result.ok
      ? []
      : result.problems.map(({ code, file, from }) => `${code} ${file} ${from.line}:${from.column}`),
  ).toEqual(expected)
})

test('the message shows a circle of calls', () => {
  const result = compile(book('  - call: ping'), library)
  expect(result.ok ? [] : result.problems.map(({ message }) => message)).toContain(
    'A runbook cannot call itself: ping → pong → ping.',
  )
})

test('the steps of a called runbook become part of the program, with the key of the call as prefix', () => {
  const { steps, effect, actions } = program(
    book(
      `  - id: all\n    forEach: '["h1", "h2"]'\n    as: host\n    steps:\n${stop.replace('h1', "'${{ host }}'").replace(/^/gm, '    ')} }`,
    ),
  )
  const [call] = callsOf(steps)
  expect(call).toMatchObject({
    key: 'all/s',
    call: 'stopper',
    title: 'Stop a service',
    quorum: 'kept',
    steps: [
      {
        key: 'all/s/stop',
        at: { line: 12, column: 5, file: 'stopper.yaml' },
        undo: [{ key: 'all/s/stop/undo/uses-1' }],
      },
    ],
    cluster: { kind: 'expression', expression: { at: { file: 'stopper.yaml' } } },
    inputs: { soak: { default: 10_000 } },
  })
  expect(effect).toBe('disrupt')
  expect(Object.keys(actions)).toEqual(['service.start', 'service.stop'])
})

test('a runbook that is called from an undo has no undo steps', () => {
  const { steps } = program(
    book(
      `${stop} }\n    undo:\n      - call: stopper\n        with: { cluster: '\${{ inputs.cluster }}', host: h2 }`,
    ),
  )
  const [call] = callsOf(steps)
  expect(call?.undo).toMatchObject([
    { kind: 'call', key: 's/undo/call-1', steps: [{ key: 's/undo/call-1/stop' }] },
  ])
  expect(JSON.stringify(call?.undo)).not.toContain('service.start"')
})

test('a called runbook that only reads may use any cluster, and its outputs have types', () => {
  const { steps } = program(
    book(
      '  - id: l\n    call: looker\n    with: { cluster: other }\n  - if: steps.l.skew > 3 && steps.l.members.all(m, m.latency < 2.0)\n    set: { a: 1 }',
    ),
  )
  expect(callsOf(steps)[0]?.cluster).toBeUndefined()
})

test('a runbook for a lost quorum may call runbooks of both kinds', () => {
  const { steps, quorum } = program(
    book(
      '  - call: lost-looker\n    with: { cluster: a }\n  - call: looker\n    with: { cluster: a }',
      'quorum: lost',
    ),
  )
  expect([quorum, ...callsOf(steps).map((call) => call.quorum)]).toEqual(['lost', 'lost', 'kept'])
})

test('the number of called steps is limited', () => {
  const names = Array.from({ length: 8 }, (_, index) => `b${index}`)
  const text = (name: string, next: string) => `${again(name, next)}${`  - call: ${next}\n`.repeat(19)}`
  const books = new Map(
    names.map((name, index) => [
      name,
      { file: `${name}.yaml`, text: index < 7 ? text(name, `b${index + 1}`) : again(name, 'looker') },
    ]),
  )
  const result = compile(book('  - call: b0'), books)
  expect(result.ok ? [] : result.problems.map(({ message }) => message)).toContain(
    'Called runbooks can have at most 2000 steps in total.',
  )
})

test('a runbook that others have called gives the same program, and still cannot call itself', () => {
  const calls = (name: string, other: string) => again(name, other).replace(/$/, '    with: { cluster: a }\n')
  const books = () =>
    new Map([
      ['outer', { file: 'outer.yaml', text: again('outer', 'inner') }],
      ['inner', { file: 'inner.yaml', text: calls('inner', 'looker') }],
      ['looker', { file: 'looker.yaml', text: looker }],
    ])
  const shared = books()
  expect(compile(again('first', 'outer'), shared)).toMatchObject({ ok: true })
  const nested = `${again('second', 'inner')}  - id: group\n    steps: [{ call: outer }]\n`
  expect(compile(nested, shared)).toEqual(compile(nested, books()))
  const circle = compile(again('looker', 'outer'), shared)
  expect(circle).toEqual(compile(again('looker', 'outer'), books()))
  expect(circle.ok).toBe(false)
})

const callsOf = (steps: readonly Step[]): readonly CallStep[] =>
  steps.flatMap((step) => [
    ...(step.kind === 'call' ? [step] : []),
    ...('steps' in step ? callsOf(step.steps) : []),
  ])
