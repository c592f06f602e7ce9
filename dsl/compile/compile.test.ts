import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { runbookName } from './compile.ts'
import type { Step } from '../program/program.ts'
import { compile, compileValid, runbook } from '../../test/support/samples/runbook.ts'

/** The contents of compiled programs. */

const upgrade = `runbook: 1
name: etcd-rolling-upgrade
title: Upgrade every member, one at a time, the leader last
description: Trimmed to what is there.
inputs:
  cluster: { type: cluster, description: The cluster to upgrade }
  version: { type: string, pattern: '^3\\.\\d+\\.\\d+$', description: The etcd version to reach }
  soak: { type: duration, default: 10s, description: How long a member must stay healthy }
cluster: \${{ inputs.cluster }}
quorum: kept
steps:
  - id: before
    uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
  - assert:
      - that: steps.before.skew <= 1
        else: "one minor version at a time: \${{ steps.before.skew }} apart"
  - forEach: steps.before.members.filter(m, m.version != inputs.version).sortedBy(m, m.isLeader)
    as: member
    steps:
      - if: member.isLeader
        uses: etcd.leader.move
        with: { cluster: '\${{ inputs.cluster }}', member: '\${{ member.name }}' }
      - id: stop
        name: '\${{ member.name }}: stop'
        uses: service.stop
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ member.host }}' }
        timeout: 90s
        retry: { attempts: 3, interval: 2s }
        onFailure: rollback
        undo:
          - uses: service.start
            if: steps.stop.pid != null
            with: { cluster: '\${{ inputs.cluster }}', host: '\${{ member.host }}' }
      - gate: etcd.inspect
        with: { cluster: '\${{ inputs.cluster }}' }
        until: \${{ gate.byName[member.name].version == inputs.version && gate.latency < 1.5 }}
        stable: \${{ inputs.soak }}
        every: 200ms
        timeout: 5m
        noReturn: '\${{ member.name }} has run the new version'
outputs:
  skew: \${{ steps.before.skew }}
  text: 'from \${{ steps.before.skew }}'
`

test.each([
  [
    'maps with different keys in one list',
    "  - set: { x: [{ a: null }, { b: null }] }\n  - assert: [{ that: 'vars.x[1].b == null', else: no }]",
  ],
  [
    'a variable with the name of a method in JavaScript',
    `  - set: { toString: a }\n  - assert: [{ that: 'vars.toString == "a"', else: no }]`,
  ],
  ['a loop variable with such a name', "  - { forEach: '[1]', as: valueOf, steps: [{ wait: 1s }] }"],
])('%s is allowed', (_what, steps) => {
  expect(compileValid(runbook(steps)).steps).not.toEqual([])
})

test('a typical runbook compiles', () => {
  const { steps, effect, actions, inputs, cluster, outputs } = compileValid(upgrade)
  const keys = (list: readonly Step[]): readonly string[] =>
    list.flatMap((step) => [
      step.key,
      ...('steps' in step ? keys(step.steps) : []),
      ...(step.undo === undefined ? [] : keys(step.undo)),
    ])
  expect(keys(steps)).toEqual([
    'before',
    'assert-2',
    'forEach-3',
    'forEach-3/uses-1',
    'forEach-3/stop',
    'forEach-3/stop/undo/uses-1',
    'forEach-3/gate-3',
  ])
  expect(effect).toBe('disrupt')
  expect(Object.keys(actions)).toEqual(['etcd.inspect', 'etcd.leader.move', 'service.start', 'service.stop'])
  expect(inputs['soak']).toEqual({
    type: 'duration',
    description: 'How long a member must stay healthy',
    required: false,
    default: 10_000,
  })
  expect(cluster).toMatchObject({
    kind: 'expression',
    expression: { source: 'inputs.cluster', roots: ['inputs'] },
  })
  expect(outputs['text']).toMatchObject({ kind: 'text', parts: ['from ', { source: 'steps.before.skew' }] })
})

test('a step contains what the interpreter needs', () => {
  const loop = compileValid(upgrade).steps[2]
  const [, stop, gate] = loop?.kind === 'forEach' ? loop.steps : []
  expect(stop).toMatchObject({
    kind: 'uses',
    id: 'stop',
    timeoutMs: 90_000,
    retry: { attempts: 3, intervalMs: 2000, backoff: 2 },
    onFailure: 'rollback',
    skippable: false,
    at: { line: 24, column: 9 },
  })
  expect(gate).toMatchObject({
    kind: 'gate',
    everyMs: 200,
    gateTimeoutMs: 300_000,
    stableMs: { kind: 'expression', expression: { source: 'inputs.soak' } },
    until: {
      source: 'gate.byName[member.name].version == inputs.version && gate.latency < 1.5',
      at: { line: 37, column: 20 },
      roots: ['gate', 'inputs', 'member'],
      doubles: ['gate.byName.*.latency', 'gate.latency'],
    },
    noReturn: { kind: 'text' },
  })
})

test('a program is plain JSON', () => {
  const compiled = compileValid(upgrade)
  expect(JSON.parse(JSON.stringify(compiled))).toEqual(compiled)
})

/** A valid runbook with a few random edits, so that most of it still compiles. */
const damaged = fc
  .array(
    fc.record({
      at: fc.nat(upgrade.length),
      cut: fc.nat(12),
      put: fc.constantFrom(
        '',
        ' ',
        '\n',
        '}',
        '${{',
        '"',
        ': ',
        '- ',
        '[',
        'steps',
        'x',
        '.',
        '(',
        '1',
        'null',
        '*',
        '|',
      ),
    }),
    { minLength: 1, maxLength: 4 },
  )
  .map((edits) =>
    edits.reduce((text, { at, cut, put }) => text.slice(0, at) + put + text.slice(at + cut), upgrade),
  )

