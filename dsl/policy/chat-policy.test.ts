import { expect, test } from '@jest/globals'
import type { Ability } from './rules.ts'
import { chatTargetOf, whyNotInChat } from './chat-policy.ts'
import type { Policy } from './policy.ts'

const policy: Policy = {
  roles: { operator: ['ada', 'grace@office'], viewer: ['bob', 'ada'], idle: ['eve'] },
  decisions: {},
  chat: {
    operator: { clusters: ['demo', 'staging-*'], may: ['look', 'run', 'decide'] },
    viewer: { clusters: ['*'], may: ['look'] },
  },
}

const on = (cluster?: string) => ({ clusters: cluster === undefined ? undefined : [cluster] })

test.each<[string, Ability, string | undefined]>([
  ['ada', 'run', 'demo'],
  ['Ada@matrix', 'decide', 'staging-eu'],
  ['ada', 'look', 'prod'],
  ['bob', 'look', 'prod'],
  ['bob', 'look', undefined],
  ['ada', 'run', undefined],
  ['grace@office', 'run', 'demo'],
])('%s may %s on %s', (person, ability, cluster) =>
  expect(whyNotInChat(policy, person, ability, on(cluster))).toBeUndefined(),
)

test.each<[string, Ability, string | undefined, string]>([
  [
    'ada',
    'run',
    'prod',
    'ada is not allowed to start runs on prod from a chat room, only on demo and staging-*.',
  ],
  ['bob', 'run', 'demo', 'bob is not allowed to start runs from a chat room. Only operator can do that.'],
  [
    'bob',
    'decide',
    undefined,
    'bob is not allowed to decide on runs from a chat room. Only operator can do that.',
  ],
  ['ada', 'plan', 'demo', 'ada is not allowed to plan from a chat room. No role can do that.'],
  [
    'eve',
    'look',
    'demo',
    'eve is not allowed to view runs from a chat room. Only operator and viewer can do that.',
  ],
  [
    'grace@home',
    'run',
    'demo',
    'grace@home is not allowed to start runs from a chat room. Only operator can do that.',
  ],
])('%s may not %s on %s', (person, ability, cluster, sentence) =>
  expect(whyNotInChat(policy, person, ability, on(cluster))).toBe(sentence),
)

test.each([
  ['no policy', undefined],
  ['a policy without chat', { roles: policy.roles, decisions: {} }],
])('with %s nobody may do anything', (_what, none) => {
  expect(whyNotInChat(none, 'ada', 'look', {})).toMatch(/^Chat commands are disabled/)
})

test('the rules under "allow" apply to chat rooms, with their runbooks and labels', () => {
  const allow = [
    {
      name: 'backups',
      roles: ['viewer'],
      may: ['run' as const],
      runbooks: ['etcd-backup'],
      clusters: ['team=a'],
    },
  ]
  const cluster = (team: string) => ({ labels: { team }, members: {}, spares: [] })
  const inventory = { hosts: {}, clusters: { a: cluster('a'), b: cluster('b') } }
  const may = (runbook: string, name?: string) =>
    whyNotInChat(
      { roles: policy.roles, decisions: {}, allow },
      'bob',
      'run',
      { runbook, ...on(name) },
      inventory,
    ) === undefined
  expect([
    may('etcd-backup'),
    may('etcd-backup', 'a'),
    may('etcd-backup', 'b'),
    may('etcd-shrink', 'a'),
  ]).toEqual([true, true, false, false])
})

test('a run that changes something without a cluster needs the permission on all clusters', () => {
  const cluster = chatTargetOf({ runbook: 'reboot', lock: 'demo' })
  expect(whyNotInChat(policy, 'ada', 'decide', cluster)).toMatch(
    /without a cluster .* requires `clusters: '\*'`/,
  )
  expect(whyNotInChat(policy, 'bob', 'look', cluster)).toBeUndefined()
})
