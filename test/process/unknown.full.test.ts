import { once } from 'node:events'
import { renameSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { campaignTest } from '../support/breadth.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { until } from '../support/until.ts'

/**
 * Tests how the inspection and the guards treat members that do not report their state or belong to a different
 * cluster.
 */

const hosts = ['h1', 'h2', 'h3']
let at: LabActions
let edit = (text: string): string => text

const inspect = () => at.act('etcd.inspect', { hash: false })
const untilHealthy = () => until('all to be healthy', async () => (await inspect()).healthy)
const refusal = (guard: string, message: RegExp) => ({
  details: [{ kind: 'refused', guard }],
  message: expect.stringMatching(message),
})

async function etcdctl(host: string, ...words: readonly string[]): Promise<void> {
  const endpoint = `--endpoints=http://127.0.0.1:${at.lab.host(host).clientPort}`
  const { code, output } = await at.lab.run(host, 'etcdctl', [endpoint, ...words])
  if (code !== 0) throw new Error(output)
}

async function unusedPorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

beforeAll(async () => {
  at = await startLabActions({ inventory: (text) => edit(text) })
})
afterEach(async () => {
  edit = (text) => text
  for (const host of hosts) {
    await at.lab.thaw(host).catch(() => undefined)
    await at.lab.run(host, 'etcd-start')
  }
  await untilHealthy()
})
afterAll(() => at?.close())

campaignTest(
  'frozen members are unknown to the worker, and their own hosts show that the quorum is lost',
  async () => {
    await Promise.all(['h1', 'h2'].map((host) => at.lab.freeze(host)))
    await until('h3 to have no leader', async () => (await inspect()).byName['etcd-3'].serves === 'no')
    expect(await at.act('etcd.quorum.check')).toMatchObject({ lost: true, verdict: 'yes', unseen: [] })
  },
)

test('members that run on other ports than the inventory says have not lost their quorum', async () => {
  const ports = await unusedPorts(8)
  edit = (text) => {
    const left = [...ports]
    return text.replace(/(?<=(?:client|peer)Port: )\d+/g, () => String(left.pop()))
  }
  await expect(at.act('service.stop', { host: 'h1' }, { quorum: 'lost' })).rejects.toMatchObject(
    refusal('living', /^Could not determine whether demo has lost quorum: etcd-1 on h1 may be running/),
  )
})

test('a member that was restored alone is a stray, and only it may be stopped', async () => {
  const { dataDir } = at.lab.host('h1').layout
  const snapshot = join(at.root, 'alone.db')
  await etcdctl('h2', 'snapshot', 'save', snapshot)
  await at.lab.run('h1', 'etcd-stop')
  renameSync(dataDir, `${dataDir}.kept`)
  try {
    await at.lab.run('h1', 'etcdutl', ['snapshot', 'restore', snapshot, '--data-dir', dataDir])
    await at.lab.run('h1', 'etcd-start')
    await until('both clusters to serve', async () => {
      const { strays, margin } = await inspect()
      return strays.length === 1 && margin === 0
    })
    await etcdctl('h1', 'put', 'only-there', '1')
    expect(await at.act('etcd.inspect')).toMatchObject({
      quorumLives: 'yes',
      strays: ['etcd-1'],
      voters: 3,
      agree: true,
    })
    expect(await at.act('etcd.keys.count', { prefix: 'only-there' })).toMatchObject({ keys: 0 })
    expect(await at.act('etcd.member.down', { member: 'etcd-1' })).toMatchObject({ down: true, stray: true })
    await expect(at.act('service.stop', { host: 'h2' })).rejects.toMatchObject(
      refusal('health', /etcd-1 is no longer part of this cluster/),
    )
    expect(await at.act('service.stop', { host: 'h1' })).toMatchObject({ state: 'stopped' })
  } finally {
    await at.lab.run('h1', 'etcd-stop')
    rmSync(dataDir, { recursive: true, force: true })
    renameSync(`${dataDir}.kept`, dataDir)
  }
})

campaignTest('a former cluster on hosts that were left out has no quorum to protect', async () => {
  const { clusterId } = await inspect()
  edit = (text) => {
    const document = parseDocument(text)
    const restored = { members: { 'etcd-1': 'h4' }, spares: [], leftOut: hosts, formerIds: [clusterId] }
    for (const [key, value] of Object.entries(restored)) document.setIn(['clusters', 'demo', key], value)
    return document.toString()
  }
  for (const host of ['h1', 'h2'])
    expect(await at.act('service.stop', { host })).toMatchObject({ state: 'stopped' })
})

campaignTest('a host that is off is unknown, and named for a person to acknowledge', async () => {
  await Promise.all(['h1', 'h2'].map((host) => at.lab.stopHost(host)))
  try {
    await until('h3 to have no leader', async () => (await inspect()).byName['etcd-3'].serves === 'no')
    expect(await at.act('etcd.quorum.check')).toMatchObject({
      lost: true,
      verdict: 'unknown',
      unseen: ['h1', 'h2'],
    })
  } finally {
    await Promise.all(['h1', 'h2'].map((host) => at.lab.startHost(host)))
  }
})

test('with access control that the inventory lacks, the quorum is unknown', async () => {
  await etcdctl('h1', 'user', 'add', 'root:lab-only')
  await etcdctl('h1', 'user', 'grant-role', 'root', 'root')
  await etcdctl('h1', 'auth', 'enable')
  try {
    await until('all to ask for a login', async () => (await inspect()).quorumLives !== 'yes')
    const seen = await inspect()
    expect(seen).toMatchObject({ quorumLives: 'unknown', quorumWhy: expect.stringMatching(/`auth`/) })
    expect(secrets.text(seen.quorumWhy)).toBe(seen.quorumWhy)
    await expect(at.act('service.stop', { host: 'h1' }, { quorum: 'lost' })).rejects.toMatchObject(
      refusal('living', /demo/),
    )
  } finally {
    await etcdctl('h1', '--user', 'root:lab-only', 'auth', 'disable')
  }
})