test('compiling a damaged runbook never throws, and all problems have positions in the file', () => {
  fc.assert(
    fc.property(damaged, (text) => {
      const result = compile(text)
      const problems = result.ok ? [] : result.problems
      const lines = text.split('\n')
      const outside = problems.filter(({ from }) => from.column > (lines[from.line - 1]?.length ?? -1) + 1)
      expect({ outside, silent: !result.ok && problems.length === 0 }).toEqual({ outside: [], silent: false })
    }),
    { numRuns: 300 },
  )
})

test('any step may have rescue and always', () => {
  const { steps, effect } = compileValid(
    runbook(`  - id: g
    steps:
      - uses: service.stop
        with: { cluster: a, host: b }
    undo: [{ wait: 1s }]
    rescue:
      - uses: service.start
        with: { cluster: a, host: '\${{ failure.step }}' }
        undo: [{ uses: service.stop, with: { cluster: a, host: b } }]
      - { steps: [{ wait: 1s }], rescue: [{ notify: { message: '\${{ failure.message }}' } }] }
    always:
      - { uses: service.start, with: { cluster: a, host: '\${{ outcome }}' }, retry: { attempts: 2 } }
      - { uses: service.start, with: { cluster: a, host: b }, if: outcome == 'done' }
`),
  )
  expect(effect).toBe('disrupt')
  expect(steps[0]).toMatchObject({
    rescue: [
      { key: 'g/rescue/uses-1', undo: [{ key: 'g/rescue/uses-1/undo/uses-1' }] },
      { key: 'g/rescue/steps-2', rescue: [{ key: 'g/rescue/steps-2/rescue/notify-1' }] },
    ],
    always: [{ key: 'g/always/uses-1' }, { key: 'g/always/uses-2' }],
  })
})

test('a notice has a message and optional channels', () => {
  const { steps } = compileValid(
    runbook(
      "  - notify: { message: 'look at ${{ inputs.cluster }}', to: [ops, '${{ inputs.cluster }}'] }\n  - notify: { message: done }",
    ),
  )
  expect(steps).toMatchObject([
    { kind: 'notify', message: { kind: 'text' }, to: { kind: 'list' } },
    { kind: 'notify', message: { kind: 'literal', value: 'done' } },
  ])
})

test('a wait contains milliseconds or an expression', () => {
  const { steps } = compileValid(
    runbook(
      "  - wait: 1m30s\n  - name: let it settle\n    wait: ${{ inputs.soak }}\n  - { wait: '${{ inputs.soak * 2 }}', if: 'inputs.soak > 0' }",
    ),
  )
  expect(steps).toMatchObject([
    { kind: 'wait', key: 'wait-1', waitMs: { kind: 'literal', value: 90_000 } },
    { kind: 'wait', waitMs: { kind: 'expression', expression: { source: 'inputs.soak' } } },
    { kind: 'wait', waitMs: { kind: 'expression', expression: { source: 'inputs.soak * 2' } } },
  ])
})

test('approvals and manual steps', () => {
  const { steps } = compileValid(
    runbook(`  - approve: { message: go, by: lead, people: 2, notRequester: true, expires: 4h }
  - approve: { message: go, by: [lead, operator], expires: '\${{ inputs.soak }}' }
  - approve: { message: go, people: 1, notRequester: false }
  - id: swap
    manual: { message: 'swap \${{ inputs.cluster }}', confirm: '\${{ inputs.cluster }}', by: lead, expires: 1h }
    undo: [{ manual: { message: put it back } }]
  - set: { who: '\${{ steps.swap.by }}' }`),
  )
  const [first, second, third, swap] = steps
  const message = { kind: 'literal', value: 'go' }
  const four = { kind: 'literal', value: 14_400_000 }
  expect(first).toMatchObject({ message, by: ['lead'], people: 2, notRequester: true, expiresMs: four })
  expect(second).toMatchObject({
    by: ['lead', 'operator'],
    expiresMs: { expression: { source: 'inputs.soak' } },
  })
  expect(Object.keys(third ?? {})).toEqual(['key', 'at', 'onFailure', 'skippable', 'kind', 'message'])
  expect(swap).toMatchObject({
    kind: 'manual',
    confirm: { expression: { source: 'inputs.cluster' } },
    by: ['lead'],
    expiresMs: { value: 3_600_000 },
    undo: [{ kind: 'manual', key: 'swap/undo/manual-1' }],
  })
})

test.each([
  ['on a line of its own', 'runbook: 1\nname: etcd-a\ntitle: x', 'etcd-a'],
  ['of one word', 'name: restart', 'restart'],
  ['with a comment', 'name: etcd-a # for now', 'etcd-a'],
  ['quoted', `name: 'etcd-a'`, 'etcd-a'],
  ['among others that are deeper', 'steps:\n  - name: not-this\nname: etcd-a', 'etcd-a'],
  ['in a flow mapping', '{ name: etcd-a }', 'etcd-a'],
  ['in a text that breaks later on', 'name: etcd-a\nsteps: [', 'etcd-a'],
  ['that is said twice', 'name: etcd-a\nname: etcd-b', 'etcd-a'],
  ['that is no text', 'name: 12', undefined],
  ['that is not there', 'title: x', undefined],
])('a name %s is read', (_how, text, name) => {
  expect(runbookName('book.yaml', text)).toBe(name)
})
