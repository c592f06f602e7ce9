import { describe, expect, test } from '@jest/globals'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { sampleCatalogue } from '../test/support/samples/catalogue.ts'
import type { Program } from '../dsl/program/program.ts'
import { checkTests } from './check-tests.ts'
import { readTests, type TestFile } from './read-tests.ts'
import { runTest } from './run-tests.ts'

const runbook = `
runbook: 1
name: restart
title: Restart two hosts
inputs:
  cluster: { type: cluster, description: The cluster }
  soak: { type: duration, default: 1h, description: How long }
cluster: \${{ inputs.cluster }}
steps:
  - id: before
    uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
  - name: the versions are near enough
    assert:
      - that: steps.before.skew <= 1
        else: 'the skew is \${{ steps.before.skew }}'
    onFailure: fail
  - id: consent
    approve: { message: 'Restart \${{ inputs.cluster }}?' }
  - id: each
    forEach: '["h1", "h2"]'
    as: host
    steps:
      - id: stop
        uses: service.stop
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}' }
        undo:
          - uses: service.start
            with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}' }
      - id: start
        uses: service.start
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}' }
        retry: { attempts: 2, interval: 10m }
  - id: well
    gate: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
    until: gate.skew == 0
    stable: \${{ inputs.soak }}
    every: 1m
    timeout: 3h
  - wait: 2h
  - notify: { message: '\${{ inputs.cluster }} was restarted' }
outputs:
  skew: \${{ steps.before.skew }}
`

const program: Program = (() => {
  const compiled = compileRunbook({ file: 'restart.yaml', text: runbook, catalogue: sampleCatalogue })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  return compiled.value
})()

const head = `
inputs: { cluster: demo }
given: { etcd.inspect: { skew: 0 } }
tests:
  - name: one
`

/** Builds a test file whose only test consists of these lines. */
const fileOf = (lines: string): string => `${head}${lines.trim().replace(/^/gm, '    ')}\n`

function read(text: string): TestFile {
  const file = readTests('restart.test.yaml', text)
  if (!file.ok) throw new Error(JSON.stringify(file.problems))
  return file.value
}

async function missesOf(lines: string): Promise<readonly string[]> {
  const file = read(fileOf(lines))
  expect(checkTests(file, program, sampleCatalogue)).toEqual([])
  const [first] = file.tests
  if (!first) throw new Error('no test')
  const { misses, hint } = await runTest(file, first, program, (_action, given) => given)
  const found = misses.flatMap(({ at, what, lines: why }) => [`${at.line}:${at.column} ${what}`, ...why])
  return hint === undefined ? found : [...found, hint]
}

describe('a test passes', () => {
  test.each([
    ['notices', 'decide: [approve]\nexpect: { notices: [/^d.mo was/] }'],
    ['outputs and steps', 'decide: [approve]\nexpect: { outputs: { skew: 0 }, steps: { stop: done } }'],
    [
      'all calls, by action, by step and with arguments',
      `decide: [approve: consent]
expect:
  calls:
    - before
    - service.stop: { host: h1 }
    - each[h1]/start
    - each[h2]/stop: { cluster: demo, host: h2 }
    - service.start
    - well`,
    ],
    ['changes only', 'decide: [approve]\nexpect: { changes: [stop, start, stop, start] }'],
    ['some calls in order', 'decide: [approve]\nexpect: { includes: ["each[h1]/start", "each[h2]/start"] }'],
    [
      'the message of an approval',
      `decide: [{ approve: consent, by: ada, comment: go }]
expect: { waits: [{ at: consent, message: /^Restart d.mo.$/, offers: [reject, approve] }] }`,
    ],
    [
      'a rejection',
      'decide: [{ reject: consent, comment: not now }]\nexpect: { end: failed, message: not now, changes: [] }',
    ],
    ['a run without a decision', 'expect: { end: waiting, message: Restart demo }'],
    ['a run that is cancelled while it waits', 'decide: [cancel]\nexpect: { end: cancelled }'],
    [
      'a check that fails',
      'given: { before: { skew: 2 } }\nexpect: { end: failed, message: the skew is 2, calls: [before] }',
    ],
    [
      'a retry by the runbook, after ten minutes that take no time',
      'decide: [approve]\ngiven: { start: [{ fails: busy }, {}] }\nexpect: { changes: [stop, start, start, stop, start] }',
    ],
    [
      'a failure in one iteration, with a rollback',
      `decide: [approve, { rollback: 'each[h2]/start' }]
given: { 'each[h2]/start': { unknown: the link broke } }
expect:
  end: rolledBack
  waits: [consent, { at: start, failure: the link broke, withheld: { skip: does not allow } }]
  includes: [stop/undo/uses-1: { host: h2 }, stop/undo/uses-1: { host: h1 }]`,
    ],
    [
      'a refusal is not retried',
      'decide: [approve, abort]\ngiven: { start: { refused: no } }\nexpect: { end: aborted, changes: [stop, start] }',
    ],
    [
      'a gate repeats its call until the condition has held long enough',
      'decide: [approve]\ngiven: { well: [{ skew: 1 }, { fails: no answer }, { skew: 0 }, { skew: 1 }, {}] }\nexpect: {}',
    ],
    [
      'a gate with a timeout',
      'decide: [approve]\ngiven: { well: { skew: 3 } }\nexpect: { end: waiting, message: /did not become true within 10800 s. Last result.*"skew":3/ }',
    ],
    [
      'invalid inputs',
      'inputs: { soak: soon }\nexpect: { end: failed, message: soak must be a duration, calls: [] }',
    ],
  ])('%s', async (_what, lines) => expect(await missesOf(lines)).toEqual([]))
})

