import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { snapshotBytes } from '../../activities/etcd/backup/snapshots/snapshot.ts'
import { createEtcdClient } from '../../lab/etcd-client.ts'
import { whyNoHostsLab } from '../../lab/hosts/requirements.ts'
import { quorate } from '../support/command.ts'
import { ageSettings } from '../support/keys.ts'
import { actionRunner, type LabActions, startLabActions } from '../support/lab-actions.ts'
import { setBackup } from '../support/object-store.ts'

/** Tests what backups do without configuration, on one member (h1) and two spares. */

let at: LabActions
let original: string
const run = { isUnsigned: false, hasEnded: true, cluster: 'demo' }
/** Nothing connects to the members that `crowd` adds. */
let port = 0
const day = 86_400_000

beforeAll(async () => {
  at = await startLabActions({ members: 1, spares: 2 })
  original = fs.readFileSync(at.lab.inventory, 'utf8')
  const runs = {
    open: async () => [],
    idOf: async () => undefined,
    latest: async () => [],
    actionsOf: async () => [],
    originOf: async () => run,
  }
  const act = actionRunner({ ...at.environment, runs })
  at = { ...at, act: act as LabActions['act'] }
})
afterEach(() => {
  fs.writeFileSync(at.lab.inventory, original)
  for (const path of [...['h1', 'h2', 'h3'].map(backupsOn), join(at.root, 'state')])
    fs.rmSync(path, { recursive: true, force: true })
})
afterAll(() => at?.close())

const backupsOn = (host: string) => join(at.lab.host(host).layout.workDir, 'backups')
const hostsOf = (copies: readonly string[]) => copies.map((copy) => copy.split(':')[0])
const pathOf = (copy: string) => copy.slice(copy.indexOf(':') + 1)

function edit(change: (document: ReturnType<typeof parseDocument>) => unknown): void {
  const document = parseDocument(fs.readFileSync(at.lab.inventory, 'utf8'))
  change(document)
  fs.writeFileSync(at.lab.inventory, document.toString())
}

/** Takes a backup after a write, and returns its copies. `over` changes the manifests. */
async function backUp(ageDays = 0, over: object = {}): Promise<readonly string[]> {
  const { address, clientPort } = at.lab.host('h1')
  const client = createEtcdClient(`${address}:${clientPort}`)
  await client.putAll([['key', randomUUID()]])
  client.close()
  const copies: string[] = (await at.act('etcd.backup'))['copies']
  const takenAt = new Date(Date.now() - ageDays * day).toISOString()
  for (const file of copies.map((copy) => `${pathOf(copy)}.json`)) {
    const manifest = { ...JSON.parse(fs.readFileSync(file, 'utf8')), takenAt, endedAt: takenAt, ...over }
    fs.writeFileSync(file, JSON.stringify(manifest))
  }
  return copies
}

/** Gives a host a member of another cluster, whose database would not fit on any disk again. */
function crowd(host: string): void {
  const dataDir = join(at.root, `huge-${host}`)
  fs.mkdirSync(join(dataDir, 'member', 'snap'), { recursive: true })
  fs.writeFileSync(join(dataDir, 'member', 'snap', 'db'), '')
  fs.truncateSync(join(dataDir, 'member', 'snap', 'db'), 2 ** 43)
  edit((document) => {
    const alias = { ...document.toJS().hosts[host] }
    document.setIn(['hosts', `${host}x`], {
      ...alias,
      etcd: { ...alias.etcd, dataDir, clientPort: ++port, peerPort: ++port },
    })
    document.setIn(['clusters', `huge-${host}`], { members: { one: `${host}x` } })
  })
}

