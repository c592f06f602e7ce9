import { expect, test } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { compileRunbook } from './compile.ts'
import { printProblems } from '../yaml/print.ts'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'
import { compile, runbook } from '../../test/support/samples/runbook.ts'

/** The problems that the compiler reports, and their positions. */

const findings = (text: string): readonly string[] => {
  const result = compile(text)
  return result.ok ? [] : result.problems.map(({ code, from }) => `${code} ${from.line}:${from.column}`)
}

const inspect = `  - id: before
    uses: etcd.inspect
    with: { cluster: demo }
`

test.each([
  ['a step that is not a map', '  - just text', ['WRONG_TYPE 9:5']],
  ['a step without a kind', '  - id: x', ['STEP_KIND 9:5']],
  ['a kind misspelt', '  - use: etcd.inspect\n    with: { cluster: a }', ['STEP_KIND 9:5']],
  ['two kinds in one step', '  - uses: etcd.inspect\n    set: { a: 1 }', ['STEP_KIND 10:5']],
  ['an approval without a message', '  - approve: {}', ['MISSING 9:14']],
  [
    'an unknown kind of consequence',
    '  - approve: { consequences: [{ kind: bad, text: t }] }',
    ['WRONG_VALUE 9:39'],
  ],
  ['a consequence that is only text', '  - approve: { consequences: [it hurts] }', ['WRONG_TYPE 9:31']],
  [
    'a brief beside consequences',
    '  - approve: { brief: b, consequences: [{ kind: note, text: t }] }',
    ['WRONG_VALUE 9:23'],
  ],
  ['whenRequired without covers', '  - approve: { message: go, whenRequired: outage }', ['MISSING 9:43']],
  ['an approval with an unknown key', '  - approve: { message: go, confirm: x }', ['UNKNOWN_KEY 9:29']],
  ['an approval by no role', '  - approve: { message: go, by: [] }', ['WRONG_VALUE 9:33']],
  ['an invalid role', '  - approve: { message: go, by: "the lead" }', ['WRONG_VALUE 9:33']],
  ['an approval of no people', '  - approve: { message: go, people: 0 }', ['WRONG_VALUE 9:37']],
  ['an expiry that is not a duration', '  - approve: { message: go, expires: soon }', ['WRONG_TYPE 9:38']],
  ['an expiry that is too short', '  - approve: { message: go, expires: 1ms }', ['WRONG_VALUE 9:38']],
  [
    'an expiry of the wrong type',
    "  - approve: { message: go, expires: '${{ inputs.cluster }}' }",
    ['WRONG_TYPE 9:38'],
  ],
  ['a manual step without a message', '  - manual: { by: lead }', ['MISSING 9:15']],
  ['a manual step for two people', '  - manual: { message: go, people: 2 }', ['UNKNOWN_KEY 9:28']],
  [
    'an unknown output of a manual step',
    "  - id: swap\n    manual: { message: go }\n  - set: { a: '${{ steps.swap.who }}' }",
    ['UNKNOWN_NAME 11:31'],
  ],
  [
    'an unknown output of an approval',
    "  - id: ok\n    approve: { message: go }\n  - set: { a: '${{ steps.ok.who }}' }",
    ['UNKNOWN_NAME 11:29'],
  ],
  [
    'an approval in an undo',
    '  - uses: service.stop\n    with: { cluster: a, host: b }\n    undo: [{ approve: { message: go } }]',
    ['STEP_KEY 11:14'],
  ],
  ['a notice without a message', '  - notify: { to: [a] }', ['MISSING 9:15']],
  ['a notice that is a string', '  - notify: hello', ['WRONG_TYPE 9:13']],
  ['a notice to a name that is not in a list', '  - notify: { message: a, to: oncall }', ['WRONG_TYPE 9:31']],
  ['a notice to a number', '  - notify: { message: a, to: [1] }', ['WRONG_TYPE 9:32']],
  [
    'a notice to an input that is not a list',
    '  - notify: { message: a, to: "${{ inputs.soak }}" }',
    ['WRONG_TYPE 9:31'],
  ],
  ['a notice about an unknown step', '  - notify: { message: "${{ steps.x.y }}" }', ['UNKNOWN_NAME 9:35']],
  ['a notice with onFailure', '  - notify: { message: a }\n    onFailure: rollback', ['STEP_KEY 10:5']],
  ['an empty rescue', `${inspect}    rescue: []`, ['WRONG_VALUE 12:13']],
  ['a rescue that is not a list', `${inspect}    rescue: { wait: 1s }`, ['WRONG_TYPE 12:13']],
  ['the id "rescue"', '  - id: rescue\n    wait: 1s', ['WRONG_VALUE 9:9']],
  [
    'a rescue of a failure that is ignored',
    `${inspect}    onFailure: continue\n    rescue: [{ wait: 1s }]`,
    ['STEP_KEY 13:5'],
  ],
  ['an unknown key in a rescue', `${inspect}    rescue: [{ wait: 1s, wat: 2 }]`, ['UNKNOWN_KEY 12:26']],
  [
    'an unknown field of the failure',
    `${inspect}    rescue: [{ notify: { message: '\${{ failure.msg }}' } }]`,
    ['UNKNOWN_NAME 12:48'],
  ],
  [
    'the variable failure outside a rescue',
    `${inspect}    always: [{ notify: { message: '\${{ failure.message }}' } }]`,
    ['UNKNOWN_NAME 12:40'],
  ],
  [
    'the outputs of a step in its own rescue',
    `${inspect}    rescue: [{ notify: { message: '\${{ steps.before.skew }}' } }]`,
    ['MAY_BE_ABSENT 12:46'],
  ],
  [
    'the outputs of a step that may have been rescued',
    `${inspect}    rescue: [{ wait: 1s }]\n  - notify: { message: '\${{ steps.before.skew }}' }`,
    ['MAY_BE_ABSENT 13:35'],
  ],
  [
    'the outputs of a rescue after it',
    `  - wait: 1s\n    rescue: [{ id: look, uses: etcd.inspect, with: { cluster: a } }]\n  - notify: { message: '\${{ steps.look.skew }}' }`,
    ['UNKNOWN_NAME 11:35'],
  ],
  [
    'a loop variable called failure in a rescue',
    `${inspect}    rescue: [{ forEach: '[1]', as: failure, steps: [{ wait: 1s }] }]`,
    ['NAME_TAKEN 12:36'],
  ],
  [
    'a rescue in an undo',
    '  - uses: service.stop\n    with: { cluster: a, host: b }\n    undo: [{ wait: 1s, rescue: [{ wait: 1s }] }]',
    ['STEP_KEY 11:24'],
  ],
  [
    'an always in an always',
    `${inspect}    always: [{ wait: 1s, always: [{ wait: 1s }] }]`,
    ['STEP_KEY 12:26'],
  ],
  [
    'a manual step in an always',
    `${inspect}    always: [{ steps: [{ manual: { message: a } }] }]`,
    ['STEP_KEY 12:26'],
  ],
  ['an approval in an always', `${inspect}    always: [{ approve: { message: a } }]`, ['STEP_KEY 12:16']],
  [
    'keys for decisions by people in an always',
    `${inspect}    always: [{ wait: 1s, onFailure: pause, skippable: true, noReturn: a }]`,
    ['STEP_KEY 12:26', 'STEP_KEY 12:44', 'STEP_KEY 12:61'],
  ],
  [
    'an undo in an always',
    `${inspect}    always: [{ uses: service.start, with: { cluster: a, host: b }, undo: [{ wait: 1s }] }]`,
    ['STEP_KEY 12:68'],
  ],
  [
    'a disruption in an always, in a group',
    `${inspect}    always: [{ steps: [{ uses: service.stop, with: { cluster: a, host: b } }] }]`,
    ['EFFECT_HERE 12:32'],
  ],
  [
    'a destruction in an always',
    `${inspect}    always: [{ uses: dir.remove, with: { host: b, path: c } }]`,
    ['EFFECT_HERE 12:22'],
  ],
  [
    'an id twice, once in a rescue',
    `${inspect}    rescue: [{ id: before, wait: 1s }]`,
    ['DUPLICATE_ID 12:20'],
  ],
  ['a wait that is not a duration', '  - wait: a while', ['WRONG_TYPE 9:11']],
  ['a wait for a number', '  - wait: 30', ['WRONG_TYPE 9:11']],
  ['a wait of no length', '  - wait: 0s', ['WRONG_VALUE 9:11']],
  ['a wait of more than a month', '  - wait: 32d', ['WRONG_VALUE 9:11']],
  ['a wait for an expression that returns a string', '  - wait: ${{ inputs.cluster }}', ['WRONG_TYPE 9:11']],
  ['a wait for an unknown input', '  - wait: ${{ inputs.soka }}', ['UNKNOWN_NAME 9:22']],
  ['a wait with a timeout', '  - wait: 30s\n    timeout: 5s', ['STEP_KEY 10:5']],
  ['a key of another kind', '  - set: { a: 1 }\n    retry: { attempts: 2 }', ['STEP_KEY 10:5']],
  ['an unknown key', `${inspect}    timeot: 5s`, ['UNKNOWN_KEY 12:5']],
  ['an unknown key of retry', `${inspect}    retry: { attempts: 2, intervall: 5s }`, ['UNKNOWN_KEY 12:27']],
  ['a retry without attempts', `${inspect}    retry: { interval: 5s }`, ['MISSING 12:14']],
  ['an invalid duration', `${inspect}    timeout: 5 minutes`, ['WRONG_VALUE 12:14']],
  ['a timeout that is too short', `${inspect}    timeout: 0s`, ['WRONG_VALUE 12:14']],
  ['a number for a duration', `${inspect}    timeout: 5`, ['WRONG_TYPE 12:14']],
  ['an unknown value of onFailure', `${inspect}    onFailure: stop`, ['WRONG_VALUE 12:16']],
  ['an id with a dash', '  - id: a-b\n    uses: etcd.inspect\n    with: { cluster: a }', ['WRONG_VALUE 9:9']],
  ['the id "undo"', '  - id: undo\n    uses: etcd.inspect\n    with: { cluster: a }', ['WRONG_VALUE 9:9']],
  ['an id twice', inspect + inspect, ['DUPLICATE_ID 12:9']],
  [
    'an id twice, once in an undo',
    `${inspect}  - uses: service.stop\n    with: { cluster: a, host: b }\n    undo:\n      - id: before\n        uses: service.start\n        with: { cluster: a, host: b }`,
    ['DUPLICATE_ID 15:13'],
  ],
  ['an unknown action', '  - uses: etcd.inspct\n    with: { cluster: a }', ['UNKNOWN_ACTION 9:11']],
  ['an input that is missing, without "with"', '  - uses: service.stop', ['MISSING 9:5']],
  ['an input that is missing', '  - uses: service.stop\n    with: {}', ['MISSING 10:5']],
  ['an unknown input', '  - uses: etcd.inspect\n    with: { cluster: a, lvl: 1 }', ['UNKNOWN_INPUT 10:25']],
  ['a literal of the wrong type', '  - uses: etcd.inspect\n    with: { cluster: 3 }', ['WRONG_TYPE 10:22']],
  [
    'a literal that is not allowed',
    '  - uses: etcd.inspect\n    with: { cluster: a, level: ful }',
    ['WRONG_VALUE 10:32'],
  ],
  [
    'a literal out of bounds',
    '  - uses: dir.copy\n    with: { from: a, to: b, limit: 0 }',
    ['WRONG_VALUE 10:36'],
  ],
  ['a list instead of a string', '  - uses: etcd.inspect\n    with: { cluster: [a] }', ['WRONG_TYPE 10:22']],
  [
    'an expression of the wrong type',
    "  - uses: etcd.inspect\n    with: { cluster: '${{ inputs.soak }}' }",
    ['WRONG_TYPE 10:22'],
  ],
  [
    'an expression that may be null',
    `${inspect}  - uses: etcd.inspect\n    with: { cluster: '\${{ steps.before.alarm }}' }`,
    ['WRONG_TYPE 13:22'],
  ],
  [
    'text around an expression where a number is expected',
    "  - uses: dir.copy\n    with: { from: a, to: b, limit: '1${{ inputs.soak }}' }",
    ['WRONG_TYPE 10:36'],
  ],
  [
    'an expression in a key',
    "  - uses: etcd.inspect\n    with: { '${{ inputs.cluster }}': a, cluster: a }",
    ['TEMPLATE 10:13', 'UNKNOWN_INPUT 10:13'],
  ],
  [
    'an open ${{',
    "  - uses: etcd.inspect\n    with: { cluster: 'x ${{ inputs.cluster' }",
    ['TEMPLATE 10:25'],
  ],
  ['an empty ${{ }}', "  - uses: etcd.inspect\n    with: { cluster: '${{ }}' }", ['TEMPLATE 10:23']],
  [
    'a gate on an action that changes',
    '  - gate: service.stop\n    with: { cluster: a, host: b }\n    until: true',
    ['GATE_EFFECT 9:11'],
  ],
  ['a gate without until', '  - gate: etcd.inspect\n    with: { cluster: a }', ['MISSING 9:5']],
  [
    'a gate that must be stable for longer than its timeout',
    '  - gate: etcd.inspect\n    with: { cluster: a }\n    until: gate.skew == 0\n    stable: 2m\n    timeout: 1m',
    ['WRONG_VALUE 12:13'],
  ],
  [
    'stable that is not a duration',
    '  - gate: etcd.inspect\n    with: { cluster: a }\n    until: gate.skew == 0\n    stable: ${{ inputs.cluster }}',
    ['WRONG_TYPE 12:13'],
  ],
  [
    'an unknown field of the gate',
    '  - gate: etcd.inspect\n    with: { cluster: a }\n    until: gate.members.all(m, m.lagg < 1)',
    ['UNKNOWN_NAME 11:34'],
  ],
  ['the gate outside of until', `${inspect}    name: '\${{ gate.skew }}'`, ['UNKNOWN_NAME 12:16']],
  ['an unknown step', '  - if: steps.befor.skew > 1\n    set: { a: 1 }', ['UNKNOWN_NAME 9:15']],
  [
    'an unknown field',
    `${inspect}  - if: steps.before.membrs.size() > 1\n    set: { a: 1 }`,
    ['UNKNOWN_NAME 12:22'],
  ],
  [
    'an unknown field in has()',
    `${inspect}  - if: has(steps.before.membrs)\n    set: { a: 1 }`,
    ['UNKNOWN_NAME 12:26'],
  ],
  [
    'an unknown field in a folded block',
    `${inspect}  - if: >-\n      steps.before.skew == 1 &&\n      steps.before.latenzy < 2.0\n    set: { a: 1 }`,
    ['UNKNOWN_NAME 14:20'],
  ],
  [
    'an unknown field after an escape',
    `${inspect}  - set: { a: "\\"\${{ steps.before.skw }}\\"" }`,
    ['UNKNOWN_NAME 12:35'],
  ],
  ['an unknown variable', '  - if: input.soak > 1\n    set: { a: 1 }', ['UNKNOWN_NAME 9:9']],
  ['an unknown function', '  - if: inputs.cluster.startWith("a")\n    set: { a: 1 }', ['UNKNOWN_NAME 9:9']],
  [
    'a function on the wrong type',
    '  - if: inputs.soak.startsWith("a")\n    set: { a: 1 }',
    ['EXPRESSION_TYPE 9:9'],
  ],
  [
    'a step that comes later',
    `  - if: steps.before.skew > 1\n    set: { a: 1 }\n${inspect}`,
    ['UNKNOWN_NAME 9:15'],
  ],
  [
    'an output of a set step',
    '  - id: a\n    set: { x: 1 }\n  - set: { y: "${{ steps.a.x }}" }',
    ['UNKNOWN_NAME 11:26'],
  ],
  ['a condition that is not a bool', '  - if: inputs.soak\n    set: { a: 1 }', ['EXPRESSION_TYPE 9:9']],
  ['a condition that is a string', '  - if: \'"true"\'\n    set: { a: 1 }', ['EXPRESSION_TYPE 9:10']],
  ['a condition with text around', '  - if: x ${{ true }}\n    set: { a: 1 }', ['TEMPLATE 9:9']],
  ['types that do not match', '  - if: inputs.soak > "a"\n    set: { a: 1 }', ['EXPRESSION_TYPE 9:9']],
  [
    'int and double',
    `${inspect}  - if: steps.before.latency * 2 > 1.0\n    set: { a: 1 }`,
    ['EXPRESSION_TYPE 12:9'],
  ],
  ['an incomplete expression', '  - if: inputs.soak >\n    set: { a: 1 }', ['EXPRESSION_SYNTAX 9:21']],
  [
    'a timestamp as a value',
    '  - set: { a: \'${{ timestamp("2026-01-01T00:00:00Z") }}\' }',
    ['EXPRESSION_TYPE 9:20'],
  ],
  [
    'a pattern that is not a literal',
    '  - if: inputs.cluster.matches(inputs.cluster)\n    set: { a: 1 }',
    ['PATTERN 9:32'],
  ],
  [
    'a pattern that looks ahead',
    '  - if: inputs.cluster.matches("a(?=b)")\n    set: { a: 1 }',
    ['PATTERN 9:32'],
  ],
  [
    'four loops inside each other',
    `${inspect}  - if: >-\n      steps.before.members.all(a, steps.before.members.all(b, steps.before.members.all(c,\n      steps.before.members.all(d, true))))\n    set: { a: 1 }`,
    ['EXPRESSION_LIMIT 13:7'],
  ],
  [
    'an expression too large',
    `  - if: ${Array.from({ length: 300 }, () => 'true').join(' && ')}\n    set: { a: 1 }`,
    ['EXPRESSION_LIMIT 9:9'],
  ],
  [
    'forEach over a string',
    '  - forEach: inputs.cluster\n    steps: [{ set: { a: 1 } }]',
    ['EXPRESSION_TYPE 9:14'],
  ],
  [
    'a loop variable that hides something',
    '  - forEach: "[1]"\n    as: steps\n    steps: [{ set: { a: 1 } }]',
    ['NAME_TAKEN 10:9'],
  ],
  [
    'a loop variable with a name of CEL',
    '  - forEach: "[1]"\n    as: list\n    steps: [{ set: { a: 1 } }]',
    ['NAME_TAKEN 10:9'],
  ],
  [
    'a loop variable after the loop',
    '  - forEach: "[1]"\n    as: one\n    steps: [{ set: { a: 1 } }]\n  - set: { b: "${{ one }}" }',
    ['UNKNOWN_NAME 12:20'],
  ],
  [
    'an unknown field of a loop variable',
    `${inspect}  - forEach: steps.before.members\n    as: m\n    steps: [{ if: m.isLeadr, set: { a: 1 } }]`,
    ['UNKNOWN_NAME 14:21'],
  ],
  ['a variable that changes its type', '  - set: { a: 1 }\n  - set: { a: x }', ['EXPRESSION_TYPE 10:15']],
  ['an undo of a step that reads', `${inspect}    undo:\n      - set: { a: 1 }`, ['NOTHING_TO_UNDO 12:5']],
  [
    'an undo in an undo',
    '  - uses: service.stop\n    with: { cluster: a, host: b }\n    undo:\n      - uses: service.start\n        with: { cluster: a, host: b }\n        undo: [{ set: { a: 1 } }]',
    ['STEP_KEY 14:9'],
  ],
  [
    'a point of no return with an undo',
    '  - uses: service.stop\n    with: { cluster: a, host: b }\n    noReturn: gone\n    undo: [{ set: { a: 1 } }]',
    ['NO_RETURN 11:5'],
  ],
  ['an assert without else', '  - assert: [{ that: true }]', ['MISSING 9:16']],
  ['an empty group', '  - steps: []', ['WRONG_VALUE 9:12']],
])('%s', (_what, steps, expected) => {
  expect(findings(runbook(steps))).toEqual(expected)
})

