import { existsSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { madeByFile } from '../../activities/etcd/access/host/made-by-run.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

/** etcd.restore uses the result of etcd.restore.stage only if it is complete and was created from the same inputs. */

const lost = { quorum: 'lost' } as const
const hosts = ['h1', 'h2', 'h3']
let at: LabActions
let snapshot: string

beforeAll(async () => {
  at = await startLabActions({ spares: 0 })
  snapshot = (await at.act('etcd.backup'))['path']
  for (const host of hosts) {
    await at.lab.kill(host)
    await at.lab.run(host, 'etcd-disable')
    await at.act('dir.setAside', { host })
  }
})
afterAll(() => at.close())

const memberOn = (host: string) => host.replace('h', 'etcd-')
const seatOn = (host: string) =>
  `${memberOn(host)}=http://${at.lab.host(host).address}:${at.lab.host(host).peerPort}`
const inputs = (host: string, bumpBy = 100) => ({
  host,
  member: memberOn(host),
  path: snapshot,
  bumpBy,
  initialCluster: hosts.map(seatOn).join(','),
})
const stage = async (host: string): Promise<string> =>
  (await at.act('etcd.restore.stage', inputs(host), lost))['path']
const database = (directory: string) => statSync(join(directory, 'member/snap/db')).ino

test('a runbook that keeps the quorum may not stage a restore', async () => {
  await expect(at.act('etcd.restore.stage', inputs('h1'))).rejects.toThrow(
    /not marked for use on a cluster that has lost/,
  )
})

test('complete data is renamed', async () => {
  const staged = await stage('h1')
  const file = database(staged)
  const { path, bumpedBy } = await at.act('etcd.restore', inputs('h1'), lost)
  expect([database(path), bumpedBy, existsSync(staged)]).toEqual([file, 100, false])
})

test('incomplete data is left alone, because its job may still run', async () => {
  const staged = await stage('h2')
  rmSync(join(staged, madeByFile))
  const { path } = await at.act('etcd.restore', inputs('h2'), lost)
  expect(database(path)).not.toBe(database(staged))
})

test('data from other inputs is not used, and snapshot.discard removes it', async () => {
  const staged = await stage('h3')
  const { path, bumpedBy } = await at.act('etcd.restore', inputs('h3', 200), lost)
  await at.act('snapshot.discard', { hosts })
  expect([bumpedBy, existsSync(path), existsSync(staged)]).toEqual([200, true, false])
})

test('a database that was cut short meanwhile is restored again', async () => {
  rmSync(at.lab.host('h3').layout.dataDir, { recursive: true })
  const file = join(await stage('h3'), 'member/snap/db')
  truncateSync(file, 4096)
  const { path } = await at.act('etcd.restore', inputs('h3'), lost)
  expect(statSync(join(path, 'member/snap/db')).size).toBeGreaterThan(4096)
})
