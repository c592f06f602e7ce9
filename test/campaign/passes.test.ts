import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, expect, jest, test } from '@jest/globals'
import { Connection } from '../../activities/host/ssh/connection.ts'
import { offerVersion } from '../support/binaries.ts'
import { campaignTest } from '../support/breadth.ts'
import { countedRun, type Counting } from '../support/counted-run.ts'
import { eventually } from '../support/until.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { putBallast } from '../support/world.ts'

// Counts the work of each procedure: the hashes that members compute, the snapshots that they send, and how
// often programs on the hosts read the data, also from a pipe. `down` counts those reads while a member is
// down, or from the approval of a recovery until the members have started.

const bytes = 32 * 2 ** 20
let at: LabActions

async function startLab(minor: '3.5' | '3.6'): Promise<void> {
  await at?.close()
  at = await startLabActions({ minor, spares: 2 })
  const endpoints = at.lab.hosts.map(({ address, clientPort }) => `${address}:${clientPort}`)
  await putBallast({ endpoints }, bytes)
}
afterAll(() => at?.close())

/**
 * A process's count includes its exited children. Members are detached, so they are not counted. Source:
 * proc_pid_io(5).
 */
function readBelow(pid: string): number {
  try {
    const own = Number(/^rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)
    return children.reduce((sum, child) => sum + readBelow(child), own)
  } catch {
    return 0
  }
}

function readOnHosts(): number {
  const servers = execFileSync('pgrep', ['-f', `ssh-host/main.js --dir ${at.root}`], { encoding: 'utf8' })
  return servers.split('\n').reduce((sum, pid) => sum + (pid === '' ? 0 : readBelow(pid) / bytes), 0)
}

const logs = () => at.lab.hosts.flatMap(({ layout }) => filesIn(join(layout.etcdLog, '..'), /^etcd\.log$/))

const filesIn = (directory: string, name: RegExp): readonly string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => name.test(path))
    .map((path) => join(directory, path))

const sent = (): number =>
  logs().flatMap((log) => readFileSync(log, 'utf8').match(/"sending database snapshot to client"/g) ?? [])
    .length

/**
 * Counts whole passes only. Programs also read their libraries and scripts, which adds up to 0.4 of a pass during a
 * recovery's outage, and to more on a busy machine, where Quorate polls more often.
 */
const passes = Math.trunc

/** Counts and skips the reads that fill the page cache before a hash, because they would hide all others. */
function interceptCaching() {
  let count = 0
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its connection below.
  const { run } = Connection.prototype
  const spy = jest.spyOn(Connection.prototype, 'run').mockImplementation(function (
    this: Connection,
    argv,
    options,
  ) {
    if (!argv.includes('quorate-cache')) return run.call(this, argv, options)
    count++
    return run.call(this, ['true'], options)
  })
  return { count: () => count, end: () => spy.mockRestore() }
}

async function cost(runbook: string, inputs: Record<string, unknown>, counting?: Counting) {
  const before = { snapshots: sent(), reads: readOnHosts() }
  let down = 0
  const onOutage = (isDown: boolean) => void (down += isDown ? -readOnHosts() : readOnHosts())
  const caching = interceptCaching()
  const counted = countedRun(at.environment, runbook, inputs, { ...counting, onOutage })
  const { end, hashes } = await counted.finally(caching.end)
  return {
    end,
    hashes,
    cached: caching.count(),
    snapshots: sent() - before.snapshots,
    reads: passes(readOnHosts() - before.reads),
    down: passes(down),
  }
}

test('an upgrade compares the members before it and after each of them, and takes two backups', async () => {
  await startLab('3.5')
  const inputs = { version: await offerVersion(at, '3.6'), soak: '0s', ask: false }
  const upgrade = await cost('etcd-rolling-upgrade', inputs)
  expect(upgrade).toMatchObject({ end: { kind: 'done' }, hashes: 4 * 3 + 2, snapshots: 2, down: 0 })
  // Most of this is the SHA-256 of the binaries.
  expect(upgrade.reads).toBeLessThanOrEqual(51)
})

test('a restart compares the members before it, and after each of them', async () => {
  await startLab('3.6')
  const restart = await cost('etcd-rolling-restart', { soak: '0s', tryFirst: false })
  expect(restart).toMatchObject({ end: { kind: 'done' }, hashes: 4 * 3, snapshots: 0, reads: 0 })
  expect(restart.cached).toBeLessThanOrEqual(restart.hashes)
})

campaignTest('a backup compares the members, and hashes one of them at its revision', async () => {
  const backup = await cost('etcd-backup', {})
  expect(backup).toMatchObject({ end: { kind: 'done' }, hashes: 3 + 1, snapshots: 1 })
  // Five of these send the second copy through SSH and verify it.
  expect(backup.reads).toBeLessThanOrEqual(8)
})