const messageOf = (condition: string): string => {
  const result = compile(runbook(`${inspect}  - if: ${condition}\n    set: { a: 1 }`))
  return result.ok
    ? ''
    : result.problems.map(({ message, hint }) => `${message} ${hint ?? ''}`.trim()).join('\n')
}

test.each([
  [
    'steps.before.alarm + 1 == "x"',
    '"+" does not accept string or null on the left and int on the right. Convert the other side with string(…).',
  ],
  [
    'null == steps.before.alarm',
    '"==" does not accept null on the left and string or null on the right. Put null on the right: x == null.',
  ],
  [
    'steps.before.members == 3',
    '"==" does not accept list<etcd.inspect.members> on the left and int on the right.',
  ],
  [
    'steps.before.latency * 2 > 1.0',
    '"*" does not accept double on the left and int on the right. Convert the int with double(…), or write 2.0 instead of 2.',
  ],
  [
    'inputs.soak.matches("x")',
    '"matches" does not accept these types: int.matches(string). Use string.matches(string).',
  ],
  ['inputs.cluster.mtches("x")', 'Unknown function "mtches". Did you mean "matches"?'],
  ['steps.before.leader.nam == "x"', '"steps.before.leader" has no field "nam". Did you mean "name"?'],
  ['inputs.cluster', 'This must be a condition (bool), not string. Compare it: x != "".'],
  ['steps.soon.x == 1', 'Unknown step "soon". Available: before.'],
  ['"a', 'Invalid expression: unterminated string.'],
  ['(1 == 1', 'Invalid expression: expected ")", got the end.'],
])('the message for %s', (condition, message) => {
  expect(messageOf(`'${condition}'`)).toBe(message)
})

