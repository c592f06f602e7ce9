import { expect, test } from '@jest/globals'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'
import { compileRunbook } from './compile.ts'

const compile = (steps: string, library = new Map()) =>
  compileRunbook({
    file: 'w.yaml',
    text: `runbook: 1\nname: w\ntitle: W\ninputs: { n: { type: integer } }\nsteps: [${steps}]\n`,
    catalogue: sampleCatalogue,
    library,
  })

// oxfmt-ignore
test.each([
  ['ask: { message: m, type: secret }', 'cannot ask for a secret'],
  ['ask: { message: m, type: host }', 'can choose from in "values"'],
  ['ask: { message: m, type: enum }', 'An enum requires "values"'],
  ['ask: { message: m, type: integer, values: [a] }', 'Only an enum'],
  ['ask: { message: m, values: [] }', 'nothing to choose'],
  ['ask: { message: m, values: [1, 2] }', 'must be a list of strings'],
  ['ask: { message: m, values: [a, ""] }', 'cannot be typed as an answer'],
  ['ask: { message: m, values: "${{ [inputs.n] }}" }', 'must be a list of strings'],
  ['ask: { message: m, values: [a], default: b }', 'The default must be one of a'],
  ['ask: { message: m, type: boolean, default: "${{ inputs.n }}" }', 'The default must be'],
  ['{ id: q, ask: { message: m, type: integer } }, { assert: [{ that: steps.q.answer == "1", else: e }] }', 'string'],
  ['parallel: [{ ask: { message: m } }, { wait: 1s }]', 'cannot prompt a user'],
  ['{ wait: 1s, always: [{ ask: { message: m } }] }', 'cannot prompt a user'],
  ['{ manual: { message: m }, undo: [{ ask: { message: m } }] }', 'cannot ask for a value'],
  ['approve: { message: m, remind: 10ms }', 'at least 1s'],
  ['approve: { message: m, remind: 1h, expires: 1h }', 'shorter than "expires"'],
  ['wait: "02:00"', 'use "until" or "window"'],
  ['wait: 30', 'requires a unit'],
  ['wait: { until: "2027-03-01 02:00" }', 'has no time zone'],
  ['wait: { until: "${{ inputs.n }}" }', '"until" must be a string'],
  ['wait: { window: "02:00-04:00" }', 'requires a "zone"'],
  ['wait: { window: "02:00-04:00", zone: CET }', 'Unknown time zone "CET"'],
  ['wait: { window: at night, zone: UTC }', 'is not a valid time window'],
  ['wait: { between: x }', 'Valid keys are until, window and zone'],
  ['ask: { message: m, type: intger }', 'Did you mean "integer"?'],
  ['wait: { zone: UTC }', 'either "until" or "window"'],
])('%s is refused', (steps, why) => {
  const compiled = compile(steps)
  const said = compiled.ok ? [] : compiled.problems.map(({ message, hint = '' }) => `${message} ${hint}`)
  expect(said).toContainEqual(expect.stringContaining(why))
})

test.each([
  ['approve: { message: m }', undefined],
  ['{ wait: 1s, rescue: [wait: 1s] }', undefined],
  ['{ steps: [approve: { message: m }], rescue: [wait: 1s] }', true],
  ['{ approve: { message: m }, onFailure: continue }', true],
])('a program is marked only if a no could be passed over: %s', (steps, mark) => {
  const compiled = compile(steps)
  expect(compiled.ok ? compiled.value.rejectionsStand : compiled.problems).toBe(mark)
})

test.each([
  ['{ steps: [steps: [approve: { message: m }]], rescue: [wait: 1s] }', /type: boolean/],
  ['{ approve: { message: m }, onFailure: continue }', /type: boolean/],
  ['{ manual: { message: m }, onFailure: continue }', /skippable: true/],
  ['{ phase: P, onFailure: continue }, manual: { message: m }', /skippable: true/],
  ['{ steps: [{ manual: { message: m }, rescue: [wait: 1s] }], rescue: [wait: 1s] }', /skippable: true/],
])('a handler that a rejection does not reach gets one warning: %s', (steps, hint) => {
  expect(compile(steps)).toMatchObject({
    ok: true,
    warnings: [{ code: 'REJECTION', hint: expect.stringMatching(hint) }],
  })
})

test.each([
  '{ approve: { message: m, expires: 1h }, onFailure: continue }',
  '{ wait: 1s, rescue: [approve: { message: m }] }',
  '{ manual: { message: m }, undo: [{ manual: { message: m }, onFailure: continue }] }',
  '{ id: q, ask: { message: m, type: boolean } }, { if: steps.q.answer, wait: 1s }',
  '{ manual: { message: m }, skippable: true }',
])('this gets no warning: %s', (steps) => {
  expect(compile(steps)).toEqual({ ok: true, value: expect.anything() })
})

test.each([
  ['runbook: 1\ntitle: A', 'rescue: [wait: 1s]', 'asks'],
  ['runbook: 1\ntitle: A', 'onFailure: continue', 'asks'],
  ['part: 1', 'onFailure: continue', 'my.asks'],
])('the call of %j with a question gets one warning for "%s"', (head, handler, name) => {
  const called = `${head}\nname: ${name}\nsteps: [approve: { message: m }]\n`
  const library = new Map([[name, { file: 'asks.yaml', text: called }]])
  expect(compile(`{ call: ${name}, ${handler} }`, library)).toMatchObject({
    warnings: [{ code: 'REJECTION' }],
  })
})