describe('approvals and manual tasks', () => {
  const asking = `
runbook: 1
name: asking
title: Ask
steps:
  - id: consent
    approve: { message: Go on?, people: 2, expires: 1h }
  - id: disk
    manual: { message: Put it back. }
`
  const rows: readonly [string, string, readonly string[]][] = [
    [
      'two approvals, then a manual task',
      '[{ approve: consent, by: ada }, { approve: consent, by: bob }, confirm: disk]',
      [],
    ],
    [
      'the same person twice',
      '[approve, approve]',
      [
        'tester has already approved "consent", which needs 2 approvers; specify another one with "by"',
        'expected done, but the run is waiting for a decision',
      ],
    ],
    [
      'the same person on another machine',
      '[{ approve: consent, by: ada }, { approve: consent, by: Ada@laptop }]',
      [
        'Ada@laptop has already approved "consent", which needs 2 approvers; specify another one with "by"',
        'expected done, but the run is waiting for a decision',
      ],
    ],
    [
      'one approval, then a timeout',
      '[{ approve: consent, by: ada }, expire]',
      [
        'expected done, but the run failed',
        /only ada approved it within 1h, but 2 approvals are required/.source,
      ],
    ],
    [
      'a manual task, which does not expire',
      '[{ approve: consent, by: ada }, { approve: consent, by: bob }, expire]',
      ['nothing expires at "disk"'],
    ],
  ]
  test.each(rows)('%s', async (_what, decide, expected) => {
    const compiled = compileRunbook({ file: 'asking.yaml', text: asking, catalogue: sampleCatalogue })
    if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
    const file = read(`tests:\n  - { name: one, decide: ${decide}, expect: {} }\n`)
    expect(checkTests(file, compiled.value, sampleCatalogue)).toEqual([])
    const [first] = file.tests
    const result = first && (await runTest(file, first, compiled.value, (_action, given) => given))
    const said = result?.misses.flatMap(({ lines }) => lines) ?? []
    expect(said.slice(0, expected.length)).toEqual(expected.map((line) => expect.stringContaining(line)))
    expect(said.length === 0).toBe(expected.length === 0)
  })
})

