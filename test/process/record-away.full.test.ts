import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { readAnchors } from '../../audit/verify/anchor-line.ts'
import { openSqliteStore } from '../../audit/record/sqlite.ts'
import { verify } from '../../audit/verify/verify.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, workerProcess, type World } from '../support/world.ts'
import { describeRun } from '../../client/run.ts'
import { campaignTest } from '../support/breadth.ts'

/** Tests a worker that cannot write its audit log because the disk is full or the path is invalid. */

const runbook = `runbook: 1
name: stop-start
title: Stop a member, and start it
inputs:
  cluster: { type: cluster }
  host: { type: host }
cluster: \${{ inputs.cluster }}
steps:
  - uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
  - uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
`

const directory = mkdtempSync(join(tmpdir(), 'quorate-record-away-'))
const anchors = join(directory, 'anchors.log')
let world: World
beforeAll(async () => {
  writeFileSync(join(directory, 'stop-start.yaml'), runbook)
  world = await startWorld({
    spares: 0,
    settings: { QUORATE_RUNBOOKS: directory, QUORATE_ANCHORS: `file:${anchors}` },
  })
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})

const start = (host: string) =>
  startRun(world.connection, 'stop-start', { cluster: 'demo', host }, { by: 'ada', reason: 'to see' })
const runsOn = async (host: string): Promise<boolean> => (await world.lab.run(host, 'etcd-status')).code === 0

const onLinux = process.platform === 'linux' ? test : test.skip

onLinux('on a full disk a run changes nothing and continues once there is space', async () => {
  const limitFileSize = (bytes: string): void =>
    void execFileSync('prlimit', ['--pid', String(world.worker.pid()), `--fsize=${bytes}:unlimited`])
  limitFileSize('4096')
  const run = await start('h1')
  await until('the run to wait for the audit log', async () =>
    (await describeRun(world.connection, run.id)).progress.some(({ auditOutage }) =>
      auditOutage?.includes('record.db'),
    ),
  )
  expect(await runsOn('h1')).toBe(true)
  limitFileSize('unlimited')
  await run.result()
  const names = (await recordedEvents(recordOf(world), run.id)).map(({ name }) => name)
  expect(names).toEqual(expect.arrayContaining(['record.interrupted', 'guard.passed', 'command.done']))
  const events = await recordedEvents(recordOf(world), run.id)
  const done = ofName(events, 'action.done').map(({ action }) => action)
  expect(done).toEqual(['service.stop', 'service.start'])
})

test('the worker seals and anchors the record of a run that ended, and both verify', async () => {
  const run = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' }, { by: 'ada' })
  await run.result()
  const anchored = () => (existsSync(anchors) ? readAnchors(readFileSync(anchors, 'utf8')) : [])
  const events = await recordedEvents(recordOf(world), run.id)
  const key = events[0]?.run ?? ''
  await until('the seal to be anchored', () => Promise.resolve(anchored().some((one) => one.run === key)))
  const store = openSqliteStore(recordOf(world).place, { readOnly: true })
  try {
    const { runs } = await store.runs({ run: key })
    expect(runs).toMatchObject([{ ended: { outcome: 'done' }, sealed: runs[0]?.events }])
    const trusted = [readFileSync(join(dirname(recordOf(world).place), 'seal.pem.pub'), 'utf8')]
    const result = await verify(store, { trusted, anchors: anchored() })
    expect(result).toMatchObject({ ok: true, wrong: [], anchored: anchored().length })
    expect(result.signers).toMatchObject([{ trusted: true }])
  } finally {
    await store.close()
  }
})

campaignTest(
  'QUORATE_AUDIT_BREAK_GLASS lets a run continue without its record, which gets all events later',
  async () => {
    const blocked = join(directory, 'blocked')
    writeFileSync(blocked, 'A file where a directory should be.')
    const place = { QUORATE_AUDIT: join(blocked, 'record.db') }
    const environment = { ...world.environment, ...place }
    const main = resolve(__dirname, '../../dist/service/main.js')
    const refused = spawnSync(process.execPath, [main], {
      env: { ...process.env, ...environment },
      encoding: 'utf8',
    })
    expect([refused.status, refused.stderr.split('\n').length]).toEqual([2, 2])
    expect(refused.stderr).toMatch(/record\.db cannot be /)

    await world.worker.stop()
    const bypassing = workerProcess({ ...environment, QUORATE_AUDIT_BREAK_GLASS: 'h2 burns' }, directory)
    await bypassing.start()
    const run = await start('h2')
    await run.result()
    expect(readFileSync(join(directory, 'worker.log'), 'utf8')).toMatch(
      /QUORATE_AUDIT_BREAK_GLASS IS SET \(h2 burns\).*BYPASSING THE AUDIT LOG: /s,
    )
    const auditDirectory = join(world.environment['QUORATE_STATE'] ?? '', 'audit')
    const files = (): readonly string[] =>
      readdirSync(auditDirectory).filter((name) => name.startsWith('held-back.'))
    expect(files().map((name) => statSync(join(auditDirectory, name)).mode & 0o777)).toEqual([0o600])
    expect(existsSync(place.QUORATE_AUDIT)).toBe(false)

    await bypassing.kill()
    rmSync(blocked)
    const next = workerProcess(environment, directory)
    await next.start()
    try {
      const events = await recordedEvents({ place: place.QUORATE_AUDIT }, run.id)
      const [first] = events
      expect(first).toMatchObject({
        name: 'record.bypassed',
        workflow: run.id,
        data: { reason: 'h2 burns', failure: expect.stringMatching(/record\.db/) },
      })
      expect(events.map(({ name }) => name)).toEqual(
        expect.arrayContaining(['run.began', 'action.begun', 'command.begun', 'command.done', 'action.done']),
      )
      expect(ofName(events, 'run.began')[0]?.data).toMatchObject({
        by: 'ada',
        reason: 'to see',
        runbook: 'stop-start',
      })
      expect(ofName(events, 'record.bypassed')[0]?.data.held).toBe(
        events.filter(({ name }) => name !== 'record.bypassed').length,
      )
      expect(files()).toEqual([])
    } finally {
      await next.stop()
    }
  },
)