test('a move makes its copy and its backup of one snapshot, on the new host', async () => {
  // The final copy must have something to send.
  const onCall = (action: string) => action === 'service.stop' && at.act('etcd.probe.write')
  const move = await cost('etcd-migrate-node', { member: 'etcd-3', to: 'h4', stable: '1s' }, { onCall })
  const outputs = { backupHost: 'h4', agree: true }
  expect(move).toMatchObject({ end: { kind: 'done', outputs }, hashes: 3 + 1 + 3, snapshots: 1 })
  // A WAL segment is as large as two databases. While the member is down, only its newest segment is read.
  expect(move.down).toBeLessThanOrEqual(8)
  expect(move.reads).toBeLessThanOrEqual(25)
})

test('a replacement reads the data only for its backup', async () => {
  const inputs = { member: 'etcd-2', to: 'h5', stable: '0s' }
  const replacement = await cost('etcd-replace-member', inputs)
  expect(replacement).toMatchObject({ end: { kind: 'done' }, hashes: 7 * 3 + 1, snapshots: 1, down: 0 })
  expect(replacement.reads).toBeLessThanOrEqual(8)
})

const members = ['h1', 'h4', 'h5']

test('a recovery leaves nothing after a no', async () => {
  for (const host of members) await at.lab.kill(host)
  const prepared = () =>
    at.lab.hosts.flatMap(({ layout }) => filesIn(layout.root, /(\.early\.etcd|restore\/counted[^/]*)$/))
  let whileAsked: readonly string[] = []
  const answer = () => {
    whileAsked = prepared()
    return 'reject' as const
  }
  expect(await cost('etcd-recover', { way: 'snapshot' }, { answer })).toMatchObject({
    end: { kind: 'rolledBack' },
  })
  expect(whileAsked.filter((path) => path.includes('.early'))).toHaveLength(3)
  expect(prepared()).toEqual([])
})

campaignTest('and after a yes, if the cluster has served meanwhile', async () => {
  const answer = async () => {
    for (const host of members) await at.lab.startHost(host)
    await eventually(async () => expect((await at.act('etcd.inspect'))['healthy']).toBe(true))
    for (const host of members) await at.lab.kill(host)
    return 'approve' as const
  }
  expect((await cost('etcd-recover', { way: 'snapshot' }, { answer })).end).toMatchObject({
    kind: 'rolledBack',
    failure: { message: expect.stringMatching(/has changed since.*newer entries/) },
    tally: { done: [] },
  })
})

test('after a yes, it reads the data no more until the members start', async () => {
  // The directories that earlier runs moved aside would be candidates, and are read too.
  for (const { layout } of at.lab.hosts)
    for (const name of readdirSync(dirname(layout.dataDir)))
      if (name.startsWith(basename(layout.dataDir)))
        rmSync(join(dirname(layout.dataDir), name), { recursive: true })
  const recovery = await cost('etcd-recover', { way: 'snapshot', stable: '2s' })
  expect(recovery).toMatchObject({ end: { kind: 'done' }, hashes: 3 + 1, snapshots: 1, down: 0 })
  expect(recovery.reads).toBeLessThanOrEqual(30)
})

test('neither does a recovery from a survivor', async () => {
  for (const host of members) await at.lab.kill(host)
  for (const host of members.slice(1)) rmSync(at.lab.host(host).layout.dataDir, { recursive: true })
  const recovery = await cost('etcd-recover', { way: 'survivor', stable: '2s' })
  expect(recovery).toMatchObject({ end: { kind: 'done' }, hashes: 3 + 1, snapshots: 1, down: 0 })
  expect(recovery.reads).toBeLessThanOrEqual(43)
})

test('a second distribution in a run finds the copies of the first', async () => {
  const { newest } = await at.act('backup.list')
  const asked = { host: newest.host, path: newest.path, to: ['h1', 'h4'] }
  const verified = async () => {
    const copies = await at.act('snapshot.distribute', asked)
    const { paths, sha256 } = copies
    return { copies, snapshot: await at.act('snapshot.verify', { host: 'h1', path: paths.h1, sha256 }) }
  }
  const first = await verified()
  const before = readOnHosts()
  expect(await verified()).toEqual(first)
  expect(readOnHosts() - before).toBeLessThan(0.5)
  await at.act('snapshot.discard', { hosts: ['h4'] })
  expect(await verified()).toEqual(first)
  expect(readFileSync(first.copies['paths'].h4).length).toBe(newest.sizeBytes)
})
