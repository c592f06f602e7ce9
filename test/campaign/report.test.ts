import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Report } from '../../audit/report/model.ts'
import { recoveryInShort, recoveryLines } from '../../views/recovery.ts'
import { approve, waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../support/recovery.ts'
import { clientLagMs, expectOutage, reportOn } from '../support/witness.ts'
import { membersNow, startRun, startWorld, withClient, type World } from '../support/world.ts'

/**
 * A test client writes throughout each disaster, and the report must match what it observed. `rollback.full.test.ts`
 * and `kubeadm-tour.test.ts` do the same.
 */

let world: World
beforeAll(async () => {
  world = await startWorld()
})
afterAll(() => world?.close())

const memo = { by: 'grace', reason: 'the disks are gone' }
const recover = (probe = false) =>
  startRun(world.connection, 'etcd-recover', { cluster: 'demo', stable: '500ms' }, { ...memo, probe })
const backup = async () =>
  (await (await startRun(world.connection, 'etcd-backup', { cluster: 'demo' })).result()).outputs
const printed = async (...words: string[]) => (await quorateProcess(words, world.environment)).out

async function lose(hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map((host) => world.lab.kill(host)))
  for (const host of hosts) rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
  await untilLeaderless(world)
}

async function expectClusterAsClientsSeeIt({ cluster, recovery }: Report): Promise<void> {
  const { clusterId } = await withClient(world, (client) => client.status())
  expect(cluster?.after.clusterId).toBe(clusterId)
  expect(recovery?.now).toMatch(`${(await membersNow(world)).length} of 3 members healthy, new cluster ID`)
  expect(cluster?.before.members.filter(({ serves, healthy }) => serves || healthy)).toEqual([])
}

test('a recovery from a survivor, after one that was terminated while it asked', async () => {
  const ids: string[] = []
  let lostMs = 0
  const writer = await writingThroughout(world, async (writing) => {
    await backup()
    await moreWrites(writing, 10)
    await lose(['h2', 'h3'])
    lostMs = Date.now()
    const abandoned = await recover()
    await waitingOf(abandoned)
    await abandoned.handle.terminate('wrong shift')
    const run = await recover(true)
    await approve(run)
    await run.result()
    ids.push(abandoned.id, run.id)
  })
  const [abandoned, report] = [
    await reportOn(world.environment, ids[0] ?? ''),
    await reportOn(world.environment, ids[1] ?? ''),
  ]
  const figures = writer.figures()

  expect(abandoned.answer.outcome).toBe('terminated')
  expect(abandoned.recovery).toMatchObject({ now: expect.stringMatching(/^0 of 3 members healthy/) })
  expect(abandoned.recovery?.source ?? abandoned.recovery?.resumed.latestMs).toBeUndefined()
  expect(abandoned.recovery?.resumed.earliestMs).toBeLessThan(figures.longestGapAtMs + figures.longestGapMs)
  expect(await printed('runs')).toMatch(new RegExp(`${ids[0]} .*etcd-1.* down; terminated`))
  expect(await printed('show', ids[0] ?? '')).toMatch(/recover from a survivor +failed .* terminated/)

  expectOutage(report, figures)
  await expectClusterAsClientsSeeIt(report)
  const { source, wrong } = report.recovery ?? {}
  // Only the terminated run saw the survivor running.
  const leaderLost = abandoned.recovery?.leaderLost
  expect(wrong).toEqual([
    // The terminated run stopped the survivor to prepare its data.
    { members: ['etcd-1'], state: 'stopped, data present' },
    { members: ['etcd-2', 'etcd-3'], state: 'stopped, data missing' },
  ])
  expect(leaderLost?.atMs).toBeGreaterThanOrEqual(figures.longestGapAtMs)
  expect(leaderLost?.atMs).toBeLessThanOrEqual(lostMs)
  expect(source).toMatchObject({
    kind: 'survivor',
    place: 'etcd-1 on h1',
    whyMore: expect.stringContaining('h2 and h3 is gone'),
  })
  expect(
    (await lostRevisions(world, writer)).filter((revision) => revision <= (source?.revision ?? NaN)),
  ).toEqual([])
  // The probe started during the outage and observed the rest of it.
  const { sinceMs = NaN, writes, notMeasuredMs = 0 } = report.answer.availability ?? {}
  const restMs = figures.longestGapAtMs + figures.longestGapMs - sinceMs
  expect(Math.abs((writes?.longestGapMs ?? NaN) + notMeasuredMs - restMs)).toBeLessThan(
    clientLagMs + notMeasuredMs,
  )
  expect(writes?.unavailableMs).toBeGreaterThanOrEqual(writes?.longestGapMs ?? NaN)
})

test('a recovery from a snapshot, with the same figures in the terminal, the list and the report', async () => {
  let [id, taken] = ['', {} as Record<string, unknown>]
  let before = new Map<string, number>()
  const writer = await writingThroughout(world, async (writing) => {
    taken = await backup()
    await moreWrites(writing, 9)
    await lose(['h1', 'h2', 'h3'])
    before = new Map(writing.acknowledged())
    const run = await recover()
    expect(await approve(run)).toContain('an unknown number of writes')
    await run.result()
    id = run.id
  })
  const report = await reportOn(world.environment, id)
  const { recovery, answer, decisions, margin } = report
  expectOutage(report, writer.figures())
  await expectClusterAsClientsSeeIt(report)
  expect(answer).toMatchObject(memo)
  expect(decisions).toMatchObject([{ answers: [{ by: 'ada', decision: 'approve', accepted: true }] }])
  expect([margin[0]?.margin, margin.at(-1)?.margin]).toEqual([-2, 1])
  expect(recovery?.source).toMatchObject({
    place: `${String(taken['host'])}:${String(taken['path'])}`,
    revision: taken['revision'],
    takenMs: Date.parse(String(taken['takenAt'])),
    whyMore: expect.stringContaining('the last write cannot be determined'),
  })
  const lost = await lostRevisions(world, writer)
  expect(lost.length).toBeGreaterThanOrEqual(9)
  expect(lost).toEqual(revisionsAbove(before, recovery?.source?.revision ?? NaN))

  const lines = recoveryLines(recovery as never)
  const flat = (text: string) => text.replace(/[`*:\s]/g, '')
  const [ticket = ''] = (await printed('audit', 'report', id)).split('\n---\n')
  expect(ticket.split('\n').length).toBeLessThan(25)
  for (const text of [ticket, await printed('show', id, '--verbose')])
    for (const line of lines) expect(flat(text)).toContain(flat(line))
  expect(await printed('audit', 'list', id)).toContain(recoveryInShort(recovery as never))

  const ofHost = await printed('audit', 'show', id, '--host', 'h2', '--full')
  expect(ofHost).toContain('snapshot restore')
  expect(ofHost.match(/^\d{4}-.* h[13]: /gm)).toBeNull()
})
