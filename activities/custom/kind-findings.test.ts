import { expect, test } from '@jest/globals'
import { ownKindSchema, remedyWarnings } from '../../dsl/compile/own-kind.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { diagnoseKind } from './kind-findings.ts'

const { findings: schema } = ownKindSchema.shape
const findings = schema.parse({
  stopped: { runbook: 'start', inputs: { who: '${{ member }}', where: '${{host}}', note: 'a b' } },
  old: { advice: 'Upgrade it.' },
})
const down = { healthy: false, serves: 'no' } as const

type Row = readonly [Partial<MemberStatus>, string?]

function diagnose(...rows: readonly Row[]) {
  const reports = rows.map(([state, code = ''], at) => {
    const status = {
      name: `m${at}`,
      host: `h${at}`,
      healthy: true,
      reachable: true,
      ...state,
    } as MemberStatus
    return { status, code, message: 'It is so' }
  })
  return diagnoseKind({ rule: 'majority', findings }, 'demo', reports, '')
}

test.each<[readonly Row[], string]>([
  [[[{}]], ''],
  [[[{}, 'old']], 'old upkeep person'],
  [[[down]], 'member-down urgent person'],
  [[[{ healthy: false, serves: 'unknown' }]], 'member-unhealthy urgent person'],
  [[[{ healthy: false, reachable: false }]], 'member-unknown urgent person'],
  [[[{ isLeader: true }], [{ isLeader: true }]], 'no-single-leader urgent person'],
  [
    [[{}, 'old'], [down], [down, 'stopped']],
    'stopped urgent run,member-down urgent person,old upkeep person',
  ],
])('%j gives %s', (rows, expected) => {
  const all = diagnose(...rows).findings.map(
    ({ code, severity, remedy }) => `${code} ${severity} ${remedy.kind}`,
  )
  expect(all.join()).toBe(expected)
})

test('a remedy gets the member and its host', () => {
  expect(diagnose([down, 'stopped']).findings[0]?.remedy.inputs).toEqual({
    who: 'm0',
    where: 'h0',
    note: 'a b',
  })
})

test.each(['stoped', 'constructor'])('the unlisted code %s is reported, and hides no fault', (code) => {
  expect(diagnose([down, code])).toMatchObject({
    findings: [{ code: 'member-down' }],
    unknown: [expect.stringContaining(code)],
  })
})

test.each([{ cluster: 'other' }, { who: '${{ name }}' }, { who: 'a ${{ host }}' }])(
  'the inputs %j are refused',
  (inputs) => {
    expect(schema.safeParse({ stopped: { runbook: 'start', inputs } }).success).toBe(false)
  },
)

test.each([
  ['runbook: start, inputs: { who: x }', 0],
  ['advice: Wait.', 0],
  ['runbook: strat', 1],
  ['runbook: start, inputs: { woh: x }', 1],
])('the remedy %s gets %i warnings', (remedy, count) => {
  const text = `kind: 1\nname: a\ntitle: A\nmember: a.b\nspare: a.c\nfindings: { stopped: { ${remedy} } }\n`
  const runbooks = new Map([['start', { inputs: { cluster: {}, who: {} } } as never]])
  expect(remedyWarnings('a.yaml', text, runbooks)).toHaveLength(count)
})
