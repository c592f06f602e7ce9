import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync, cpSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { compareWithInventory } from '../../activities/etcd/diagnosis/report/check-inventory.ts'
import { countedRun } from '../support/counted-run.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { eventually } from '../support/until.ts'
import { corruptOn } from '../support/wrong-data.ts'
import type { Finding } from '../../activities/engine/action/finding.ts'

// Members that start empty get their former IDs, so only the history tells them apart from the real ones.

let at: LabActions
const members = ['h1', 'h2', 'h3']

beforeEach(async () => {
  const store = () => `$&\n    backup: { host: h4, directory: ${join(at.root, 'backups')}, keep: 1 }`
  at = await startLabActions({ inventory: (text) => text.replace(/^ {4}spares:.*/m, store()) })
  await write('h1', 'old/1', 'old/2', 'old/3')
})
afterEach(() => at?.close())

const etcdctl = (host: string, ...words: string[]) =>
  eventually(async () => {
    const { address, clientPort } = at.lab.host(host)
    const { code, output } = await at.lab.run(host, 'etcdctl', [
      '--endpoints',
      `${address}:${clientPort}`,
      ...words,
    ])
    expect(code).toBe(0)
    return output
  })

async function write(host: string, ...keys: string[]): Promise<void> {
  for (const key of keys) await etcdctl(host, 'put', key, 'x')
}

const keys = async () => (await etcdctl('h2', 'get', '', '--prefix', '--keys-only')).match(/(old|new)\/\d/g)

async function wipe(hosts: readonly string[]): Promise<void> {
  for (const host of members) await at.lab.run(host, 'etcd-stop')
  for (const host of hosts) rmSync(join(at.lab.host(host).layout.dataDir, 'member'), { recursive: true })
}

async function startEmpty(hosts: readonly string[]): Promise<void> {
  await wipe(hosts)
  await Promise.all(hosts.map((host) => at.lab.startHost(host)))
  await write('h2', 'new/1')
  for (const host of hosts) await etcdctl(host, 'get', 'new/1')
}

async function urgent(): Promise<readonly Finding[]> {
  return (await at.act('etcd.survey'))['findings'].filter(({ severity }: Finding) => severity === 'urgent')
}

/** Runs a runbook to its end, and returns how many approvals it asked for. */
async function run(runbook: string, inputs = {}): Promise<number> {
  let asked = 0
  const answer = () => (asked++, 'approve' as const)
  expect((await countedRun(at.environment, runbook, inputs, { answer })).end).toMatchObject({ kind: 'done' })
  return asked
}

test('one member that started empty does not outrank the data that no backup or inspection has seen', async () => {
  await write('h1', 'old/4', 'old/5')
  await wipe(['h1', 'h2'])
  const { address, peerPort, layout } = at.lab.host('h1')
  appendFileSync(
    join(layout.root, 'etc/etcd.env'),
    `ETCD_INITIAL_CLUSTER=etcd-1=http://${address}:${peerPort}\n`,
  )
  await at.lab.startHost('h1')
  await write('h1', 'new/1')
  expect(await at.act('etcd.survey')).toMatchObject({
    overview: {
      problem: 'demo has lost writes: h1 started empty, and serves revision 2.',
      data: 'h3 has your data.',
    },
    next: { runbook: 'etcd-recover' },
  })
  await run('etcd-recover')
  expect(await keys()).toEqual(['old/1', 'old/2', 'old/3', 'old/4', 'old/5'])
})

test('the one member with the data wins over an empty majority', async () => {
  await startEmpty(['h2', 'h3'])
  const [first, ...others] = await urgent()
  expect(first).toMatchObject({ code: 'writes-lost', remedy: { kind: 'run', runbook: 'etcd-recover' } })
  expect(others.map(({ remedy }) => remedy.command).join('')).toBe('')
  expect((await at.act('etcd.member.down', { member: 'etcd-1' }))['ownWrites']).toContain(
    '"old/3", "old/2", "old/1"',
  )
  await expect(at.act('etcd.member.remove', { member: 'etcd-1' })).rejects.toMatchObject({
    details: [{ code: 'own-writes', needs: { kind: 'data-loss', source: 'h1' } }],
  })
  expect((await countedRun(at.environment, 'etcd-start-members', {})).end).toMatchObject({ kind: 'failed' })
  expect(await run('etcd-recover', { stable: '0s' })).toBe(1)
  expect(await keys()).toEqual(['old/1', 'old/2', 'old/3'])
  expect(await urgent()).toEqual([])
})

test.each([[[]], [['h2']]])(
  'a forced stop backs up each version of the data. Differing: %j',
  async (wrong) => {
    await etcdctl('h1', 'put', 'held', 'the right value')
    for (const host of wrong) await corruptOn(at, host)
    for (const host of members) await etcdctl(host, 'get', 'held')
    const { backups } = await at.act('service.stopServing', { hosts: members })
    const held = backups.map((backup: string) => {
      const bytes = readFileSync(backup.slice(backup.indexOf(':') + 1))
      return bytes.includes('the wrong value') ? 'wrong' : 'right'
    })
    expect(new Set(held)).toEqual(new Set(wrong.length > 0 ? ['right', 'wrong'] : ['right']))
    expect(backups.length > 1).toBe(wrong.length > 0)
  },
)

