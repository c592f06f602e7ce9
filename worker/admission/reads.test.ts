import { expect, test } from '@jest/globals'
import { whyNotRead } from './reads.ts'

const cluster = (host: string) => ({
  members: { m: host },
  spares: ['shared'],
  leftOut: [],
  backup: { places: [{ host: 'vault' }] },
})
const inventory = {
  hosts: {},
  clusters: { own: cluster('h1'), seen: cluster('h2'), other: cluster('h3'), store: cluster('vault') },
}
const policy = {
  roles: { team: ['bob'] },
  allow: [{ name: 'team', roles: ['team'], may: ['look'], clusters: ['seen'] }],
}
const action = { input: { properties: { cluster: {}, host: {}, hosts: {} } } }
const admitted = { by: 'bob', target: { runbook: 'mine', clusters: ['own'], hosts: ['h1'] } }

test.each([
  [{ cluster: 'own', hosts: ['h1', 'shared', 'vault', 'balancer'] }, true],
  [{ cluster: 'seen', host: 'h2' }, true],
  [{ cluster: 'other' }, false],
  [{ cluster: 'own', hosts: ['h1', 'h3'] }, false],
])('a read of %j is allowed: %s', (input, expected) => {
  const given = [action, input, admitted, policy, inventory] as unknown as Parameters<typeof whyNotRead>
  expect(whyNotRead(...given) === undefined).toBe(expected)
})
