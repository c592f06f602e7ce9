import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import { hooksOf } from '../../dsl/program/hooks.ts'
import { findCallSite } from '../admission/steps.ts'
import { ownRunbooks } from '../runbooks/runbooks.ts'
import { findBrokenHooks, addHooks } from './load-hooks.ts'
import { loadRunbook } from './load.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-hooks-'))
afterAll(() => rmSync(directory, { recursive: true }))

const say = (word: string, action = 'change') =>
  `steps: [{ uses: host.run.${action}, with: { host: lb, run: [echo, '${word}'] } }]`
const bodies = {
  plain: say('plain'),
  address: `inputs: { host: { type: host } }\n${say('${{ inventory.hosts[inputs.host].address }}')}`,
  rough: say('rough', 'disrupt'),
  asks: 'steps: [approve: { message: Go? }]',
  locks: `lock: mine\n${say('locks')}`,
  broken: 'steps: 7',
}
for (const [name, body] of Object.entries(bodies))
  writeFileSync(join(directory, `${name}.yaml`), `runbook: 1\nname: ${name}\ntitle: t\n${body}\n`)

const parts = { catalogue, runbooks: [ownRunbooks(), directory] }

function inventoryWith(defaults: string, own = '{}') {
  const hosts = ['h1', 'h2', 'h3', 'h4', 'h5', 'lb'].map(
    (name, at) => `${name}: { address: 10.0.0.${at + 1} }`,
  )
  const text = `inventory: 1\ndefaults: { hooks: ${defaults} }\nhosts: { ${hosts.join(', ')} }
clusters: { demo: { members: { m1: h1, m2: h2 }, spares: [h3], hooks: ${own} } }`
  const read = readInventory({ file: 'inventory.yaml', text, baseDirectory: '/', home: '/' })
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return read.value
}

async function load(runbook: string, inventory: ReturnType<typeof inventoryWith>, given = {}) {
  const inputs = { cluster: 'demo', ...given }
  const bare = await loadRunbook({ runbook, inputs, directories: parts.runbooks, catalogue, inventory })
  return { bare, ...(await addHooks(bare, inventory, parts)) }
}

const everywhere = '{ beforeRun: plain, beforeMember: plain, afterMember: plain, afterRun: plain }'

test.each([
  ['etcd-rolling-restart', 'beforeRun beforeMember afterMember afterRun'],
  ['etcd-recover', 'beforeRun beforeMember afterMember afterRun'],
  ['etcd-start-members', 'afterMember'],
  ['etcd-backup', ''],
  ['etcd-inspect', ''],
])('%s gets the hooks that follow from its actions', async (runbook, events) => {
  const { program, hash, bare } = await load(runbook, inventoryWith(everywhere))
  expect(Object.keys(program.hooks ?? {}).join(' ')).toBe(events)
  expect(hash === bare.hash).toBe(events === '')
})

test("a cluster's key replaces the default, and an empty list turns it off", async () => {
  const inventory = inventoryWith(everywhere, '{ beforeRun: [], beforeMember: [address, plain] }')
  const { program } = await load('etcd-rolling-restart', inventory)
  expect(hooksOf(program).map(({ key }) => key)).toEqual([
    'hook-beforeMember-address',
    'hook-beforeMember-plain',
    'hook-afterMember-plain',
    'hook-afterRun-plain',
  ])
})

test('a hook keeps the values of the hosts that a member can be on, and no others', async () => {
  const inventory = inventoryWith('{ afterMember: address }')
  const { program } = await load('etcd-migrate-node', inventory, { member: 'm1', to: 'h4' })
  const addresses = [1, 2, 3, 4].map((n) => [`h${n}`, { address: `10.0.0.${n}` }])
  expect(hooksOf(program)[0]?.inventory).toEqual({ hosts: Object.fromEntries(addresses) })
})

test("the steps of a hook are admitted, but not with other inputs or under another hook's path", async () => {
  const { program } = await load('etcd-rolling-restart', inventoryWith('{ beforeMember: plain }'))
  const site = (step: string, word: string) =>
    findCallSite(program, 'host.run.change', { step, with: { host: 'lb', run: ['echo', word] } })
  expect(site('hook-beforeMember-plain[m1.2]/uses-1', 'plain')).toMatchObject({ isRepair: true })
  expect(site('hook-beforeMember-plain[m1]/uses-1', 'other')).toBeUndefined()
  expect(site('hook-afterRun-plain/uses-1', 'plain')).toBeUndefined()
})

test.each([
  ['rough', /uses host.run.disrupt/],
  ['asks', /asks a question at line 4/],
  ['locks', /sets "lock"/],
  ['address', /input host needs a default/],
  ['broken', /broken.yaml/],
  ['plan', /"plan"/],
])('%s cannot be a hook before a run, which still loads', async (name, why) => {
  const inventory = inventoryWith(`{ beforeRun: ${name} }`)
  expect(await findBrokenHooks(inventory, parts)).toEqual([expect.stringMatching(why)])
  expect(hooksOf((await load('etcd-recover', inventory)).program)).toEqual([
    expect.objectContaining({ name, problem: expect.stringMatching(why) }),
  ])
})
