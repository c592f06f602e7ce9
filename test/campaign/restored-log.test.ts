import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { openStore } from '../../audit/record/open.ts'
import { serveSite } from '../../audit/site/serve.ts'
import { type PostgresServer, startPostgres } from '../../lab/postgres.ts'
import { approve, waitingOf } from '../hosts/decisions.ts'
import { quorate } from '../support/command.ts'
import { untilSound } from '../support/membership.ts'
import { lastRelease } from '../support/open-runs.ts'
import { recordOf } from '../support/recorded-events.ts'
import { eventually, until } from '../support/until.ts'
import { type Started, startRun, startWorld, workerProcess, type World } from '../support/world.ts'

/** The audit log is backed up, used for more runs and then restored. The tests build on each other. */

const twoQuestions = `runbook: 1
name: two-questions
title: Ask twice, with steps in between
steps:
  - { id: first, uses: etcd.inspect, with: { cluster: demo } }
  - { id: go, approve: { message: 'Start?' } }
  - { id: second, uses: etcd.inspect, with: { cluster: demo } }
  - { id: finish, approve: { message: 'Finish?' } }
  - { id: third, uses: etcd.inspect, with: { cluster: demo } }
`

describe.each(['SQLite', 'Postgres', 'SQLite, refilled by the last release'])('%s', (variant) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-restored-'))
  const isReleased = variant.includes('release')
  let world: World
  let postgres: PostgresServer | undefined
  let audit: string
  let runs: Readonly<Record<'before' | 'late' | 'half' | 'open' | 'restore' | 'moveBack', Started>>

  const settings = () => ({ QUORATE_AUDIT: audit, QUORATE_AUDIT_KEY: join(directory, 'seal.pem') })
  const command = (line: string) =>
    quorate(line.split(' '), { ...world.environment, ...settings(), QUORATE_HOME: join(directory, 'home') })
  const json = async (line: string) => JSON.parse((await command(`${line} --json`)).out)
  const reportOn = (run: Started) => json(`audit report ${run.id}`)
  const start = (runbook: string, inputs: object = {}) => startRun(world.connection, runbook, { ...inputs })
  const sealed = (run: Started) =>
    eventually(async () => expect((await reportOn(run)).verification.checkpoints).toBeGreaterThan(0))

  async function finished(runbook: string, inputs: object): Promise<Started> {
    const run = await start(runbook, { cluster: 'demo', ...inputs })
    await run.result()
    return run
  }

  const moveTo = (to: string) => finished('etcd-migrate-node', { member: 'etcd-1', to, stable: '200ms' })

  async function pass(run: Started, question: string): Promise<void> {
    await until(`the question ${question}`, async () => (await waitingOf(run)).failure.step === question)
    await approve(run)
  }

  /** Copies the audit log while no worker is running, and returns the address of the copy. */
  async function backUp(): Promise<string> {
    await world.worker.stop()
    const copy = postgres
      ? await postgres.createDatabase('copy', 'record')
      : join(directory, 'copy', 'record.db')
    if (!postgres) cpSync(join(audit, '..'), join(directory, 'copy'), { recursive: true })
    await world.worker.start(settings())
    return copy
  }

  beforeAll(async () => {
    writeFileSync(join(directory, 'two-questions.yaml'), twoQuestions)
    postgres = variant === 'Postgres' ? await startPostgres() : undefined
    audit = (await postgres?.createDatabase('record')) ?? ''
    const key = settings().QUORATE_AUDIT_KEY
    if (postgres) await quorate(['audit', 'prepare', audit, '--role', 'worker', '--key', key])
    const own = { QUORATE_RUNBOOKS: directory, QUORATE_AUDIT_KEY: key, ...(postgres && settings()) }
    world = await startWorld({ settings: own })
    audit ||= recordOf(world).place
    chmodSync(world.lab.inventory, 0o444)
    const [late, half, open] = [
      await start('two-questions'),
      await start('two-questions'),
      await start('two-questions'),
    ]
    const before = await moveTo('h4')
    await Promise.all([late, half, open].map((run) => waitingOf(run)))

    const copy = await backUp()
    await Promise.all([pass(half, 'go').then(() => pass(half, 'finish')), pass(open, 'go')])
    const moveBack = await moveTo('h1')
    await finished('etcd-backup', {})
    const restore = await start('etcd-restore-to-time', { cluster: 'demo', time: '1ms', stable: '200ms' })
    await approve(restore)
    await Promise.all([restore.result(), half.result()])
    await world.worker.stop()
    await late.handle.terminate('while no worker was running')
    audit = copy
    runs = { before, late, half, open, restore, moveBack }
  }, 600_000)

  afterAll(async () => {
    await world?.close()
    await postgres?.stop()
    rmSync(directory, { recursive: true })
  })

  test('no command recommends the move that was reversed after the backup', async () => {
    const forget = 'quorate inventory forget demo --yes'
    const diff = await command('inventory diff')
    expect(diff).toEqual({ code: 2, out: expect.stringContaining(forget) })
    expect(diff.out).not.toContain('+++')
    expect(await command('inventory check')).toEqual({ code: 1, out: expect.stringContaining(forget) })
    const { findings } = await json('doctor')
    expect(findings).toContainEqual(
      expect.objectContaining({
        check: 'settings',
        state: 'problem',
        remedy: expect.stringContaining(forget),
      }),
    )
    expect(JSON.stringify(findings)).not.toContain('inventory diff')
  })

  test('without quorum, the hosts contradict that move', async () => {
    for (const host of ['h2', 'h3']) await world.lab.kill(host)
    try {
      expect(await command('inventory diff')).toEqual({
        code: 2,
        out: expect.stringContaining('inventory forget'),
      })
    } finally {
      await Promise.all(['h2', 'h3'].map((host) => world.lab.startHost(host)))
      await untilSound(world, 3)
    }
  })

  test('a worker drops that move, and runs find the member where it is', async () => {
    if (isReleased) {
      const released = workerProcess(world.environment, directory, { checkout: lastRelease })
      await released.start(settings())
      for (const run of [runs.half, runs.restore, runs.moveBack]) await sealed(run)
      await released.stop()
    }
    await world.worker.start(settings())
    await eventually(async () => expect(await command('inventory diff --check')).toMatchObject({ code: 0 }))
    const inspection = await start('etcd-inspect', { cluster: 'demo' })
    const { outputs } = await inspection.result()
    expect(JSON.stringify(outputs['members'])).toMatch(/etcd-1[^"]*h1/)
    expect(outputs['summary']).toContain('3 of 3')
  })

  test('runs whose steps are all in the backup are complete, even if they were collected late', async () => {
    for (const run of [runs.before, runs.late]) {
      await sealed(run)
      const report = await reportOn(run)
      expect([report.incomplete, report.counts.commands]).toEqual([undefined, expect.any(Number)])
    }
  })

  test('the report on a half-recorded run lists the steps that it lacks', async () => {
    await sealed(runs.half)
    const { incomplete, steps } = await reportOn(runs.half)
    expect(steps).toMatchObject([{ step: 'first' }])
    expect(incomplete).toMatchObject({ missing: 2, steps: [{ step: 'second' }, { step: 'third' }] })
  })

  test('an active run is marked at once, and stays marked when it finishes', async () => {
    await eventually(async () =>
      expect(await reportOn(runs.open)).toMatchObject({
        incomplete: { missing: 1 },
        answer: { outcome: 'open' },
      }),
    )
    await pass(runs.open, 'finish')
    await sealed(runs.open)
    expect((await reportOn(runs.open)).incomplete).toMatchObject({ missing: 1, steps: [{ step: 'second' }] })
  })

  test('the losses and counts of a restore that is not in the backup are unknown in every format', async () => {
    const { id } = runs.restore
    await sealed(runs.restore)
    expect(await reportOn(runs.restore)).toMatchObject({
      answer: { outcome: 'done', lost: expect.arrayContaining([expect.stringMatching(/^unknown/)]) },
      counts: { commands: null, etcdCalls: null },
      incomplete: { steps: expect.arrayContaining([expect.objectContaining({ action: 'etcd.restore' })]) },
    })
    for (const line of [`audit report ${id}`, `audit show ${id}`]) {
      const { code, out } = await command(line)
      expect([code, out]).toEqual([0, expect.stringContaining('The record is incomplete')])
      expect(out).not.toMatch(/none recorded|\b0 steps/)
    }
    const store = await openStore(audit, { readOnly: true })
    const site = await serveSite({ store, port: 0 })
    try {
      const run = `runs/${(await reportOn(runs.restore)).answer.run}`
      for (const path of [
        'runs',
        'recoveries',
        run,
        `${run}/report.html`,
        `compare?a=${id}&b=${runs.before.id}`,
      ])
        expect([path, await (await fetch(new URL(path, site.url))).text()]).toEqual([
          path,
          expect.stringMatching(/incomplete/i),
        ])
    } finally {
      await site.close()
      await store.close()
    }
  })

  test('that restore is still listed as a recovery', async () => {
    const unknown = { planned: null, outageLeastMs: null, lost: expect.stringMatching(/^unknown/) }
    expect((await json('audit list --recoveries')).recoveries).toMatchObject([
      {
        workflow: runs.restore.id,
        incomplete: true,
        approvers: [expect.stringContaining('ada')],
        ...unknown,
      },
    ])
    expect((await command('audit list --recoveries --csv')).out).toMatch(
      /,"incomplete","kind",.*\r\n.*"unknown.*,true,"unknown",.*\r\n$/,
    )
  })

  test('lists, verification and bundles name the incomplete runs, and find no tampering', async () => {
    await sealed(runs.moveBack)
    type Flagged = readonly { workflow: string; incomplete?: true }[]
    const flagged = (rows: Flagged) => rows.flatMap((row) => (row.incomplete ? row.workflow : [])).toSorted()
    const [listed, verified] = [await json('audit list'), await json('audit verify')]
    const expected = [runs.half, runs.open, runs.restore, runs.moveBack].map(({ id }) => id)
    expect(flagged(listed.runs)).toEqual(expect.arrayContaining(expected))
    expect([verified.ok, flagged(verified.notes)]).toEqual([true, flagged(listed.runs)])
    const bundle = join(directory, 'restore.quorate-audit')
    await command(`audit report ${runs.restore.id} --format bundle --out ${bundle}`)
    const { ok, notes } = await json(`audit verify ${bundle}`)
    expect([ok, flagged(notes)]).toEqual([true, [runs.restore.id]])
  })
})
