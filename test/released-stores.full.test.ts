import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals'
import { catalogue } from '../activities/catalogue.ts'
import { parseStaged } from '../activities/etcd/recovery/keys/staged.ts'
import { openBundle } from '../audit/verify/bundle-read.ts'
import { reportBuilder } from '../audit/report/build.ts'
import { markdownReport } from '../audit/report/markdown.ts'
import { listRecoveries } from '../audit/report/recoveries.ts'
import type { Verification } from '../audit/record/store.ts'
import { removeRuns } from '../audit/verify/retention.ts'
import { seal } from '../audit/verify/seal.ts'
import { openSealKey } from '../audit/verify/seal-key.ts'
import { openSqliteStore } from '../audit/record/sqlite.ts'
import { verify } from '../audit/verify/verify.ts'
import { openChatStore } from '../chatops/core/store.ts'
import { readPlan } from '../client/plan-file.ts'
import { setBackup } from '../lab/object-store.ts'
import { loadOwn } from '../worker/runbooks/own-actions.ts'
import { restored } from './support/changes.ts'
import { quorate } from './support/command.ts'
import { startLabActions } from './support/lab-actions.ts'
import { all, record } from './support/record.ts'
import { openFile } from './support/sqlite-file.ts'
import { Readable } from 'node:stream'
import { collect } from '../activities/common/in-order.ts'

/**
 * The files in `released/` were written by the release 004bc7e, and those in a directory by the release that it is named
 * after. This version must read and extend them.
 */

let directory: string
const file = (name: string): string => join(directory, name)
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-released-'))
  cpSync(join(__dirname, 'released'), directory, { recursive: true })
  // Git does not store this mode.
  chmodSync(file('seal.pem'), 0o600)
})
afterEach(() => rmSync(directory, { recursive: true }))

test('a record can be verified, extended and sealed', async () => {
  const key = openSealKey(file('seal.pem'))
  const store = openSqliteStore(file('record.db'))
  const { runs } = await store.runs({})
  expect(runs.map(({ run, ended }) => [run, ended?.outcome])).toEqual([
    ['sealed', 'done'],
    ['open', undefined],
  ])
  const events = await all(store.events('sealed'))
  expect(events).toHaveLength(7)
  expect(events[0]?.event.data).toMatchObject({ reason: 'größer als früher' })
  const printed = events.flatMap(({ event }) => (event.name === 'command.done' ? [event.data.stdout] : []))
  const blob = await store.blob(printed.at(-1)?.blob ?? '')
  expect(Buffer.from(blob ?? []).toString()).toBe('a line\n'.repeat(200))

  await store.notes.add('inventory', 'a note')
  expect(await store.notes.read('inventory')).toEqual([{ n: 1, text: 'a note' }])
  await record(store, { run: 'new' })
  await seal(store, 'new', key)
  expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({ ok: true, wrong: [] })
  const removing = { what: { runs: ['sealed'] }, dryRun: true, reason: 'a year is over', by: 'gc' }
  expect(JSON.stringify(await removeRuns(store, key, removing))).toContain('the regulator asks')
  await store.close()

  // The database file alone must be complete.
  rmSync(file('record.db-wal'), { force: true })
  const copy = openFile(file('record.db'))
  expect(copy.prepare('select count(distinct run) from events').pluck().get()).toBe(3)
  copy.close()
})

test('a record has no changes of the inventory, also for a reader', async () => {
  const store = openSqliteStore(file('record.db'), { readOnly: true })
  expect(await store.notes.read('inventory')).toEqual([])
  await store.close()
})

test('a bundle can be verified', async () => {
  const key = openSealKey(file('seal.pem'))
  const verified = await verify(await openBundle(file('sealed.quorate')), { trusted: [key.publicKey] })
  expect(verified).toMatchObject({ ok: true, events: 7, wrong: [] })
})

// Each run followed a backup, nine more writes and the loss of the data, at `lostMs` on the test's clock.
test.each([
  ['635f835/recovery-from-snapshot', 1_798_289_782_703, 'snapshot'],
  ['635f835/recovery-from-survivor', 1_798_289_807_630, 'survivor'],
  ['recovery-from-survivor', 1_798_290_940_869, 'survivor'],
])('the record of %s gets a true report', async (name, lostMs, kind) => {
  const bundle = await openBundle(file(`${name}.quorate-audit`))
  const builder = reportBuilder()
  for await (const { text } of bundle.eventRows(bundle.run ?? '')) builder.add(JSON.parse(String(text)))
  const report = builder.report(await verify(bundle))
  const { recovery, cluster, margin = [], answer, verification } = report ?? {}
  expect(verification?.wrong).toEqual([])
  expect(recovery?.stopped.earliestMs).toBeLessThan(lostMs)
  expect(recovery?.stopped.latestMs).toBeGreaterThan(lostMs)
  expect(recovery?.source?.kind).toBe(kind)
  expect([margin[0]?.margin, margin.at(-1)?.margin]).toEqual([-2, 1])
  expect(cluster?.before.members.map(({ healthy }) => healthy)).toEqual([false, false, false])
  expect(answer?.lost[0]).toMatch(/^an unknown number of writes/)
  const [ticket] = markdownReport(report as never, 0).split('\n---\n')
  expect(ticket).toMatch(
    /the disks are gone.*grace.*approve.*data missing.*Write outage\*\*: at least .*new cluster ID/s,
  )
  // Only the recoveries from a survivor had a probe. Their approval alone took five seconds.
  expect(answer?.availability?.writes.longestGapMs ?? Infinity).toBeGreaterThan(5000)
  expect(ticket).not.toMatch(/unavailable never|none failed/)
})

