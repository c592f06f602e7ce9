import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { checkSchedules } from '../../cli/doctor/schedules.ts'
import { listSchedules, createSchedule, deleteSchedule } from '../../client/schedule.ts'
import { until, eventually } from '../support/until.ts'
import { runWithId, startWorld, type World } from '../support/world.ts'
import { sampled, campaignTest } from '../support/breadth.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { parseCron } from '../../client/parse-cron.ts'
import { isInCalendar } from '../../dsl/policy/calendar.ts'
import { exportSchedules, importSchedules, parseSchedules } from '../../client/schedule-file.ts'
import { scheduleChecker } from '../../worker/monitoring/missed-schedules.ts'
import { readFileSync, writeFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { listRuns } from '../../client/run.ts'

/** Tests `quorate schedule`, which starts runs through a Temporal Schedule. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-schedule-'))
const notices = join(directory, 'notices')
let world: World
beforeAll(async () => {
  world = await startWorld({
    spares: 1,
    settings: { QUORATE_NOTIFY: `file:${notices}`, QUORATE_RUNBOOKS: join(__dirname, '../runbooks') },
  })
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true })
})

const quorate = (...words: readonly string[]) =>
  quorateProcess(words, { ...world.environment, QUORATE_BY: 'ada' })

test('a schedule starts backups, is listed, and can be removed', async () => {
  const backups = ['etcd-backup', '--cluster', 'demo', '--name', 'nightly', '--every', '6h']
  expect(await quorate('schedule', ...backups, '--cron', '0 3 * * *')).toMatchObject({
    code: 0,
    out: 'nightly: etcd-backup every 6h and at "0 3 * * *" UTC\n',
  })
  expect((await quorate('schedule', ...backups)).err).toMatch(/Schedule nightly already exists/)

  // Temporal starts the run now, in the same way as at the scheduled time.
  await world.connection.client.schedule.getHandle('quorate/nightly').trigger()
  const last = async () => (await listSchedules(world.connection))[0]?.lastRun
  await until('the schedule to start a run', async () => (await last()) !== undefined, 30_000, 200)
  const run = (await last()) ?? ''
  expect(run).toMatch(/^nightly-20\d\d-/)
  const { outputs } = await runWithId(world.connection, run).result()
  expect(outputs).toMatchObject({ path: expect.stringMatching(/demo-r\d+.*\.db$/) })

  expect((await quorate('schedules')).out).toMatch(
    /nightly +etcd-backup +every 6h and at "0 3 \* \* \*" UTC +20\d\d-/,
  )
  const listed: unknown = JSON.parse((await quorate('schedules', '--json')).out)
  expect(listed).toMatchObject([{ name: 'nightly', paused: false, lastRun: run, by: 'ada' }])
  expect((await quorate('unschedule', 'nightly')).code).toBe(0)
  expect(JSON.parse((await quorate('schedules', '--json')).out)).toEqual([])
  expect(await quorate('unschedule', 'nightly')).toMatchObject({
    code: 2,
    err: expect.stringMatching(/Schedule nightly not found/),
  })
})

test.each<[string, readonly string[], RegExp]>(
  sampled([
    ['no times', ['etcd-backup', '--cluster', 'demo'], /Specify when to run, for example with --every 6h/],
    ['an invalid interval', ['etcd-backup', '--cluster', 'demo', '--every', 'soon'], /--every is /],
    [
      'an invalid cron expression',
      ['etcd-backup', '--cluster', 'demo', '--cron', 'at noon'],
      /Temporal rejected "at noon": CronString does not have 5-7 fields\. Use five fields in UTC/,
    ],
    ['an unknown cluster', ['etcd-backup', '--cluster', 'gone', '--every', '1h'], /never run.*gone/s],
    ['an empty fleet', ['etcd-backup', '--clusters', 'gone-*', '--every', '1h'], /never run/],
    ['a missing input', ['etcd-backup', '--every', '1h'], /cluster/],
    [
      'a runbook for disasters',
      ['etcd-recover', '--cluster', 'demo', '--every', '1h'],
      /cannot be scheduled/,
    ],
  ]),
)('%s is refused, and no schedule is made', async (_what, words, message) => {
  const before = await listSchedules(world.connection)
  const { code, err } = await quorate('schedule', ...words)
  expect(err).toMatch(message)
  expect(code).toBe(2)
  expect(await listSchedules(world.connection)).toEqual(before)
})

test.each([
  ['0 0/6 * * *', '2027-03-05T18:00:00Z', '2027-03-05T19:00:00Z'],
  ['0/15 * * * *', '2027-03-05T18:45:00Z', '2027-03-05T18:45:01Z'],
  ['0 3 * * Friday', '2027-03-05T03:00:00Z', '2027-03-06T03:00:00Z'],
  ['0 3 * * 7', '2027-03-07T03:00:00Z', '2027-03-08T03:00:00Z'],
  ['CRON_TZ=Europe/Berlin 30 2 * * *', '2027-07-01T00:30:00Z', '2027-01-01T00:30:00Z'],
  ['CRON_TZ=America/St_Johns 0 22 1 * *', '2027-01-02T01:30:00Z', '2027-01-01T22:00:00Z'],
  ['@every 6h', '2027-03-05T06:00:00Z', '2027-03-05T07:00:00Z'],
  ['@every 6h/5m', '2027-03-05T06:05:00Z', '2027-03-05T06:00:00Z'],
])('%s, as Temporal parsed it, is due at %s but not at %s', async (cron, ...times) => {
  const calendar = await parseCron(world.connection, [cron])
  expect(times.map((time) => isInCalendar(calendar, Date.parse(time)))).toEqual([true, false])
})

test('a date that does not exist is refused', async () => {
  await expect(parseCron(world.connection, ['0 0 30 2 *'])).rejects.toMatchObject({ name: 'Rejected' })
})

campaignTest(
  'an imported fleet backs up the clusters after a dead one, and a missed time is reported once',
  async () => {
    const { connection, lab } = world
    const inventory = parse(readFileSync(lab.inventory, 'utf8'))
    inventory.clusters.demo.spares = []
    inventory.clusters.dead = { members: { only: 'h4' } }
    writeFileSync(lab.inventory, stringify(inventory))
    const fleet = {
      name: 'all',
      runbook: 'etcd-backup',
      inputs: {},
      fleet: { clusters: '*' },
      cron: ['0 0 29 2 *'],
    }
    await createSchedule(connection, { ...fleet, by: 'ada' })
    await until('the list', async () => (await listSchedules(connection)).length === 1)
    const saved = JSON.stringify(await exportSchedules(connection))
    await deleteSchedule(connection, 'all')
    expect(await importSchedules(connection, parseSchedules(saved))).toEqual(['all'])
    expect(await importSchedules(connection, parseSchedules(saved))).toEqual([])
    await connection.client.schedule.getHandle('quorate/all').trigger()
    await eventually(async () => {
      const runs = (await listRuns(connection)).filter(({ id }) => id.startsWith('all-'))
      expect(runs.map(({ cluster, phase }) => [cluster, phase])).toEqual([
        ['demo', 'done'],
        ['dead', 'failed'],
        [undefined, 'failed'],
      ])
    }, 180_000)

    await createSchedule(connection, {
      name: 'stuck',
      runbook: 'ask-and-wait',
      inputs: { cluster: 'demo' },
      by: 'ada',
      everyMs: 2000,
    })
    const missed = () =>
      (existsSync(notices) && readFileSync(notices, 'utf8').match(/\/missed"/g)?.length) || 0
    await until('the notification', () => missed() > 0)
    const health = await scheduleChecker(connection.client, connection.taskQueue)()
    expect(health.filter((one) => one.missed)).toMatchObject([{ name: 'stuck', missed: { isHeldUp: true } }])
    const { findings } = JSON.parse((await quorate('doctor', '--json', '--host', 'h1')).out)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'schedules', state: 'problem' }))
    expect(missed()).toBe(1)
    expect(await checkSchedules(connection, new Map([['ask-and-wait', 'It has errors.']]))).toContainEqual(
      expect.objectContaining({ state: 'problem', text: 'The schedule stuck cannot run. It has errors.' }),
    )
  },
)