test('a backup is on two hosts, unless the inventory names one', async () => {
  expect(await at.act('etcd.backup')).toMatchObject({
    copies: [/^h1:/, /^h2:/].map((one) => expect.stringMatching(one)),
    missed: [],
  })
  expect(hostsOf((await at.act('etcd.backup', { onSpare: true }))['copies'])).toEqual(['h2', 'h3'])
  setBackup(at.lab.inventory, { directory: join(at.root, 'shared'), host: 'h3' })
  expect(hostsOf(await backUp())).toEqual(['h3'])
  crowd('h3')
  await expect(at.act('etcd.backup')).rejects.toThrow(/Not enough free space on h3 .*etcd's WAL/)
  expect(hostsOf((await at.act('etcd.backup', { orOnMember: true }))['copies'])).toEqual(['h1', 'h2'])
})

test('a host whose space etcd needs is passed over, as the source and for the second copy', async () => {
  crowd('h2')
  expect(hostsOf(await backUp())).toEqual(['h1', 'h3'])
  fs.writeFileSync(at.lab.inventory, original)
  crowd('h1')
  expect(hostsOf(await backUp())).toEqual(['h2', 'h3'])
  crowd('h2')
  crowd('h3')
  await expect(at.act('etcd.backup')).rejects.toThrow(/Not enough free space on h1/)
})

test('without a second machine, the worker has the copy, which is listed, restored and pruned', async () => {
  edit((document) => {
    const { h1, h2 } = document.toJS().hosts
    document.setIn(['hosts', 'alias'], { ...h1, etcd: h2.etcd, workDir: join(at.root, 'alias') })
    document.setIn(['clusters', 'demo', 'spares'], ['alias'])
  })
  const [first, second] = [await backUp(), await backUp()]
  expect(hostsOf(first)).toEqual(['h1', '@worker'])
  const { backups } = await at.act('backup.list', { verify: 9 })
  expect(backups.filter(({ state }: { state: string }) => state === 'sound')).toHaveLength(4)
  const listed = await quorate(['backups', '--inventory', at.lab.inventory], {
    QUORATE_STATE: join(at.root, 'state'),
  })
  expect(listed.out).toContain('@worker')
  const sending = { host: '@worker', path: pathOf(second[1] ?? ''), to: ['h1'] }
  const { paths, sha256 } = await at.act('snapshot.distribute', sending, { run: 'own' })
  expect(await at.act('snapshot.verify', { host: 'h1', path: paths.h1, sha256 })).toMatchObject({ ok: true })
  await at.act('snapshot.discard', { hosts: ['h1'] }, { run: 'own' })
  setBackup(at.lab.inventory, { directory: backupsOn('h1'), keep: 1 })
  const { removed } = await at.act('backup.prune')
  expect(new Set(removed.map(pathOf))).toEqual(new Set(first.map(pathOf)))

  fs.rmSync(join(at.root, 'state'), { recursive: true })
  fs.writeFileSync(join(at.root, 'state'), '')
  expect((await at.act('etcd.backup'))['missed']).toEqual([
    expect.stringMatching(/only one copy, on h1\. alias is the same machine as h1\./),
  ])
})

test('retention is by age, and only etcd-clean-up removes what an earlier version kept', async () => {
  const [legacy, expired, monthOld, future] = [
    await backUp(200, { prunable: undefined }),
    await backUp(100),
    await backUp(30),
    await backUp(-400),
  ]
  const asked = { olderThanMs: day, kinds: ['backup'] }
  expect(await at.act('backup.prune')).toMatchObject({ removed: [], problems: [] })
  expect((await at.act('etcd.leftovers.list', asked))['items']).toEqual(
    expect.arrayContaining([expect.objectContaining({ kind: 'backup', keep: 'newest' })]),
  )
  for (let count = 0; count < 7; count++) await backUp()
  expect(await at.act('backup.prune')).toMatchObject({
    removed: expired,
    kept: expect.arrayContaining([...legacy, ...monthOld, ...future]),
    problems: [],
  })
  expect((await at.act('etcd.leftovers.list', { olderThanMs: day }))['removable']).toEqual([])
  const { removable } = await at.act('etcd.leftovers.list', asked)
  expect(removable).toEqual(legacy)
  await at.act('etcd.leftovers.remove', { ...asked, paths: [...removable, ...monthOld] })
  expect([...legacy, ...monthOld].map((copy) => fs.existsSync(pathOf(copy)))).toEqual([
    false,
    false,
    true,
    true,
  ])
}, 240_000)

/** Needs permission to mount a small file system. */
const withMounts = whyNoHostsLab() === undefined ? test : test.skip

withMounts(
  'a full destination is thinned, but not below seven, and not of its history by an unsigned run',
  async () => {
    const disk = join(at.root, 'small')
    fs.mkdirSync(disk)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=20m', 'small', disk])
    const sizeOf = ([copy = '']: readonly string[]) => fs.statSync(pathOf(copy)).size
    const leaveFree = (bytes: number) => {
      const { bavail, bsize } = fs.statfsSync(disk)
      fs.appendFileSync(join(disk, 'other'), Buffer.alloc(bavail * bsize - bytes))
    }
    try {
      setBackup(at.lab.inventory, { host: 'h3', directory: disk })
      const oldest = await backUp(5)
      for (let count = 0; count < 6; count++) await backUp()
      // The database grows by whole pages, at moments that depend on when etcd commits.
      leaveFree(snapshotBytes(sizeOf(await backUp())) - Math.floor(sizeOf(oldest) / 2))
      run.isUnsigned = true
      await expect(at.act('etcd.backup')).rejects.toThrow(/Not enough free space on h3/)
      run.isUnsigned = false
      expect(await at.act('etcd.backup')).toMatchObject({ thinned: oldest, missed: [] })
      fs.appendFileSync(join(disk, 'other'), Buffer.alloc(2 ** 20))
      await expect(at.act('etcd.backup')).rejects.toThrow(/Not enough free space on h3/)
      expect((await at.act('backup.list'))['backups']).toHaveLength(8)
    } finally {
      execFileSync('umount', [disk])
    }
  },
  240_000,
)

test('with recipients, manifests name no keys, and leftover snapshots are encrypted and restorable', async () => {
  const { address, clientPort, layout } = at.lab.host('h1')
  const ctl = (...words: string[]) =>
    execFileSync(join(layout.bin, 'etcdctl'), [`--endpoints=${address}:${clientPort}`, ...words]).toString()
  ctl('put', 'secret-name', 'x', `--lease=${ctl('lease', 'grant', '600').split(' ')[1]}`)
  const [plain = ''] = await backUp()
  const key = randomUUID()
  const { paths } = await at.act(
    'snapshot.distribute',
    { host: 'h1', path: pathOf(plain), to: ['h2'] },
    { run: key },
  )
  const survivor = (of: string) => join(backupsOn('h1'), `demo-survivor-h1-${of}.db`)
  for (const one of [key, 'this']) fs.copyFileSync(pathOf(plain), survivor(one))
  setBackup(at.lab.inventory, {
    directory: join(at.root, 'sealed'),
    host: 'h3',
    ...(await ageSettings(at.root)),
  })

  run.hasEnded = false
  const { manifest } = await at.act('etcd.backup')
  expect([paths.h2, survivor(key)].map(fs.existsSync)).toEqual([true, true])
  expect(fs.readFileSync(manifest, 'utf8')).not.toContain('secret-name')
  // An output goes into the audit log, so only a recovery, which shows the names, decrypts them.
  expect(JSON.stringify((await at.act('backup.list'))['newest'])).not.toContain('secret-name')
  expect(JSON.stringify((await at.act('recover.survey'))['leased'])).toContain('secret-name')

  run.hasEnded = true
  expect((await at.act('etcd.backup'))['missed']).toEqual([])
  expect(await at.act('survivor.encrypt', { hosts: ['h1', 'h2'] }, { run: 'this' })).toEqual({
    path: `${survivor('this')}.age`,
  })
  expect([dirname(paths.h2), survivor(key), survivor('this')].filter(fs.existsSync)).toEqual([])
  const left = [
    ['h1', `${survivor(key)}.age`],
    ['h2', `${paths.h2.replace(/\/(?=[^/]+$)/, '.')}.age`],
  ] as const
  for (const [host, path] of left) {
    const sent = await at.act('snapshot.distribute', { host, path, to: ['h3'] }, { run: host })
    expect(fs.readFileSync(sent['paths'].h3).equals(fs.readFileSync(pathOf(plain)))).toBe(true)
  }
})