test('a record that a release sealed without its steps is incomplete', async () => {
  const bundle = await openBundle(file('635f835/recovery-from-snapshot.quorate-audit'))
  const store = openSqliteStore(file('refilled.db'))
  for await (const { content } of bundle.blobRows()) await store.putBlob(content as Uint8Array)
  for await (const { text } of bundle.eventRows(bundle.run ?? '')) {
    const { v: _v, seq: _seq, ...event } = JSON.parse(String(text))
    if (event.action === undefined) await store.append([event])
  }
  await seal(store, bundle.run ?? '', openSealKey(file('seal.pem')))
  const isIncomplete = ({ notes }: Verification) => notes.some(({ incomplete }) => incomplete)
  expect([await verify(bundle), await verify(store)].map(isIncomplete)).toEqual([false, true])
  expect((await listRecoveries(store, {})).recoveries).toMatchObject([{ incomplete: true, planned: null }])
  await store.close()
})

test('a chat store contains its people, events and messages', () => {
  const { people, platform, close } = openChatStore(file('chat.db'))
  expect(people.operatorOf('matrix:@ada:example.org')).toBe('ada')
  expect(people.attempts(9)).toMatchObject([{ text: 'abort all', why: 'is nobody here' }])
  const matrix = platform('matrix')
  expect(matrix.open().map(({ id }) => id)).toEqual(['$2'])
  expect(matrix.cursor()).toBe('s42')
  expect([matrix.posted('key-1'), matrix.posted('key-2'), matrix.posted('key-3')]).toEqual([
    { id: '$m1' },
    'begun',
    undefined,
  ])
  expect(matrix.keyOf('$m1')).toBe('key-1')
  expect(matrix.kept('followed').get('run-1')).toMatchObject({ status: '$m1' })
  matrix.done('$2')
  expect(matrix.open()).toEqual([])
  close()
  expect(existsSync(file('chat.db'))).toBe(true)
})

test('own actions and a kind can be loaded', async () => {
  const { actions, kinds, problems } = loadOwn([file('635f835/actions')], catalogue)
  expect(problems).toEqual([])
  expect([actions.length, kinds.length]).toEqual([3, 1])
})

test('a backup is found and verified', async () => {
  const backup = `\n    backup: { host: h1, directory: ${file('635f835/backup')} }`
  const actions = await startLabActions({
    members: 1,
    spares: 0,
    inventory: (text) => text.replace(/^ {2}demo:.*$/m, (line) => `${line}${backup}`),
  })
  try {
    const { backups } = await actions.act('backup.list')
    expect(backups).toMatchObject([{ revision: 2, keys: 5 }])
    expect(await actions.act('snapshot.verify', { host: 'h1', path: backups[0].path })).toMatchObject({
      ok: true,
      revision: 2,
    })
  } finally {
    await actions.close()
  }
})

