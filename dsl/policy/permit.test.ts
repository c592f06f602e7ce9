import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { permit, requirementsFor, type RuledInventory, targetOf, type Wish } from './permit.ts'
import { canonicalName, identityText } from './person.ts'
import { governs, readPolicy } from './policy.ts'
import { unmatchedTerms } from './unmatched.ts'
import { abilities, type Grant, standings } from './rules.ts'

const inventory: RuledInventory = {
  hosts: { p1: {}, s1: {}, spare: {}, 'web-1': { labels: { zone: 'a' } }, 'web-2': {} },
  groups: { web: ['web-1', 'web-2'] },
  clusters: {
    prod: { labels: { env: 'prod' }, members: { m: 'p1' }, spares: ['spare'] },
    staging: { labels: { env: 'test', team: 'a' }, members: { m: 's1' }, spares: ['spare'] },
  },
}

const text = `roles: { operator: [ada], team-a: [bob], web: [eve] }
aliases: { ada: [alovelace] }
allow:
  - { name: operators, roles: operator, may: [look, run, decide], clusters: ['!env=test'] }
  - { name: backups, roles: team-a, standing: schedule, may: run, runbooks: etcd-backup*, clusters: team=a }
  - { name: viewers, roles: team-a, may: look, clusters: staging }
  - { name: planners, roles: web, may: plan, clusters: prod, runbooks: '*key*' }
  - { name: web, roles: web, may: run, hosts: [web, '!zone=a'] }
require:
  - { name: second, harm: disruption, clusters: env=prod, roles: operator }
`
const read = readPolicy('policy.yaml', text)
if (!read.ok || !governs(read.value)) throw new Error(JSON.stringify(read))
const policy = read.value

test.each<[string, Wish['ability'], string, readonly string[], readonly string[], string | undefined]>([
  ['ada', 'run', 'etcd-shrink', ['prod'], [], 'operators'],
  ['Ada@laptop', 'plan', 'etcd-shrink', ['prod'], [], 'operators'],
  ['ada', 'run', 'etcd-migrate-node', ['prod'], ['spare'], 'operators'],
  ['ada', 'run', 'etcd-migrate-node', ['prod'], ['s1'], undefined],
  ['ada', 'run', 'etcd-shrink', ['staging'], [], undefined],
  ['ada', 'run', 'etcd-shrink', ['not-in-the-inventory'], [], undefined],
  ['ada', 'run', 'deploy', [], [], undefined],
  ['ada', 'override', 'etcd-shrink', ['prod'], [], undefined],
  ['bob', 'run', 'etcd-backup-drill', ['staging'], [], 'backups'],
  ['bob', 'run', 'etcd-backup', ['prod'], [], undefined],
  ['bob', 'run', 'etcd-backup', ['staging', 'prod'], [], undefined],
  ['bob', 'run', 'etcd-shrink', ['staging'], [], undefined],
  ['bob', 'run', 'etcd-inspect', ['staging'], [], 'viewers'],
  ['bob', 'run', 'etcd-key-history', ['staging'], [], undefined],
  ['eve', 'run', 'etcd-key-history', ['prod'], [], 'planners'],
  ['eve', 'run', 'etcd-restore-keys', ['prod'], [], undefined],
  ['bob', 'decide', 'etcd-backup', ['staging'], [], undefined],
  ['schedule', 'run', 'etcd-backup', ['staging'], [], 'backups'],
  ['alert', 'run', 'etcd-backup', ['staging'], [], undefined],
  ['eve', 'run', 'reboot', [], ['web-2'], 'web'],
  ['eve', 'run', 'reboot', [], ['web-1', 'web-2'], undefined],
  ['eve', 'run', 'etcd-migrate-node', ['prod'], ['web-2'], undefined],
  ['eve', 'run', 'deploy', [], [], undefined],
  ['mallory', 'look', 'etcd-backup', ['prod'], [], undefined],
])('%s may %s %s on %j and %j by the rule %s', (who, ability, runbook, clusters, hosts, rule) => {
  const standing = standings.find((one) => one === who)
  const wish = {
    ...(standing ? { standing } : { person: who }),
    ability,
    target: targetOf({ runbook, clusters, hosts }, inventory),
  }
  expect(permit(policy, wish, inventory)).toEqual(
    rule ? { ok: true, rule } : { ok: false, why: expect.any(String) },
  )
})

test('a misspelt term is found, and it is told whether the mistake permits more', () => {
  const allow = [
    { name: 'a', may: [], runbooks: ['etcd-bakup', 'etcd-*'], clusters: ['prod', '!prdo'], hosts: ['web'] },
  ]
  const require = [{ name: 'r', harm: 'change' as const, people: 1, clusters: ['env=prd'] }]
  const found = unmatchedTerms({ ...policy, allow, require }, inventory, ['etcd-backup'])
  expect(found.map(({ permitsMore }) => permitsMore)).toEqual([false, true, true])
  expect(found[2]?.message).toBe('In policy rule "r", "env=prd" does not match any clusters.')
})

