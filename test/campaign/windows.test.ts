import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { planRun } from '../../client/plan-run.ts'
import { openSigningKey } from '../../client/signing.ts'
import { type StartRequest, startRun } from '../../client/start-run.ts'
import { isoTime } from '../../dsl/util/text.ts'
import { dayMs } from '../../dsl/util/time-zone.ts'
import { begun, failureOf, waitingOf } from '../hosts/decisions.ts'
import { offerVersion } from '../support/binaries.ts'
import { type ChangeSite, startChangeSite } from '../support/change-process.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { hasHaproxy } from '../support/haproxy.ts'
import { memberStopsOf } from '../support/member-stops.ts'
import { untilSound } from '../support/membership.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import { runWithId, type Started, startRun as startUnsigned, statusOf } from '../support/world.ts'

const describeHere = hasHaproxy ? describe : describe.skip

describeHere('windows and freezes', () => {
  let site: ChangeSite
  let directory: string
  const keyFile = (name: string) => join(directory, `${name}.pem`)
  const keyOf = (name: string) => openSigningKey(keyFile(name), name)

  /** Replaces the policy in one step, so that the worker never reads half of it. */
  function setPolicy(calendar: object): void {
    const people = ['ada', 'grace']
    const policy = {
      roles: { operator: people, lead: ['grace'] },
      signers: Object.fromEntries(
        people.map((name) => [name, { key: keyOf(name).publicKey, people: [name] }]),
      ),
      allow: [{ name: 'operators', roles: 'operator', may: ['look', 'run', 'decide', 'override'] }],
      emergency: 'lead',
      ...calendar,
    }
    writeFileSync(join(directory, 'next.yaml'), stringify(policy))
    renameSync(join(directory, 'next.yaml'), join(directory, 'policy.yaml'))
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-windows-'))
    setPolicy({})
    site = await startChangeSite({
      version: '3.5',
      settings: { QUORATE_POLICY: join(directory, 'policy.yaml') },
    })
  })
  afterEach(() => site.reset())
  afterAll(async () => {
    await site?.close()
    rmSync(directory, { recursive: true })
  })

  const example = parse(readFileSync(resolve(__dirname, '../../examples/change-process/policy.yaml'), 'utf8'))
  const windowOn = (open: string) => ({ windows: [{ ...example.windows[0], open, zone: 'UTC' }] })
  const always = windowOn('00:00-24:00')
  const inThreeDays = new Date(Date.now() + 3 * dayMs)
  const closed = windowOn(`${inThreeDays.toUTCString().slice(0, 3)} 02:00-06:00`)
  const frozen = { freezes: [{ name: 'audit', clusters: 'env=prod' }] }
  const restart = { cluster: 'demo', soak: '2s', tryFirst: false }

  const asAda = () => ({ ...site.world.connection, keys: () => ({ key: keyOf('ada') }) })
  const start = async (runbook: string, inputs: StartRequest['inputs']) =>
    runWithId(site.world.connection, await startRun(asAda(), { runbook, inputs, by: 'ada' }))
  const quorate = (by: string, ...words: readonly string[]) =>
    quorateProcess(words, { ...site.world.environment, QUORATE_BY: by, QUORATE_KEY: keyFile(by) })
  const stopsSince = (ms: number) => memberStopsOf(site.world.lab).filter(({ fromMs }) => fromMs >= ms)
  const untilResumed = (run: Started) =>
    until('the run to go on', async () => (await statusOf(run)).view.waiting === undefined)

  /** Starts a run in an open window, which closes during the work on the first member. */
  async function startAndPause(runbook: string, inputs: StartRequest['inputs'], step: string) {
    setPolicy(always)
    const run = await start(runbook, inputs)
    await begun(run, step)
    setPolicy(closed)
    expect((await waitingOf(run)).approval?.overrides).toBe('window')
    expect((await statusOf(run)).view.phase).toBe('paused')
    return run
  }

  async function overridesOf(run: Started) {
    const events = () => recordedEvents(recordOf(site.world), run.id)
    await until('the end to be recorded', async () => ofName(await events(), 'run.ended').length > 0)
    return ofName(await events(), 'guard.overridden').map(({ data }) => data)
  }

  test('outside the window, a restart and its plan are refused with the next opening', async () => {
    setPolicy(closed)
    const opening = `${inThreeDays.toISOString().slice(0, 10)}T02:00Z`
    const plan = await planRun(asAda(), { runbook: 'etcd-rolling-restart', inputs: restart, by: 'ada' })
    expect(plan.verdict).toMatchObject({ kind: 'refused', code: 'window' })
    const { details, message } = await failureOf(await start('etcd-rolling-restart', restart))
    expect(details).toMatchObject([{ code: 'window' }])
    expect(message).toContain(`--at ${opening}`)
    expect(stopsSince(0)).toEqual([])
    expect(site.desk.tickets).toEqual([])
  })

  test.each(['etcd-inspect', 'etcd-backup'])('%s runs during a freeze', async (runbook) => {
    setPolicy(frozen)
    expect(await (await start(runbook, { cluster: 'demo' })).result()).toMatchObject({ runbook })
  })

  test('a restart pauses with all members in service, survives its worker, and goes on when the time has come', async () => {
    const beganMs = Date.now()
    const seen = await site.witness(async () => {
      const run = await startAndPause('etcd-rolling-restart', restart, 'restart')
      expect(Object.values(site.haproxy.statuses())).toEqual(['UP', 'UP', 'UP'])
      await site.world.worker.kill()
      await site.world.worker.start()
      const [before, end] = [stopsSince(beganMs).length, isoTime(Date.now() + 15_000)]
      expect(before).toBeLessThan(3)
      setPolicy({ ...always, freezes: [{ name: 'short', until: end }] })
      await untilResumed(run)
      await until('the last member to stop', () => stopsSince(beganMs).length === 3)
      await run.result()
      expect(stopsSince(Date.parse(end))).toHaveLength(3 - before)
      return site.desk.ticketsOf(run)
    })
    expect(seen).toMatchObject({ misdirected: [], failed: [], lost: [], result: [{ outcome: 'done' }] })
  })

  test('a paused upgrade is rolled back outside the window', async () => {
    const version = await offerVersion(site.world, '3.6')
    const run = await startAndPause(
      'etcd-rolling-upgrade',
      { cluster: 'demo', version, soak: '2s' },
      'switch',
    )
    const pausedMs = Date.now()
    expect(await quorate('ada', 'rollback', run.id)).toMatchObject({ code: 0 })
    await failureOf(run)
    expect(site.desk.ticketsOf(run)).toMatchObject([{ outcome: 'rolledBack' }])
    expect(stopsSince(pausedMs)).not.toEqual([])
  })

  test('only emergency access ends a pause, and the audit log flags it', async () => {
    const run = await startAndPause('etcd-rolling-restart', restart, 'restart')
    const emergency = ['--emergency', '--comment', 'the certificates expire']
    expect((await quorate('grace', 'approve', run.id)).code).not.toBe(0)
    expect((await quorate('ada', 'approve', run.id, ...emergency)).code).not.toBe(0)
    expect(await quorate('grace', 'approve', run.id, ...emergency)).toMatchObject({ code: 0 })
    await run.result()
    expect((await overridesOf(run)).at(0)).toMatchObject({ guard: 'window', by: 'grace' })
  })

  test('a run that is started as an emergency asks once before it changes anything', async () => {
    setPolicy(frozen)
    const [beganMs, reason] = [Date.now(), 'the certificates expire']
    const words = [
      'run',
      'etcd-rolling-restart',
      '--cluster',
      'demo',
      '--input',
      'soak=200ms',
      '--detach',
      '--json',
    ]
    const { out } = await quorate('ada', ...words, '--emergency', '--reason', reason)
    const run = runWithId(site.world.connection, JSON.parse(out).id)
    expect((await waitingOf(run)).approval?.overrides).toBe('window')
    expect([stopsSince(beganMs), site.desk.ticketsOf(run)]).toEqual([[], []])
    expect(await quorate('grace', 'approve', run.id, '--emergency', '--comment', 'agreed')).toMatchObject({
      code: 0,
    })
    await run.result()
    expect((await overridesOf(run)).at(0)).toMatchObject({ guard: 'window', by: 'grace', reason })
    expect(site.desk.ticketsOf(run)).toMatchObject([{ reason, outcome: 'done' }])
  })

  test('a first freeze also pauses a run without hooks, until it is removed', async () => {
    setPolicy({})
    site.editInventory(({ clusters }) => {
      clusters.demo.hooks = { beforeRun: [], beforeMember: [], afterMember: [], afterRun: [] }
    })
    const run = await start('etcd-rolling-restart', restart)
    await begun(run, 'restart')
    setPolicy(frozen)
    expect((await waitingOf(run)).approval?.overrides).toBe('window')
    setPolicy({})
    await untilResumed(run)
    expect((await run.result()).overrides).toBeUndefined()
  })

  test("a policy with nothing but the example's rules refuses a run", async () => {
    const freezes = [{ ...example.freezes[0], from: '2020-01-01', until: '2999-01-01' }]
    writeFileSync(join(directory, 'policy.yaml'), stringify({ ...example, freezes }))
    const run = await startUnsigned(site.world.connection, 'etcd-rolling-restart', restart)
    expect((await failureOf(run)).details).toMatchObject([{ code: 'window' }])
  })

  test('a dead member is replaced during a freeze', async () => {
    setPolicy(frozen)
    await site.world.lab.kill('h2')
    const inputs = { cluster: 'demo', member: 'etcd-2', to: 'h4', stable: '200ms' }
    const { outputs, overrides } = await (await start('etcd-replace-member', inputs)).result()
    expect([outputs['to'], overrides]).toEqual(['h4', undefined])
    await untilSound(site.world, 3)
  })
})
