import { expect, test } from '@jest/globals'
import type { Cluster, Inventory } from '../inventory/inventory.ts'
import { alertRulesSchema } from './rules.ts'
import { silencesFor } from './silence.ts'

const rules = alertRulesSchema.parse({ silences: { alertmanagers: ['http://am'], never: ['Kube*Down'] } })

/** Matches like Alertmanager: a missing label is empty, and a regular expression must match the whole value. */
function isSilenced(addresses: readonly string[], labels: Record<string, string>): boolean {
  const of = (make: (address: string, at: number) => object) =>
    Object.fromEntries(addresses.map((address, at) => [`h${at + 1}`, make(address, at)]))
  const etcd = of((address, at) => ({ address, clientPort: 2379 + at, service: {} }))
  const cluster = { name: 'demo', members: { one: 'h1', two: 'h2' }, etcd } as unknown as Cluster
  const all: Record<string, string> = { cluster: 'demo', alertname: 'Down', ...labels }
  return silencesFor(rules, { hosts: of((address) => ({ address })) } as Inventory, cluster, 'h1').some(
    (matchers) =>
      matchers.every(({ name, value, isRegex, isEqual }) => {
        const pattern = new RegExp(`^(?:${isRegex ? value.replace('(?i:', '(?:') : ''})$`, 'i')
        return (isRegex ? pattern.test(all[name] ?? '') : value === (all[name] ?? '')) === isEqual
      }),
  )
}

test.each<[Record<string, string>, boolean]>([
  [{ instance: '10.0.0.1:2381' }, true],
  [{ instance: 'h1' }, true],
  [{ instance: 'one:2379' }, true],
  [{ alertname: 'etcdMembersDown' }, true],
  [{ instance: '10.0.0.11:2379' }, false],
  [{ instance: '10x0.0.1:2379' }, false],
  [{ instance: '10.0.0.1:2379', cluster: 'other' }, false],
  [{ alertname: 'etcdMembersDown', instance: 'h2' }, false],
  [{ alertname: 'etcdInsufficientMembers' }, false],
  [{ alertname: 'etcdNoLeader', instance: 'h1' }, false],
  [{ alertname: 'QuorumAtRisk', instance: 'h1' }, false],
  [{ alertname: 'KubeAPIDown', instance: 'h1' }, false],
  [{}, false],
])('%j: %s', (labels, expected) => {
  expect(isSilenced(['10.0.0.1', '10.0.0.11'], labels)).toBe(expected)
})

test('members with one address are told apart by their ports, and IPv6 has brackets', () => {
  expect(['[::1]:2379', '[::1]:2380'].map((instance) => isSilenced(['::1', '::1'], { instance }))).toEqual([
    true,
    false,
  ])
})
