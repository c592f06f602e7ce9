import { expect, test } from '@jest/globals'
import type { ChatAbility } from './chat-grant.ts'
import { clustersInChat, clusterToAllow, whyNotInChat } from './chat-policy.ts'
import type { Policy } from './policy.ts'

const policy: Policy = {
  roles: { operator: ['ada', 'grace@office'], viewer: ['bob', 'ada'], idle: ['eve'] },
  decisions: {},
  chat: {
    operator: { clusters: ['demo', 'staging-*'], may: ['look', 'run', 'decide'] },
    viewer: { clusters: ['*'], may: ['look'] },
  },
}

test.each<[string, ChatAbility, string | undefined]>([
  ['ada', 'run', 'demo'],
  ['Ada@matrix', 'decide', 'staging-eu'],
  ['ada', 'look', 'prod'],
  ['bob', 'look', 'prod'],
  ['bob', 'look', undefined],
  ['ada', 'run', undefined],
  ['grace@office', 'run', 'demo'],
])('%s may %s on %s', (person, ability, cluster) =>
  expect(whyNotInChat(policy, person, ability, cluster)).toBeUndefined(),
)

test.each<[string, ChatAbility, string | undefined, string]>([
  ['ada', 'run', 'prod', 'ada may not start runs on prod from a chat room, only on demo and staging-*.'],
  ['bob', 'run', 'demo', 'bob may not start runs from a chat room. Only the role operator may.'],
  ['bob', 'decide', undefined, 'bob may not decide about runs from a chat room. Only the role operator may.'],
  ['ada', 'plan', 'demo', 'ada may not plan from a chat room. No role may.'],
  [
    'eve',
    'look',
    'demo',
    'eve may not look at runs from a chat room. Only the role operator and viewer may.',
  ],
  [
    'grace@home',
    'run',
    'demo',
    'grace@home may not start runs from a chat room. Only the role operator may.',
  ],
])('%s may not %s on %s', (person, ability, cluster, sentence) =>
  expect(whyNotInChat(policy, person, ability, cluster)).toBe(sentence),
)

test.each([
  ['no policy', undefined],
  ['a policy without chat', { roles: policy.roles, decisions: {} }],
])('with %s nobody may do anything', (_what, none) => {
  expect(whyNotInChat(none, 'ada', 'look', undefined)).toMatch(/^Nobody may do anything from a chat room/)
  expect(clustersInChat(none, 'ada', 'look')('demo')).toBe(false)
})

test('lists contain only the clusters that a person may see', () => {
  const clusters = ['demo', 'staging-eu', 'prod']
  expect(clusters.filter(clustersInChat(policy, 'ada', 'decide'))).toEqual(['demo', 'staging-eu'])
  expect(clusters.filter(clustersInChat(policy, 'eve', 'look'))).toEqual([])
})

test('a run that changes something without a cluster needs the permission on all clusters', () => {
  const cluster = clusterToAllow({ lock: 'demo' })
  expect(whyNotInChat(policy, 'ada', 'decide', cluster)).toMatch(
    /without a cluster .* needs `clusters: '\*'`/,
  )
  expect(whyNotInChat(policy, 'bob', 'look', cluster)).toBeUndefined()
})
