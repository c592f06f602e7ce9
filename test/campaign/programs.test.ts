import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createBinaryFinder, type EtcdBinaries } from '../../lab/programs/binaries.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { until } from '../support/until.ts'

/** Three members on one machine share a binDir. The spare h4 has its own binaries. */

let lab: LabActions
let root: string
let old: EtcdBinaries
let next: EtcdBinaries
let settings: { versionsDir: boolean; binaries: boolean }
const hosts = ['h1', 'h2', 'h3']

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'quorate-programs-'))
  const finder = createBinaryFinder()
  ;[old, next] = await Promise.all([finder.etcd('3.5'), finder.etcd('3.6')])
  settings = { versionsDir: true, binaries: true }
  mkdirSync(join(root, 'binaries'))
  symlinkSync(dirname(next.etcd), join(root, 'binaries', next.version))
  symlinkSync(dirname(old.etcd), join(root, 'current'))
  lab = await startLabActions({
    minor: '3.5',
    inventory: (text) =>
      text
        .replace(/^( +)binDir: (.*)/gm, (line, indent: string, path: string) => {
          if (!path.includes('/h4/'))
            return `${indent}binDir: ${root}/current\n${indent}versionsDir: ${root}/versions`
          return settings.versionsDir ? `${line}\n${indent}versionsDir: ${root}/spare` : line
        })
        .replace(/^( +)members:/m, settings.binaries ? `$1binaries: ${root}/binaries\n$1members:` : '$&'),
  })
  for (const host of hosts) {
    const program = join(lab.lab.host(host).layout.bin, 'etcd')
    rmSync(program)
    symlinkSync(join(root, 'current/etcd'), program)
  }
})
afterAll(async () => {
  await lab?.close()
  rmSync(root, { recursive: true, force: true })
})

async function restart(host: string, change: () => Promise<unknown>): Promise<readonly string[]> {
  await lab.act('service.stop', { host })
  await change()
  await lab.act('service.start', { host })
  const look = () => lab.act('etcd.inspect', { hash: false })
  await until('a healthy cluster', async () => (await look())['healthy'] === true, 60_000, 200)
  const { members } = await look()
  return hosts.map((name) => members.find((one: { host: string }) => one.host === name).version)
}
const upgrade = (host: string) =>
  restart(host, () => lab.act('etcd.binary.switch', { host, version: next.version }))
const takeBack = (host: string) => restart(host, () => lab.act('etcd.binary.restore', { host }))

test('the check says that a restart of any member would upgrade it', async () => {
  expect(await lab.act('etcd.upgrade.check', { version: next.version })).toMatchObject({
    problems: [],
    warnings: [expect.stringMatching(/share the same binaries/)],
  })
})

test('members with one binDir are upgraded one after another, and taken back', async () => {
  const [a, b] = [old.version, next.version]
  await lab.act('etcd.binary.stage', { version: b })
  expect(readdirSync(join(root, 'versions'))).toEqual([b])
  expect(readdirSync(join(root, 'versions', b)).toSorted()).toEqual([
    '.quorate-staged',
    'etcd',
    'etcdctl',
    'etcdutl',
  ])
  expect(await upgrade('h1')).toEqual([b, a, a])
  expect(await upgrade('h2')).toEqual([b, b, a])
  expect(await takeBack('h2')).toEqual([b, a, a])
  expect(await takeBack('h1')).toEqual([a, a, a])
  await upgrade('h1')
  await upgrade('h2')
  expect(await upgrade('h3')).toEqual([b, b, b])
})

const match = () => lab.act('etcd.binary.match', { host: 'h4', from: 'h1' }, { run: 'match' })
const restore = () => lab.act('etcd.binary.restore', { host: 'h4' }, { run: 'match' })

test('an old spare is refused without the programs, and the undo succeeds', async () => {
  settings = { versionsDir: true, binaries: false }
  await expect(match()).rejects.toMatchObject({
    details: [{ kind: 'refused' }],
    message: expect.stringMatching(/h4 has etcd 3\.5.*h1 has 3\.6.*not on the worker's machine/),
  })
  expect(await restore()).toEqual({ version: old.version })
})

test("an old spare gets the members' version once, and gives it back", async () => {
  settings = { versionsDir: true, binaries: true }
  expect(await match()).toEqual({ version: next.version, former: old.version, changed: true })
  expect(await match()).toEqual({ version: next.version, former: next.version, changed: false })
  expect(await restore()).toEqual({ version: old.version })
})