const guarded = (more: string, use: string) => `  - id: copy
    uses: dir.copy
    with: { from: a, to: b }
    ${more}
  - set: { a: "\${{ ${use} }}" }`

test.each([
  ['a step under an if', guarded('if: true', 'steps.copy.bytes'), ['MAY_BE_ABSENT 13:26']],
  ['a step that may be skipped', guarded('skippable: true', 'steps.copy.bytes'), ['MAY_BE_ABSENT 13:26']],
  ['a step that may fail', guarded('onFailure: continue', 'steps.copy.bytes'), ['MAY_BE_ABSENT 13:26']],
  ['a step that fails the run', guarded('onFailure: fail', 'steps.copy.bytes'), []],
  [
    'a step in a group under an if',
    '  - if: true\n    steps:\n      - id: copy\n        uses: dir.copy\n        with: { from: a, to: b }\n      - set: { a: "${{ steps.copy.bytes }}" }\n  - set: { b: "${{ steps.copy.bytes }}" }',
    ['MAY_BE_ABSENT 15:26'],
  ],
  [
    'a step in a forEach',
    '  - forEach: "[1]"\n    steps:\n      - id: copy\n        uses: dir.copy\n        with: { from: a, to: b }\n      - set: { a: "${{ steps.copy.bytes }}" }\n  - set: { b: "${{ steps.copy.bytes }}" }',
    ['MAY_BE_ABSENT 15:26'],
  ],
  [
    'a step in a plain group',
    '  - steps:\n      - id: copy\n        uses: dir.copy\n        with: { from: a, to: b }\n  - set: { b: "${{ steps.copy.bytes }}" }',
    [],
  ],
  [
    'a variable set under an if only',
    '  - if: true\n    set: { x: 1 }\n  - set: { y: "${{ vars.x }}" }',
    ['MAY_BE_ABSENT 11:25'],
  ],
  [
    'a variable set before and changed under an if',
    '  - set: { x: 0 }\n  - if: true\n    set: { x: 1 }\n  - set: { y: "${{ vars.x + 1 }}" }',
    [],
  ],
])('the values that can be read after %s', (_what, steps, expected) => {
  expect(findings(runbook(steps))).toEqual(expected)
})

