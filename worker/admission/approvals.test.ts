import { expect, test } from '@jest/globals'
import type { DecisionChecked, RunAdmitted } from '../../audit/record/event.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { isApproved, validApprovals } from './decisions.ts'
import type { LedgerEntry } from './ledger.ts'

const policy: Policy = {
  roles: { operator: ['ada', 'grace'] },
  decisions: {},
  signers: { chat: { key: '' }, console: { key: '', roles: ['operator'] } },
  allow: [{ name: 'operators', roles: ['operator'], may: ['decide'] }],
}
const harm = { kind: 'disruption', cluster: 'demo' } as const
const scheduled = { by: 'schedule n', signer: 'chat', standing: 'schedule', creator: 'ada' }

test.each<[object, string[], boolean]>([
  [{ by: 'ada', signer: 'chat' }, ['grace/console'], true],
  [{ by: 'ada', signer: 'chat' }, ['ada.lovelace/console'], false],
  [scheduled, ['grace/console'], true],
  [scheduled, ['ada/chat'], false],
  [{ by: 'alert A', standing: 'alert' }, ['carol/console', 'dave/console'], true],
  [{ by: 'alert A', standing: 'alert' }, ['ada/chat', 'ada.lovelace/console'], false],
])('a run of %j that needs all the stored approvals %j may act: %s', (requester, approvers, expected) => {
  const requirements = [{ name: 'others', harm: harm.kind, people: approvers.length }]
  const admitted = {
    ...requester,
    requirements,
    target: { runbook: 'r', clusters: [], hosts: [] },
  } as unknown as RunAdmitted
  const decisions = approvers.map((one): DecisionChecked => {
    const [by = '', signer] = one.split('/')
    return { decision: 'approve', by, signer, roles: ['operator'], update: one, harm }
  })
  const valid = validApprovals(policy, { admitted, decisions } as unknown as LedgerEntry, {} as Inventory)
  expect(isApproved(harm, admitted, valid, policy)).toBe(expected)
})
