import { expect, test } from '@jest/globals'
import { alertRulesSchema } from '../../dsl/alerts/rules.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Program } from '../../dsl/program/program.ts'
import { blockedRules, ruleProblems } from './check-rules.ts'

const tidy = {
  name: 'tidy',
  steps: [],
  actions: {},
  inputs: { keep: { type: 'integer' } },
} as unknown as Program
const policy: Policy = {
  roles: {},
  decisions: {},
  allow: [{ name: 'alerts', standing: ['alert'], may: ['look', 'plan'] }],
}
const match = { alertname: 'Full' }

test.each([
  [[{ match, runbook: 'tidy', inputs: { keep: 3 } }, { match: { alertname: '*' } }], 0],
  [[{ match, runbook: 'tidy', inputs: { keep: { label: 'n' } } }], 0],
  [[{ match, runbook: 'tidy', inputs: { keep: 'many' } }], 1],
  [[{ match: { alertname: 'F*' } }, { match: { ...match, team: 'a' } }], 1],
  [[{ match, unattended: ['tidy'] }], 1],
])('of %j, %i could never run', (given, count) => {
  const rules = alertRulesSchema.parse({ rules: given })
  expect([
    ...ruleProblems(rules, new Map([['tidy', tidy]]), new Map()),
    ...blockedRules(rules, policy),
  ]).toHaveLength(count)
})
