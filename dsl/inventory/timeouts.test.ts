import { expect, test } from '@jest/globals'
import { readInventory } from './inventory-file.ts'
import { timeoutsOf } from './timeouts.ts'

const read = (defaults: string, one: string, other = '{}') =>
  readInventory({
    file: 'inventory.yaml',
    baseDirectory: '/',
    home: '/',
    text: `inventory: 1
defaults: { timeouts: ${defaults} }
hosts: { h1: { address: 10.0.0.1 }, h2: { address: 10.0.0.2 }, gate: { address: 10.0.0.3 } }
clusters:
  one: { members: { a: h1 }, spares: [h2], timeouts: ${one} }
  other: { kind: redis, members: { a: h2 }, timeouts: ${other} }
`,
  })

test('a cluster overrides the defaults, and a host has the longest of its clusters', () => {
  const checked = read('{ read: 3s, sshLogin: 20s }', '{ retry: 12s, sshLogin: 15s }', '{ sshCommand: 2m }')
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems))
  const { clusters, hosts } = checked.value
  expect(timeoutsOf(clusters['one'])).toMatchObject({
    read: 3000,
    retry: 12_000,
    write: 7000,
    patient: 15_000,
  })
  expect(timeoutsOf(hosts['h1'])).toMatchObject({ sshLogin: 15_000, sshCommand: 30_000 })
  expect(timeoutsOf(hosts['h2'])).toMatchObject({ sshLogin: 20_000, sshCommand: 120_000 })
  expect(timeoutsOf(hosts['gate'])).toMatchObject({ sshLogin: 20_000, sshCommand: 30_000 })
})

test.each(['{ read: 999ms }', '{ read: 11s }', '{ retry: 5 }', '{ write: soon }', '{ ssh: 10s }'])(
  '%s is refused',
  (timeouts) => expect(read('{}', timeouts)).toMatchObject({ ok: false, problems: [expect.anything()] }),
)