describe.each([
  ['bb3342c8', '3e19101862818cb1', '830713e85de5034e4a2395cc168958a24b87c3008984b36bb837f9c66a8d76b2'],
  ['73336c69', '9c4e22242f4140fc', '691a51b2311a4d9f10043e63ebec94096d2ff210f6812705688700b204fc4295'],
  ['c3240740', '3eb40dd1d12aa485', 'd85c5acaf2077d1ef977b8dceff72966a94988207135f6a751051b40a3fad8a1'],
])('what %s stored', (commit, clusterId, snapshotDigest) => {
  beforeEach(() => void execFileSync('tar', ['-xzf', file(`${commit}/stored.tar.gz`), '-C', directory]))

  test('the audit log is intact, has a report of each run and the move in its inventory, and can be extended', async () => {
    const key = openSealKey(file('state/audit/seal.pem'))
    const store = openSqliteStore(file('state/audit/record.db'))
    const reported = new Set<string>()
    for (const { run, began } of (await store.runs({})).runs) {
      const builder = reportBuilder()
      for (const { event } of await all(store.events(run))) builder.add(event)
      reported.add(`${began?.runbook} ${builder.report()?.answer.outcome}`)
    }
    for (const runbook of ['etcd-recover', 'etcd-migrate-node', 'etcd-restore-keys', 'quorateIncident'])
      expect(reported).toContain(`${runbook} done`)
    expect(JSON.stringify(await store.notes.read('inventory'))).toContain('h4')
    await record(store, { run: 'new' })
    await seal(store, 'new', key)
    expect(await verify(store, { trusted: [key.publicKey] })).toMatchObject({
      ok: true,
      wrong: [],
      notes: [],
    })
    await store.close()
  })

  test('a bundle can be verified', async () => {
    const trusted = [openSealKey(file('state/audit/seal.pem')).publicKey]
    const bundle = await openBundle(file(`${commit}/recovery.quorate-audit`))
    expect(await verify(bundle, { trusted })).toMatchObject({ ok: true, wrong: [], notes: [] })
  })

  test('a plan can be read', () => {
    const { plan, pin } = readPlan(readFileSync(file(`${commit}/move.plan.json`), 'utf8'), 'the plan')
    expect(plan).toMatchObject({ runbook: 'etcd-migrate-node', given: { member: 'etcd-1', to: 'h4' } })
    expect(pin.fingerprint).toMatchObject({ clusterId })
  })

  test('the chat store has its people, its refusals and the run that it follows', () => {
    const { people, platform, close } = openChatStore(file(`${commit}/chat.db`))
    expect(people.all()).toMatchObject([{ operator: 'ada', account: expect.stringMatching(/^slack:/) }])
    expect(people.attempts(9)).toMatchObject([{ text: 'runs' }])
    const [followed] = platform('slack').kept('followed').all()
    const questions = platform('slack').kept('asking').all()
    expect(questions).toMatchObject([{ value: { run: followed?.value.run, step: 'consent', ask: 1 } }])
    close()
  })

  test('encrypted backups with their changes, staged keys and the jobs on a host are usable', async () => {
    const settings = {
      host: 'h1',
      directory: file('backups'),
      identity: file('backup.key'),
      continuous: true,
    }
    const actions = await startLabActions({ members: 1, spares: 0, cluster: 'steady' })
    try {
      setBackup(actions.lab.inventory, settings, 'steady')
      const { workDir } = actions.lab.host('h1').layout
      cpSync(file('work-of-h6'), workDir, { recursive: true, verbatimSymlinks: true })

      const listed = await quorate(['backups', '--verify', '--json', '--inventory', actions.lab.inventory])
      expect([listed.code, JSON.parse(listed.out)]).toMatchObject([
        0,
        { clusters: [{ backups: [{ revision: 2, state: 'sound' }], latest: { revision: 6, problems: [] } }] },
      ])

      const host = actions.environment.hosts(actions.inventory()).host('h1')
      const [staged = ''] = readdirSync(join(workDir, 'keys'))
      const bytes = readFileSync(join(workDir, 'keys', staged))
      const keys = await collect(parseStaged(Readable.from([bytes]), staged, JSON.parse(String(bytes))))
      expect(keys.map(({ value }) => String(value))).toEqual([
        'after-the-upgrade',
        'in-the-changes',
        'in-the-snapshot',
      ])

      // A finished job returns its output and does not run again. Its symlink identifies the host, which was h6.
      const job = readdirSync(join(workDir, 'jobs')).find((name) => name.endsWith('.backup')) ?? ''
      rmSync(join(workDir, 'jobs', job, 'host'))
      symlinkSync('@h1', join(workDir, 'jobs', job, 'host'))
      const { stdout } = await host.job(job, { argv: ['false'] })
      expect(stdout).toContain(snapshotDigest)
    } finally {
      await actions.close()
    }
  })
})

test('timelines and merged changes are usable without any data on the hosts', async () => {
  execFileSync('tar', ['-xzf', file('timeline-1/backups.tar.gz'), '-C', directory])
  const { marks, lost } = JSON.parse(readFileSync(file('witness.json'), 'utf8'))
  const actions = await startLabActions({ members: 1 })
  try {
    await actions.lab.kill('h1')
    rmSync(actions.lab.host('h1').layout.dataDir, { recursive: true })
    setBackup(actions.lab.inventory, { host: 'h2', directory: file('backups'), continuous: true })
    // The destination also contains the backups of a second cluster.
    for (const { time, keys } of [marks.at(0), marks.at(-1)])
      expect(await restored(actions, { time })).toEqual({
        keys,
        point: expect.objectContaining({ ownership: 'unknown' }),
      })
    await expect(restored(actions, { time: lost[0] })).rejects.toThrow(
      /nearest earlier one is .*revision=.*nearest later time is .*time=/,
    )
  } finally {
    await actions.close()
  }
})
