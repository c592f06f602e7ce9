import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { createSealing } from '../../audit/collect/sealing.ts'
import type { Archive } from '../../audit/record/archive.ts'
import type { NewEvent, RunOutcome } from '../../audit/record/event.ts'
import { openStore } from '../../audit/record/open.ts'
import { openAnchors } from '../../audit/verify/anchor.ts'
import { openSealKey } from '../../audit/verify/seal-key.ts'
import type { Json } from '../../dsl/util/json.ts'
import { followRecord } from './follow-record.ts'

let directory: string
let store: Archive
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-follow-'))
  store = await openStore(join(directory, 'record.db'))
})
afterEach(async () => {
  await store.close()
  rmSync(directory, { recursive: true })
})

const day = (number: number): string => new Date(Date.UTC(2026, 0, number)).toISOString()
const { signal } = new AbortController()

/** Records and seals a run of one step. */
async function ran(on: number, action: string, output: Json, outcome: RunOutcome = 'done'): Promise<void> {
  const [run, at] = [`run-${on}`, day(on)]
  const program = await store.putBlob(Buffer.from(JSON.stringify({ actions: { [action]: {} } })))
  const began = { runbook: 'own', title: '', hash: '', program, inputs: {}, by: 'ada', cluster: 'prod' }
  const ended = { outcome, message: '', outputs: {}, startedMs: Date.parse(at), endedMs: Date.parse(at) }
  const of = { run, workflow: run, at, step: 'step', action }
  const events: NewEvent[] = [
    { run, workflow: run, at, id: '1', name: 'run.began', data: began },
    {
      ...of,
      id: '2',
      name: 'action.begun',
      data: { effect: 'change', with: { cluster: 'prod' }, undo: false },
    },
    { ...of, id: '3', name: 'action.done', data: { output, ms: 1 } },
    { run, workflow: run, at, id: '4', name: 'run.ended', data: ended },
  ]
  await store.append(events)
  await createSealing(store, openSealKey(join(directory, 'seal.pem')), openAnchors('')).seal(run)
}

const host = (member: string, ...ends: number[]) => ({
  member,
  certificates: ends.map((end) => ({ endsAt: day(end) })),
})

test('a worker that followed the record and one that starts later know the same', async () => {
  const counted: string[] = []
  const early = followRecord(({ run }) => counted.push(run))
  expect(early.facts()).toBeUndefined()
  await ran(1, 'etcd.backup', { takenAt: day(1) })
  await early.catchUp(store, signal)
  await ran(2, 'etcd.backup', { takenAt: day(2) })
  await ran(3, 'etcd.backup', { takenAt: day(3) }, 'failed')
  await ran(4, 'backup.drill', { ok: true })
  await ran(5, 'backup.drill', { ok: false })
  await ran(6, 'etcd.survey', {
    hosts: [host('a', 90, 40), host('b', 50), host('')],
    certificates: [{ endsAt: day(60) }],
  })
  await ran(7, 'etcd.survey', { hosts: [host('a'), host('b', 50)], certificates: [] })
  await early.catchUp(store, signal)
  const late = followRecord(({ run }) => counted.push(run))
  await late.catchUp(store, signal)

  const fact = (kind: string, on: number) => ({
    kind,
    cluster: 'prod',
    run: `run-${on}`,
    atMs: Date.parse(day(on)),
  })
  const expected = [
    fact('backup', 2),
    fact('failure', 3),
    fact('drill', 4),
    { ...fact('certificates', 6), endsMs: Date.parse(day(40)) },
  ]
  for (const follower of [early, late])
    expect(follower.facts()?.toSorted((a, b) => a.atMs - b.atMs)).toEqual(expected)
  expect(counted).toEqual([2, 3, 4, 5, 6, 7].map((on) => `run-${on}`))
})