test.each([
  [
    'an unknown key at the top',
    'runbok: 1\n',
    ['MISSING 1:1', 'MISSING 1:1', 'MISSING 1:1', 'MISSING 1:1', 'UNKNOWN_KEY 1:1'],
  ],
  ['a list instead of a runbook', '- a', ['WRONG_TYPE 1:1']],
  ['another version', runbook(inspect).replace('runbook: 1', 'runbook: 2'), ['WRONG_VALUE 1:10']],
  ['an invalid name', runbook(inspect).replace('some-book', 'Some_Book'), ['WRONG_VALUE 2:7']],
  ['no steps', runbook(' []'), ['WRONG_VALUE 9:2']],
  ['steps that are a map', runbook(' a: 1'), ['WRONG_TYPE 9:2']],
  [
    'a cluster that is not a string',
    runbook(inspect).replace('inputs.cluster }}', 'inputs.soak }}'),
    ['EXPRESSION_TYPE 7:10'],
  ],
  ['an input without a type', runbook(inspect).replace('{ type: cluster }', '{}'), ['MISSING 5:12']],
  [
    'an input of an unknown type',
    runbook(inspect).replace('type: cluster', 'type: clustr'),
    ['WRONG_VALUE 5:20'],
  ],
  ['an invalid default', runbook(inspect).replace('10s', 'ten'), ['WRONG_VALUE 6:36']],
  [
    'a bound of a type that has none',
    runbook(inspect).replace('type: cluster', 'type: cluster, min: 3'),
    ['WRONG_VALUE 5:29'],
  ],
  ['a bound in the wrong unit', runbook(inspect).replace('default: 10s', 'max: much'), ['WRONG_VALUE 6:32']],
  ['an enum without values', runbook(inspect).replace('duration, default: 10s', 'enum'), ['MISSING 6:11']],
  [
    'an input with a pattern that looks ahead',
    runbook(inspect).replace('duration, default: 10s', "string, pattern: 'a(?=b)'"),
    ['PATTERN 6:34'],
  ],
  ['an input with a dash', runbook(inspect).replace('soak:', 'so-ak:'), ['WRONG_VALUE 6:3']],
  [
    'an output that does not exist',
    `${runbook(inspect)}outputs:\n  x: \${{ steps.before.skw }}`,
    ['UNKNOWN_NAME 13:23'],
  ],
])('%s', (_what, text, expected) => {
  expect(findings(text)).toEqual(expected)
})

test('all problems of a file are reported at once and in order', () => {
  const text = readFileSync('dsl/compile/golden/wrong.yaml', 'utf8')
  const golden = readFileSync('dsl/compile/golden/wrong.txt', 'utf8')
  const result = compileRunbook({ file: 'wrong.yaml', text, catalogue: sampleCatalogue })
  expect(result.ok ? '' : `${printProblems(result.problems, new Map([['wrong.yaml', text]]))}\n`).toBe(golden)
})

test('outputs of different actions with the same fields have the same type', () => {
  const either = 'inputs.cluster == "a" ? steps.before.members[0] : steps.before.byName["a"]'
  const read = `  - set:\n      one: '\${{ ${either} }}'\n  - if: vars.one.lag > 3 && vars.one in steps.before.members\n    set: { a: 1 }`
  expect(findings(runbook(inspect + read))).toEqual([])
})

test('a runbook that only reads needs no cluster', () => {
  expect(findings(runbook(inspect).replace(/^cluster.*$/m, ''))).toEqual([])
})
