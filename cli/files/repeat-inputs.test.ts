import { expect, test } from '@jest/globals'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import { checkInputs } from '../../dsl/program/inputs.ts'
import type { Program } from '../../dsl/program/program.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { PastRun } from '../past-run.ts'
import { repeatInputs } from './repeat-inputs.ts'

const wipe = `part: 1
name: my.wipe
description: Wipes.
inputs: { sure: { type: boolean } }
steps: [{ approve: { message: Wipe?, inAdvance: inputs.sure } }]`

const text = `runbook: 1
name: tidy
title: Tidy
inputs:
  cluster: { type: cluster }
  soak: { type: duration, default: 10s }
  tags: { type: list, default: [] }
  note: { type: string, required: false }
  reboot: { type: boolean, default: false }
  quiet: { type: boolean, default: false }
  force: { type: boolean, default: false }
  gone: { type: list, default: [], repeatable: false }
steps:
  - { if: '!inputs.force', approve: { message: Go on? } }
  - { call: my.wipe, with: { sure: '\${{ inputs.quiet }}' } }`

function compiled(source: string): Program {
  const library = new Map([['my.wipe', { file: 'wipe.yaml', text: wipe }]])
  const result = compileRunbook({ file: 'tidy.yaml', text: source, catalogue: new Map(), library })
  if (!result.ok) throw new Error(JSON.stringify(result.problems))
  return result.value
}

const program = compiled(text)

function runWith(given: Values): PastRun {
  const checked = checkInputs(program.inputs, { cluster: 'demo', ...given })
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems))
  return { id: 'tidy-1', runbook: 'tidy', program, inputs: checked.value, overrides: [] }
}

const noSoak = text.replace(/ {2}soak.*\n/, '')
const reboots = text.replace(
  'reboot: { type: boolean, default: false',
  'reboot: { type: boolean, default: true',
)

test.each<[what: string, before: Values, now: string, given: Values, expected: Values]>([
  ['the chosen values', { soak: '1m', tags: ['a,b'] }, text, {}, { soak: 60_000, tags: ['a,b'] }],
  ['the given values first', { soak: '1m', note: 'x' }, text, { soak: '10s' }, { soak: '10s', note: 'x' }],
  ['an approval that is given again', { quiet: true }, text, { quiet: 'true' }, { quiet: 'true' }],
  ['a default that has changed', {}, reboots, {}, { reboot: false }],
  ['no default of another runbook', {}, reboots.replace('name: tidy', 'name: other'), {}, {}],
  ['no removed input that had its default', {}, noSoak, {}, {}],
  [
    'a value as text if its type has changed',
    { soak: '1m' },
    text.replace('duration', 'string'),
    {},
    { soak: '1m' },
  ],
])('repeats %s', (_what, before, now, given, expected) => {
  expect(repeatInputs(runWith(before), compiled(now), given).inputs).toEqual({ cluster: 'demo', ...expected })
})

test.each<[before: Values, now: string, why: string]>([
  [{ quiet: true }, text, '-i quiet=true approved or confirmed something for that run only'],
  [{ force: true }, text, 'or use -i force=false.'],
  [{ gone: 'h2,h3' }, text, '-i gone=h2,h3 approved'],
  [{ gone: 'h2' }, text.replace(', repeatable: false', ''), 'or use -i gone=.'],
  [{ note: 'password=‹redacted password›' }, text, 'note is redacted in the audit log'],
  [
    { soak: '1m', note: 'a b' },
    noSoak,
    "no such input. To do without it, replace --like with: tidy -c demo -i 'note=a b'",
  ],
])('refuses to repeat %j', (before, now, why) => {
  expect(() => repeatInputs(runWith(before), compiled(now), {})).toThrow(why)
})

test('repeats the request of a run that was refused, except for its approvals', () => {
  const refused = (inputs: Values) => ({ id: 'tidy-1', runbook: 'tidy', inputs, overrides: [] })
  const typed = { cluster: 'demo', soak: 'long' }
  expect(repeatInputs(refused({ ...typed, quiet: 'false' }), program, {}).inputs).toEqual(typed)
  expect(() => repeatInputs(refused({ quiet: 'true' }), program, {})).toThrow('that run only')
})

test('says what is repeated and what is not, without secrets or control characters', () => {
  const past = { ...runWith({ soak: '90s', note: 'password=hunter22 \u001b[2J' }), overrides: ['health'] }
  expect(repeatInputs(past, program, {}).lines).toEqual([
    "Like tidy-1: tidy -c demo -i soak=1m30s -i 'note=password=‹redacted password› '",
    'Its --override health is not repeated.',
  ])
})
