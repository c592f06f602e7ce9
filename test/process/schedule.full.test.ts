import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { listSchedules } from '../../client/schedule.ts'
import { until } from '../support/until.ts'
import { runWithId, startWorld, type World } from '../support/world.ts'
import { sampled } from '../support/breadth.ts'
import { quorateProcess } from '../support/cli-process.ts'

/** Tests `quorate schedule`, which starts runs through a Temporal Schedule. */

let world: World
beforeAll(async () => {
  world = await startWorld({ spares: 0 })
})
afterAll(() => world?.close())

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