test('a reset that has caught up keeps its earlier backup until the loss is accepted', async () => {
  const { path } = await at.act('etcd.backup')
  await startEmpty(members)
  await write('h2', 'new/2', 'new/3', 'new/4', 'new/5')
  await at.act('etcd.backup')
  expect(await at.act('backup.prune')).toMatchObject({ removed: [], problems: [expect.any(String)] })
  expect(await urgent()).toMatchObject([{ code: 'writes-lost', remedy: { kind: 'person' } }])
  expect(await run('etcd-accept-loss')).toBe(1)
  expect(await urgent()).toEqual([])
  expect((await at.act('backup.prune'))['removed']).toContain(`h4:${path}`)
})

test('after an accepted loss, the member that had the writes is replaced without another question', async () => {
  await startEmpty(['h2', 'h3'])
  await run('etcd-accept-loss')
  const [first] = await urgent()
  expect(first).toMatchObject({ code: 'member-has-other-writes', remedy: { inputs: { to: 'h1' } } })
  expect(await run('etcd-replace-member', { ...first?.remedy.inputs, stable: '0s' })).toBe(0)
  expect(await urgent()).toEqual([])
})

test('a recovery finds the loss that the inspection finds, even if the leader has the data', async () => {
  await etcdctl('h1', 'put', 'held', 'the right value')
  await at.act('etcd.backup')
  for (const host of ['h2', 'h3']) await corruptOn(at, host)
  const [, id = ''] = /^(\w+), started, etcd-1,/m.exec(await etcdctl('h1', 'member', 'list')) ?? []
  const others = ['h2', 'h3'].map((host) => `${at.lab.host(host).address}:${at.lab.host(host).clientPort}`)
  await etcdctl('h1', '--endpoints', others.join(), 'move-leader', id)
  expect(await urgent()).toContainEqual(expect.objectContaining({ code: 'writes-lost' }))
  expect(await at.act('recover.decide', { survey: await at.act('recover.survey') })).toMatchObject({
    situation: 'replace',
    source: { kind: 'survivor', host: 'h1' },
  })
})

const configOn = (host: string) => at.lab.host(host).layout.environment

test('a backup has the settings for hosts without a configuration', async () => {
  for (const host of members) appendFileSync(configOn(host), 'ETCD_QUOTA_BACKEND_BYTES=3000000000\n')
  await at.act('etcd.backup')
  await wipe(members)
  for (const host of [...members, 'h4']) rmSync(configOn(host), { force: true })
  await run('etcd-recover', { stable: '0s' })
  expect(await keys()).toEqual(['old/1', 'old/2', 'old/3'])
  expect(await etcdctl('h3', 'endpoint', 'status', '-w', 'json')).toContain('"dbSizeQuota":3000000000')
})

test("a spare gets a quota that is not in the member's file", async () => {
  const text = readFileSync(configOn('h1'), 'utf8')
  appendFileSync(configOn('h1'), 'ETCD_QUOTA_BACKEND_BYTES=3000000000\n')
  await at.lab.run('h1', 'etcd-stop')
  await at.lab.startHost('h1')
  await write('h1', 'old/4')
  writeFileSync(configOn('h1'), text)
  await at.act('etcd.config.write', { member: 'etcd-1', from: 'h1', host: 'h4' })
  expect(readFileSync(configOn('h4'), 'utf8')).toMatch(/QUOTA_BACKEND_BYTES=.?3000000000/)
})

test('inventory check and the inspection report the same faults', async () => {
  const codes = (all: readonly Finding[]) => all.map(({ code }) => code)
  const both = async () => [
    codes((await compareWithInventory(at.environment, 'demo')).differences),
    codes((await at.act('etcd.survey', { inventory: true }))['findings']),
  ]
  expect(await both()).toEqual([[], []])
  mkdirSync(join(at.lab.host('h4').layout.dataDir, 'member'), { recursive: true })
  expect(await both()).toEqual([['inventory-spare-in-use'], ['inventory-spare-in-use']])
  await startEmpty(['h2', 'h3'])
  for (const found of await both()) expect(found).toContain('writes-lost')
})

test('directories that someone moved aside are named with their keys', async () => {
  await at.lab.run('h1', 'etcd-stop')
  await write('h2', 'old/4')
  await wipe([])
  const [second = '', third = ''] = ['h2', 'h3'].map((host) => at.lab.host(host).layout.dataDir)
  cpSync(second, `${second}.bak`, { recursive: true })
  cpSync(`${third}/member`, `${third}/member.old`, { recursive: true })
  await startEmpty(['h2', 'h3'])
  const { history, next } = await at.act('etcd.survey')
  const aside = [`${second}.bak`, `${third}/member.old`]
  expect(history.copies.slice(1)).toMatchObject(
    aside.map((path) => ({ kind: 'directory', path, keys: expect.arrayContaining(['"old/4"']) })),
  )
  expect(next.runbook).toBe('etcd-recover')
  const { copies } = await at.act('recover.survey')
  expect(copies.filter((one: { aside?: object }) => one.aside)).toMatchObject(
    aside.map((path) => ({ path, standing: 'candidate', evidence: 'read' })),
  )
})

test('a copy that cannot be identified is named by the inventory check and before a restore', async () => {
  await startEmpty(['h2', 'h3'])
  const path = `${at.lab.host('h2').layout.dataDir}.bak`
  mkdirSync(`${path}/member/wal`, { recursive: true })
  writeFileSync(`${path}/member/wal/0000000000000000-0000000000000000.wal`, 'damaged')
  const doubt = `Could not identify the data in h2:${path}.`
  expect((await compareWithInventory(at.environment, 'demo')).unknown).toContain(doubt)
  const asked: unknown[] = []
  const answer = (question: unknown) => (asked.push(question), 'reject' as const)
  await countedRun(at.environment, 'etcd-restore-over', {}, { answer })
  expect(JSON.stringify(asked)).toContain(doubt)
})
