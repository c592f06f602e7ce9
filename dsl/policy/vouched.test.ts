import { expect, test } from '@jest/globals'
import { isAmong } from './person.ts'
import type { Policy } from './policy.ts'
import { policyFor, rolesOfGroups } from './vouched.ts'

const policy: Policy = {
  roles: { operator: ['ada'], lead: ['Grace'] },
  groups: { operator: ['sre'], lead: ['leads'] },
  decisions: {},
  signers: { console: { key: '', roles: ['operator'] }, chat: { key: '' } },
}

test.each([
  ['bob', 'console', ['operator'], ['operator']],
  ['bob', 'console', ['lead'], []],
  ['grace', 'console', ['operator'], ['operator']],
  ['ada@elsewhere.example', 'console', [], []],
  ['ada', 'console', undefined, []],
  ['grace', 'chat', ['operator'], ['lead']],
  ['bob', undefined, ['operator'], []],
])('%s through %s with %j has %j', (by, signer, roles, expected) => {
  const own = Object.entries(policyFor(policy, { by, signer, roles }).roles)
  expect(own.filter(([, people]) => isAmong(by, people)).map(([role]) => role)).toEqual(expected)
})

test('groups give only the roles that the signer may vouch for', () => {
  expect(['console', 'chat'].map((signer) => rolesOfGroups(policy, signer, ['sre', 'leads']))).toEqual([
    ['operator'],
    [],
  ])
})