describe('a test fails with the position and the difference', () => {
  test.each<[string, string, readonly string[]]>([
    [
      'calls, as a difference',
      `decide: [approve]
expect:
  changes:
    - stop
    - service.start: { host: h2 }
    - stop
    - start`,
      [
        '9:9 changes',
        '  service.stop { cluster: demo, host: h1 }   at each[h1]/stop',
        '- service.start { host: h2 }',
        '+ service.start { cluster: demo, host: h1 }   at each[h1]/start',
        '  service.stop { cluster: demo, host: h2 }   at each[h2]/stop',
        '  service.start { cluster: demo, host: h2 }   at each[h2]/start',
      ],
    ],
    [
      'the end, with the question that the run waits for',
      'expect: { end: done }',
      [
        '6:20 end',
        'expected done, but the run is waiting for a decision',
        'Restart demo?',
        'it is waiting at consent and offers approve and reject',
        'retry is withheld: nothing has failed; approve or reject it',
        'skip is withheld: nothing has failed; approve or reject it',
        'confirm is withheld: this is not a manual step; approve it instead',
        'rollback is withheld: nothing was done that can be undone, so there is nothing to roll back',
        'abort is withheld: nothing has changed yet; reject it to stop the run',
      ],
    ],
    [
      'a decision that is not offered',
      'decide: [rollback]\nexpect: { end: waiting }',
      [
        '6:13 decide',
        'rollback is not offered at "consent": nothing was done that can be undone, so there is nothing to roll back',
      ],
    ],
    [
      'a decision about another step',
      'decide: [approve: stop]\nexpect: { end: waiting }',
      ['6:13 decide', `the run is waiting at "consent", but the test's decision is for "stop"`],
    ],
    [
      'an unused decision',
      'decide: [approve, retry: well]\nexpect: {}',
      ['6:13 decide', 'the test provides the decision retry at "well", but the run never asked for it'],
    ],
    [
      'a message',
      'decide: [reject]\nexpect: { end: failed, message: /^no/ }',
      [
        '7:37 message',
        'expected /^no/',
        'but the message is: Failed at "approval": rejected by tester. Nothing was changed.',
      ],
    ],
    [
      'a forbidden call',
      'decide: [approve]\nexpect: { never: [stop: { host: h2 }] }',
      ['7:22 never', 'service.stop { cluster: demo, host: h2 }   at each[h2]/stop was called'],
    ],
    [
      'calls in another order',
      'decide: [approve]\nexpect: { includes: [well, before] }',
      [
        '7:25 includes',
        'before was not called after gate etcd.inspect { cluster: demo }   at well',
        'all calls:',
        '  etcd.inspect { cluster: demo }   at before',
      ],
    ],
    [
      'notices',
      'decide: [approve]\nexpect: { notices: [all is well] }',
      ['7:24 notices', '- all is well', '+ demo was restarted   at notify-7'],
    ],
    [
      'outputs',
      'decide: [approve]\nexpect: { outputs: { skew: 1 } }',
      ['7:24 outputs', 'skew: expected 1, but got 0'],
    ],
    [
      'the status of steps',
      'expect: { end: waiting, steps: { stop: done, consent: asking } }',
      ['6:36 steps', 'stop: expected…'],
    ],
    [
      'an unexpected wait',
      'decide: [approve]\nexpect: { waits: [] }',
      ['7:22 waits', '+ consent: Restart demo?'],
    ],
    [
      'the possible decisions',
      'decide: [approve]\nexpect: { waits: [{ at: consent, offers: [retry] }] }',
      [
        '7:22 waits',
        'consent: expected retry to be offered',
        'it is waiting at consent and offers approve and reject',
      ],
    ],
  ])('%s', async (_what, lines, expected) => {
    const said = await missesOf(lines)
    expect(said.slice(0, expected.length)).toEqual(
      expected.map((line) => (line.endsWith('…') ? expect.stringContaining(line.slice(0, -1)) : line)),
    )
  })

  test('names the field that no answer contains', async () => {
    const file = read('inputs: { cluster: demo }\ntests:\n  - { name: one, expect: { end: done } }\n')
    const [first] = file.tests
    const result = first && (await runTest(file, first, program, (_action, given) => given))
    expect(result?.hint).toBe(
      'The runbook reads the field "skew", but no response contains it. Add it under "given".',
    )
  })
})

