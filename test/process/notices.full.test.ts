import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createSchedule, listSchedules } from '../../client/schedule.ts'
import type { NoticeBody } from '../../worker/notifications/notice-formats.ts'
import { approve, waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { startReceivers } from '../support/notice-receivers.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, type World } from '../support/world.ts'

/** None of these runbooks has a `notify` step. */

let world: World
let directory: string
let receivers: Awaited<ReturnType<typeof startReceivers>>
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-notices-'))
  receivers = await startReceivers()
  writeFileSync(join(directory, 'pager.key'), `${'k'.repeat(32)}\n`)
  writeFileSync(
    join(directory, 'channels.yaml'),
    `channels:
  all: file:all
  ends: { url: 'file:ends', events: [done, failed], clusters: 'de*' }
  others: { url: 'file:others', clusters: [prod] }
  pager: { url: '${receivers.urlOf('pagerduty')}', format: pagerduty, key: 'file:pager.key' }
`,
  )
  const settings = {
    QUORATE_RUNBOOKS: join(__dirname, '../runbooks'),
    QUORATE_NOTIFY: join(directory, 'channels.yaml'),
    QUORATE_REMIND: '2s',
  }
  world = await startWorld({ members: 1, spares: 0, settings })
})
afterAll(async () => {
  await world?.close()
  receivers?.close()
  rmSync(directory, { recursive: true, force: true })
})

function noticesIn(channel: string, run: string): readonly NoticeBody[] {
  const file = join(directory, channel)
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []
  return lines.map((line) => JSON.parse(line) as NoticeBody).filter((notice) => notice.run.startsWith(run))
}

const arrived = async (run: string, event: string): Promise<NoticeBody | undefined> => {
  const find = () => noticesIn('all', run).find((notice) => notice.event === event)
  await until(`the notice ${event}`, () => find() !== undefined)
  return find()
}

test('a run that waits tells, reminds, and resolves its alert when it is answered', async () => {
  const run = await startRun(world.connection, 'ask-and-wait', { cluster: 'demo' }, { by: 'grace' })
  expect(await arrived(run.id, 'waiting')).toMatchObject({
    cluster: 'demo',
    step: 'consent',
    url: expect.stringContaining(run.id),
    text: expect.stringMatching(
      /is waiting for an approval.*Approve or reject\. Started by grace \(unverified\)/s,
    ),
  })
  expect((await arrived(run.id, 'reminder'))?.text).toMatch(/has been waiting \d/)
  await approve(run)
  await run.handle.result()
  expect(noticesIn('ends', run.id).map(({ event }) => event)).toEqual(['done'])
  expect(new Set(noticesIn('all', run.id).map(({ event }) => event))).toEqual(
    new Set(['waiting', 'reminder']),
  )
  expect(noticesIn('others', run.id)).toEqual([])
  const alerts = receivers.taken('pagerduty')
  expect([alerts[0].event_action, alerts.at(-1).event_action]).toEqual(['trigger', 'resolve'])
  expect(new Set(alerts.map(({ dedup_key: key }) => key)).size).toBe(1)
})

test('a run that has continued as new reminds of its question, refuses a wrong value, and records the right one', async () => {
  const run = await startRun(
    world.connection,
    'ask-for-a-value',
    { cluster: 'demo' },
    { continueAfterEvents: 1 },
  )
  const quorate = (...words: readonly string[]) =>
    quorateProcess(words, { ...world.environment, QUORATE_BY: 'ada' })
  expect((await arrived(run.id, 'reminder'))?.text).toMatch(
    /for an answer: choose a member.*one of "etcd-1"/s,
  )
  const { runId, raw } = await run.handle.describe()
  expect(runId).not.toBe(raw.workflowExecutionInfo?.firstRunId)
  const wrong = run.handle.executeUpdate('answer', { args: [{ by: 'eve', value: 'etcd-9' }] })
  await expect(wrong).rejects.toHaveProperty('cause.message', expect.stringContaining('one of "etcd-1"'))
  expect((await quorate('answer', run.id, '--value', 'etcd-1')).out).toContain('Accepted: answer “etcd-1”')
  expect(await run.handle.result()).toMatchObject({ outputs: { host: 'h1', by: 'ada' } })
  expect((await quorate('audit', 'show', run.id)).out).toMatch(
    /refused: eve \(unverified\) tried to decide answer “etcd-9”.*ada \(unverified\) decided answer “etcd-1”/s,
  )
})

test('a run that would wait for a time without a zone does not begin', async () => {
  const run = await startRun(world.connection, 'ask-for-a-value', { cluster: 'demo', at: '2027-03-01 02:00' })
  expect((await arrived(run.id, 'failed'))?.text).toMatch(/has no time zone.*Nothing was changed/s)
})

test('a scheduled backup that cannot begin tells, and its schedule shows it', async () => {
  const schedule = {
    name: 'nightly',
    runbook: 'etcd-backup',
    inputs: { cluster: 'gone' },
    by: 'ada',
    cron: ['0 3 * * *'],
  }
  await createSchedule(world.connection, schedule)
  await world.connection.client.schedule.getHandle('quorate/nightly').trigger()
  expect((await arrived('nightly', 'failed'))?.text).toContain('no cluster named "gone"')
  await until('the outcome', async () => (await listSchedules(world.connection))[0]?.lastOutcome === 'failed')
})

test.each(['terminate', 'cancel'] as const)('people are told once after a %s', async (end) => {
  const run = await startRun(world.connection, 'ask-and-wait', { cluster: 'demo' })
  await waitingOf(run)
  await run.handle[end]()
  expect((await arrived(run.id, 'failed'))?.text).toMatch(
    end === 'cancel' ? /: cancelled after/ : /Terminated in Temporal/,
  )
  await run.handle.result().catch(() => undefined)
  expect(noticesIn('all', run.id).filter(({ event }) => event === 'failed')).toHaveLength(1)
})