test('a refusal says what is allowed', () => {
  const wish = {
    person: 'bob',
    ability: 'run',
    target: { runbook: 'etcd-shrink', clusters: ['prod'] },
  } as const
  expect(permit(policy, wish, inventory)).toEqual({
    ok: false,
    why: 'bob is not allowed to run etcd-shrink on prod. The policy only allows: "backups" (run; runbooks etcd-backup*; clusters team=a) and "viewers" (look; clusters staging).',
  })
})

test('a requirement applies if one cluster of the run is selected', () => {
  const names = (clusters: readonly string[], hosts: readonly string[] = []) =>
    requirementsFor(policy, targetOf({ runbook: 'any', clusters, hosts }, inventory), inventory).map(
      ({ name }) => name,
    )
  expect([names(['staging']), names(['staging', 'prod']), names([], ['p1'])]).toEqual([
    [],
    ['second'],
    ['second'],
  ])
})

test.each([
  ['allow: [{ name: a, roles: nobody, may: run }]', 'does not define the role "nobody"'],
  ['allow: [{ name: a, roles: a, may: [look, start] }]', 'look, plan, run, decide, override'],
  ['allow: [{ name: a, may: run }]', 'must have "roles" or "standing"'],
  ["allow: []\nchat: { a: { clusters: '*', may: [look] } }", 'also applies to chat'],
  ['emergency: a', 'requires personal keys'],
  ['aliases: { ada: [grace] }', 'the name of another user'],
  [
    `allow: []\nsigners: { a: { key: 'ed25519:${'A'.repeat(43)}=' }, b: { key: 'ed25519:${'A'.repeat(43)}=' } }`,
    'the same key',
  ],
])('a policy with %j is refused', (more, message) => {
  expect(readPolicy('p.yaml', `roles: { a: [ada, grace] }\n${more}\n`)).toMatchObject({
    problems: [{ message: expect.stringContaining(message) }],
  })
})

test('a person has one name, and three degrees of proof look different', () => {
  expect(canonicalName('alovelace@bastion', policy.aliases)).toBe('ada')
  expect(
    [{ by: 'ada', signer: 'chat' }, { by: 'ada' }, { by: 'frontend-service' }, { by: '4711@laptop' }].map(
      identityText,
    ),
  ).toEqual(['ada (verified)', 'ada (unverified)', 'an unknown user', 'an unknown user (client 4711@laptop)'])
})

const some = <Item>(items: readonly Item[]) => fc.subarray([...items], { minLength: 1 })
const terms = {
  runbooks: ['*', 'etcd-*', 'etcd-inspect', 'reboot'],
  clusters: ['*', 'prod', 'env=*', 'team=a', '!prod', '!env=test'],
  hosts: ['*', 'web', 'p1', 'zone=a', '!web-1', '!s*'],
}
const grant: fc.Arbitrary<Grant> = fc.record(
  {
    name: fc.constant('rule'),
    may: some(abilities),
    roles: some(Object.keys(policy.roles)),
    standing: some(standings),
    runbooks: some(terms.runbooks),
    clusters: some(terms.clusters),
    hosts: some(terms.hosts),
  },
  { requiredKeys: ['name', 'may'] },
)
const wish: fc.Arbitrary<Wish> = fc
  .tuple(
    fc.constantFrom({ person: 'ada' }, { person: 'bob' }, { standing: 'alert' as const }),
    fc.constantFrom(...abilities),
    fc.record({
      runbook: fc.constantFrom('etcd-inspect', 'etcd-shrink', 'reboot'),
      clusters: fc.subarray(['prod', 'staging', 'gone'], { maxLength: 2 }),
      hosts: fc.subarray(Object.keys(inventory.hosts), { maxLength: 2 }),
    }),
  )
  .map(([subject, ability, named]) => ({ ...subject, ability, target: targetOf(named, inventory) }))

/** Returns the rule's variants with one more restriction: a new key, an exclusion or a shorter list. */
function narrower(rule: Grant): readonly Grant[] {
  const shorter = (['may', 'roles', 'standing', 'runbooks', 'clusters', 'hosts'] as const).flatMap((key) => {
    const wanted = (rule[key] ?? []).filter((term) => !term.startsWith('!'))
    return wanted.length < 2
      ? []
      : wanted.map((gone) => ({ ...rule, [key]: rule[key]?.filter((term) => term !== gone) }))
  })
  const limited = (['runbooks', 'clusters', 'hosts'] as const).flatMap((key) =>
    terms[key]
      .filter((term) => !rule[key] || term.startsWith('!'))
      .map((term) => ({ ...rule, [key]: [...(rule[key] ?? []), term] })),
  )
  return [...shorter, ...limited]
}

test('adding a restriction never permits more', () => {
  let permitted = 0
  fc.assert(
    fc.property(grant, fc.array(grant, { maxLength: 2 }), wish, (rule, others, asked) => {
      const may = (allow: readonly Grant[], roles = policy.roles) =>
        permit({ roles, allow }, asked, inventory).ok
      if (may([rule, ...others])) return may([...others, rule]) && ++permitted > 0
      const stricter = [others, ...narrower(rule).map((one) => [one, ...others])]
      return (
        !stricter.some((allow) => may(allow)) && !may([rule, ...others], { ...policy.roles, operator: [] })
      )
    }),
    { numRuns: 3000 },
  )
  expect(permitted).toBeGreaterThan(100)
})