describe('an invalid test file is an error with its position and a suggestion', () => {
  test.each<[string, string, string]>([
    [
      'an unknown key',
      'expekt: {}\nexpect: {}',
      '6:5 UNKNOWN_KEY A test does not accept the key "expekt". Did you mean "expect"?',
    ],
    ['an unknown end', 'expect: { end: finished }', '6:20 WRONG_VALUE "expect.end" must be one of'],
    [
      'an unknown action',
      'given: { etcd.inspct: {} }\nexpect: {}',
      '6:14 UNKNOWN_ACTION Unknown action "etcd.inspct". Did you mean "etcd.inspect"?',
    ],
    [
      'an unused action',
      'given: { dir.copy: {} }\nexpect: {}',
      '6:14 UNKNOWN_ACTION The runbook does not use dir.copy',
    ],
    [
      'an unknown step',
      'given: { befor: {} }\nexpect: {}',
      '6:14 UNKNOWN_NAME The runbook has no step "befor". Did you mean "before"?',
    ],
    [
      'a step without an action',
      'given: { consent: {} }\nexpect: {}',
      '6:14 UNKNOWN_NAME Step "consent" does not use an action',
    ],
    [
      'an unknown field',
      'given: { before: { skw: 1 } }\nexpect: {}',
      '6:24 UNKNOWN_INPUT Unexpected key "skw". Did you mean "skew"?',
    ],
    [
      'a wrong type in a nested field',
      'given: { before: { members: [{ name: 7 }] } }\nexpect: {}',
      '6:42 WRONG_TYPE This must be a string, not int. ',
    ],
    [
      'an answer that is not a map',
      'given: { before: 7 }\nexpect: {}',
      '6:22 WRONG_TYPE A response must be a map with either the output of etcd.inspect',
    ],
    [
      'a failure without a message',
      'given: { before: { fails: 7 } }\nexpect: {}',
      '6:24 WRONG_VALUE "fails" must be the only key, with the message as its value.',
    ],
    [
      'an unknown input',
      'inputs: { clster: demo }\nexpect: {}',
      '6:15 UNKNOWN_INPUT The runbook has no input "clster". Did you mean "cluster"?',
    ],
    [
      'an unknown decision',
      'decide: [retri]\nexpect: {}',
      '6:14 WRONG_VALUE Unknown decision "retri". Did you mean "retry"?',
    ],
    [
      'a decision about an unknown step',
      'decide: [retry: stp]\nexpect: {}',
      '6:21 UNKNOWN_NAME The runbook has no step "stp". Did you mean "stop"?',
    ],
    [
      'a decision about two steps',
      'decide: [{ retry: stop, skip: stop }]\nexpect: {}',
      '6:14 WRONG_VALUE A decision must be one of',
    ],
    [
      'an unknown argument',
      'expect: { never: [stop: { hst: h1 }] }',
      '6:31 UNKNOWN_INPUT Unexpected key "hst". Did you mean "host"?',
    ],
    [
      'an argument of the wrong type',
      'expect: { never: [stop: { host: 1 }] }',
      '6:37 WRONG_TYPE This must be a string',
    ],
    ['an invalid call', 'expect: { calls: [[stop]] }', '6:23 WRONG_VALUE A call must be an action or step'],
    [
      'an unknown output',
      'expect: { outputs: { scew: 1 } }',
      '6:26 UNKNOWN_NAME The runbook has no output "scew". Did you mean "skew"?',
    ],
    ['an invalid pattern', 'expect: { message: "/(/" }', '6:24 WRONG_VALUE Invalid pattern'],
    [
      'a wait with an unknown key',
      'expect: { waits: [{ at: stop, offer: [retry] }] }',
      '6:35 UNKNOWN_KEY A wait does not accept the key "offer". Did you mean "offers"?',
    ],
  ])('%s', (_what, lines, expected) => {
    const file = readTests('restart.test.yaml', fileOf(lines))
    const problems = file.ok ? checkTests(file.value, program, sampleCatalogue) : file.problems
    const said = problems.map(
      ({ from, code, message, hint }) => `${from.line}:${from.column} ${code} ${message} ${hint ?? ''}`,
    )
    expect(said).toEqual([expect.stringContaining(expected)])
  })

  test('a name that matches steps with different actions', () => {
    const text = runbook.replace(
      'as: host\n    steps:',
      'as: host\n    steps:\n      - uses: etcd.inspect\n        with: { cluster: x }',
    )
    const compiled = compileRunbook({ file: 'r.yaml', text, catalogue: sampleCatalogue })
    const file = read('tests:\n  - { name: one, given: { uses-1: {} }, expect: {} }\n')
    const problems = compiled.ok ? checkTests(file, compiled.value, sampleCatalogue) : compiled.problems
    expect(problems).toMatchObject([
      {
        message: '"uses-1" matches several steps with different actions.',
        hint: 'Use one of each/uses-1 and each/stop/undo/uses-1.',
      },
    ])
  })
})
