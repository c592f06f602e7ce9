import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { allocatePorts } from '../../lab/ports.ts'
import { byHand } from '../support/by-hand.ts'
import { endOf } from '../support/end-of-run.ts'
import { followUntilHealthy, nextStep } from '../support/follow-advice.ts'
import { eventually } from '../support/until.ts'
import { inventoryText, startRun, startWorld, whoIsWhere, type World } from '../support/world.ts'

/** Changes that people make by hand, after which the inventory is out of date. */

const all = ['h1', 'h2', 'h3']
let world: World
let hand: ReturnType<typeof byHand>

beforeEach(async () => {
  world = await startWorld({ spares: 1 })
  hand = byHand(world)
  await hand.write()
})
afterEach(() => world?.close())

const dataOf = (host: string) => world.lab.host(host).layout.dataDir
const run = async (runbook: string, inputs = {}) =>
  endOf(await startRun(world.connection, runbook, { cluster: 'demo', ...inputs }))
const follow = async () => (await followUntilHealthy(world)).map(({ runbook, kind }) => runbook || kind)

async function inspect() {
  const { outputs } = await (await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' })).result()
  return outputs as { summary: string; findings: { code: string; message: string }[] }
}

async function copyElsewhere(...hosts: string[]) {
  await hand.stop(...hosts)
  for (const host of hosts) {
    cpSync(dataOf(host), `${dataOf(host)}-ssd`, { recursive: true })
    hand.set(host, 'DATA_DIR', `${dataOf(host)}-ssd`)
  }
  await hand.start(...hosts)
  await hand.write()
}

const pointBack = (...hosts: string[]) => hosts.forEach((host) => hand.set(host, 'DATA_DIR', dataOf(host)))

async function rename(host: string, name: string) {
  hand.set(host, 'NAME', name)
  await hand.stop(host)
  await hand.start(host)
}

async function changePort(host: string, side: 'CLIENT' | 'PEER') {
  const lease = await allocatePorts(1)
  const url = `http://127.0.0.1:${lease.ports[0]}`
  hand.set(host, `LISTEN_${side}_URLS`, url)
  hand.set(host, side === 'PEER' ? 'INITIAL_ADVERTISE_PEER_URLS' : 'ADVERTISE_CLIENT_URLS', url)
  return url
}

async function updatePeerUrl(host: string, url: string) {
  const { memberId } = await hand.through(host, (client) => client.status())
  const argv = [`--endpoints=${hand.get('h1', 'ADVERTISE_CLIENT_URLS')}`, 'member', 'update', memberId]
  await eventually(async () =>
    expect(await world.lab.run('h1', 'etcdctl', [...argv, `--peer-urls=${url}`])).toMatchObject({ code: 0 }),
  )
}

/** The witness: after a restart of all members by hand, each has every write. */
async function expectAllWrites() {
  await hand.stop(...all)
  await hand.start(...all)
  expect(await Promise.all(all.map(hand.missing))).toEqual([0, 0, 0])
}

test('moved data, a configuration that points at the old copy, and a new name', async () => {
  await copyElsewhere('h3')
  await rename('h2', 'beta')
  pointBack('h3')
  const { summary, findings } = await inspect()
  expect(summary).toContain('3 of 3')
  expect(findings.slice(0, 2).map(({ code }) => code)).toEqual(['next-start-fails', 'inventory-outdated'])
  expect(await follow()).toEqual(['shell', 'etcd-update-inventory'])
  expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h1', beta: 'h2', 'etcd-3': 'h3' })
  expect(hand.get('h3', 'DATA_DIR')).toBe(`${dataOf('h3')}-ssd`)
})

test('all configurations point at the old copies', async () => {
  await copyElsewhere(...all)
  pointBack(...all)
  expect(await follow()).toEqual(['shell', 'shell', 'shell', 'etcd-update-inventory'])
  await expectAllWrites()
})

test('no run restarts or moves a member that runs on another directory', async () => {
  await copyElsewhere(...all)
  pointBack(...all)
  const before = inventoryText(world)
  expect(await run('etcd-rolling-restart')).toMatch(/etcd-update-inventory/)
  expect(await run('etcd-migrate-node', { member: 'etcd-2', to: 'h4' })).toMatch(/etcd-update-inventory/)
  expect(inventoryText(world)).toBe(before)
  expect(await Promise.all(all.map(hand.missing))).toEqual([0, 0, 0])
})

test.each([false, true])('a stopped cluster starts on its newest data (pointed back: %s)', async (isBack) => {
  await copyElsewhere(...all)
  await rename('h2', 'beta')
  await hand.stop(...all)
  if (isBack) pointBack(...all)
  expect(await run('etcd-recover')).toMatch(/etcd-update-inventory/)
  expect((await follow()).at(-1)).toBe('etcd-recover')
  expect(hand.get('h2', 'NAME')).toBe('beta')
  await expectAllWrites()
})

test('a configuration that names an old copy is the odd one out', async () => {
  await hand.stop('h2')
  cpSync(dataOf('h2'), `${dataOf('h2')}-old`, { recursive: true })
  await hand.start('h2')
  await hand.write()
  await hand.stop('h2')
  hand.set('h2', 'DATA_DIR', `${dataOf('h2')}-old`)
  expect(await follow()).toEqual(['shell', 'etcd-start-members'])
  expect(hand.get('h2', 'DATA_DIR')).toBe(dataOf('h2'))
})

test('members that were started on a new, empty directory get their data back', async () => {
  await hand.stop(...all)
  for (const host of all) hand.set(host, 'DATA_DIR', `${dataOf(host)}.new`)
  await hand.start(...all)
  const { text } = await nextStep(world)
  expect(text).toMatch(/has writes that .* lacks \(latest keys: .*by-hand\/5/)
  expect(await run('etcd-update-inventory')).toBe('done')
  const [, host, directory] = / -i host=(\S+) -i directory=([^`]+)`/.exec(text) ?? []
  expect(await run('etcd-recover', { way: 'survivor', host, directory })).toBe('done')
  await expectAllWrites()
})

// Source: etcd-io/etcd#8892.
test('members that were started without their log files are rebuilt from a database', async () => {
  for (const n of Array(1200).keys()) await hand.through('h1', (client) => client.putAll([['a', `${n}`]]))
  await hand.stop(...all)
  for (const host of all) rmSync(`${dataOf(host)}/member/wal`, { recursive: true })
  await Promise.all(all.map((host) => world.lab.run(host, 'etcd-start')))
  expect((await inspect()).findings[0]?.code).toBe('quorum-logs-replaced')
  expect(await follow()).toEqual(['etcd-recover'])
  await expectAllWrites()
})

test('a write-ahead log on its own disk', async () => {
  await hand.stop('h2')
  mkdirSync(`${dataOf('h2')}-logs`)
  renameSync(`${dataOf('h2')}/member/wal`, `${dataOf('h2')}-logs/wal`)
  hand.set('h2', 'WAL_DIR', `${dataOf('h2')}-logs/wal`)
  await hand.start('h2')
  expect(await follow()).toEqual(['etcd-update-inventory'])
  expect(await run('etcd-rolling-restart', { soak: '1s' })).toBe('done')
})

test('every client port, one peer port and one directory have changed', async () => {
  const peer = `http://127.0.0.1:${(await allocatePorts(1)).ports[0]}`
  await updatePeerUrl('h3', peer)
  await hand.stop(...all)
  for (const name of ['LISTEN_PEER_URLS', 'INITIAL_ADVERTISE_PEER_URLS']) hand.set('h3', name, peer)
  for (const host of all) await changePort(host, 'CLIENT')
  renameSync(dataOf('h1'), `${dataOf('h1')}-ssd`)
  hand.set('h1', 'DATA_DIR', `${dataOf('h1')}-ssd`)
  await hand.start(...all)
  expect((await inspect()).summary).toContain('3 of 3')
  expect(await follow()).toEqual(['etcd-update-inventory'])
  expect(await run('etcd-rolling-restart', { soak: '1s' })).toBe('done')
  await expectAllWrites()
})

test('a member list with a port that nobody has is the odd one out', async () => {
  const right = hand.get('h3', 'LISTEN_PEER_URLS')
  await updatePeerUrl('h3', `http://127.0.0.1:${(await allocatePorts(1)).ports[0]}`)
  expect((await nextStep(world)).text).toContain(`--peer-urls=${right}\``)
})

test.each(['PEER', 'CLIENT'])('a %s port that only the listener has is the odd one out', async (side) => {
  const right = hand.get('h3', `LISTEN_${side}_URLS`)
  hand.set('h3', `LISTEN_${side}_URLS`, `http://127.0.0.1:${(await allocatePorts(1)).ports[0]}`)
  await hand.stop('h3')
  await world.lab.run('h3', 'etcd-start')
  await eventually(async () => expect((await nextStep(world)).text).toContain(`expected at ${right}`))
  expect(await run('etcd-rolling-restart')).toMatch(/Nothing was changed/)
})

test('a renamed member is stopped, and the inventory mixes up the two others', async () => {
  await rename('h2', 'beta')
  await hand.stop('h2')
  const text = readFileSync(world.lab.inventory, 'utf8')
  writeFileSync(
    world.lab.inventory,
    text.replace('etcd-1: h1', 'etcd-1: h3').replace('etcd-3: h3', 'etcd-3: h1'),
  )
  expect(await follow()).toEqual(['etcd-update-inventory', 'etcd-start-members'])
  expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h1', beta: 'h2', 'etcd-3': 'h3' })
})
