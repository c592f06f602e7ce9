import fc from 'fast-check'
import { ActionError } from '../../activities/common/failure.ts'
import { sha256Of } from '../../activities/common/sha256.ts'
import { mergeSegments } from '../../activities/etcd/backup/continuous/archive.ts'
import {
  byBeginning,
  encodeSegment,
  parseSegmentName,
} from '../../activities/etcd/backup/continuous/piece.ts'
import type { StoredFiles } from '../../activities/etcd/backup/snapshots/files.ts'
import type { Untyped } from './untyped.ts'

/**
 * Simulated buckets that hold the backups of a simulated history, in the real formats and labelled as 0.4.0 did it. Only
 * a snapshot is not real: it is the keys as JSON. test/process/verdict.full.test.ts checks the same faults on etcd.
 */

export const [firstMs, tickMs] = [Date.parse('2027-01-01T00:00:00Z'), 10_000]

const fault = fc.record({
  pick: fc.nat(),
  kind: fc.constantFrom('lost', 'damaged', 'cut'),
  isEverywhere: fc.boolean(),
})

export const backupStories = fc.record({
  ticks: fc.array(fc.constantFrom('write', 'write', 'write', 'idle', 'snapshot', 'merge'), {
    minLength: 6,
    maxLength: 24,
    size: 'max',
  }),
  /** The tick at which the cluster is restored to an earlier revision. */
  restore: fc.option(fc.record({ at: fc.integer({ min: 4, max: 20 }), back: fc.nat(3) }), { freq: 2 }),
  /** The worker's clock is wrong for some ticks. */
  step: fc.option(
    fc.record({
      at: fc.integer({ min: 2, max: 20 }),
      ticks: fc.integer({ min: 1, max: 4 }),
      byMs: fc.constantFrom(7_200_000, -7_200_000, 45_000, -45_000),
    }),
    { freq: 2 },
  ),
  places: fc.constantFrom(['@a'], ['@a', '@b']),
  faults: fc.array(fault, { maxLength: 4 }),
  laterMs: fc.constantFrom(0, 86_400_000),
})

export type BackupStory = typeof backupStories extends fc.Arbitrary<infer Value> ? Value : never

/** The cluster's state from a true time on. */
interface Moment {
  readonly ms: number
  readonly clusterId: string
  readonly revision: number
  readonly keys: Readonly<Record<string, string>>
}

export function memoryFiles(stored: Map<string, Buffer>): StoredFiles {
  return {
    label: (path) => path,
    size: async (path) => stored.get(path)?.length,
    async *read(path) {
      const bytes = stored.get(path)
      if (!bytes) throw new ActionError(`${path} does not exist.`)
      yield bytes
    },
    async *list(directory, after = '') {
      const prefix = directory && `${directory}/`
      const names = [...stored.keys()]
        .filter((path) => path.startsWith(prefix))
        .map((path) => path.slice(prefix.length).replace(/\/.*/, ''))
      yield* [...new Set(names)].filter((name) => name > after).toSorted()
    },
    put: async (path, bytes) => void stored.set(path, bytes),
    remove: async (directory, names) =>
      names.every((name) => stored.delete(directory ? `${directory}/${name}` : name)),
  }
}

export async function playStory({ ticks: given, restore, step, places, faults, laterMs }: BackupStory) {
  const stored = new Map<string, Buffer>()
  const putJson = (name: string, value: object) => stored.set(name, Buffer.from(JSON.stringify(value)))
  const moments: Moment[] = [{ ms: 0, clusterId: 'c1', revision: 1, keys: {} }]
  const now = () => moments.at(-1) as Moment
  let [chain, sequence] = ['', 0]
  const beginTimeline = (ms: number, more: object) => {
    const { clusterId: id, revision } = now()
    const record = {
      quorate: 'timeline/1',
      cluster: 'demo',
      id,
      clusterId: id,
      origin: 'first',
      beganMs: ms,
      replaces: '',
      parent: '',
      revision: 0,
      run: '',
      ...more,
    }
    putJson(`demo-${id}-${record.origin}.timeline`, record)
    chain = `demo.changes/${ms}-${id}-${revision}`
  }
  const snapshot = (ms: number) => {
    const { clusterId, revision, keys } = now()
    const file = `demo-r${String(revision).padStart(12, '0')}-${String(++sequence).padStart(10, '0')}.db`
    const bytes = Buffer.from(JSON.stringify({ keys, sequence }))
    const [sha256, takenAt] = [sha256Of(bytes), new Date(ms).toISOString()]
    stored.set(file, bytes)
    putJson(`${file}.json`, {
      ...{
        quorate: 'backup/1',
        cluster: 'demo',
        clusterId,
        member: 'm',
        memberId: '1',
        version: '3.6.0',
        storageVersion: '',
      },
      ...{
        revision,
        keys: 0,
        hash: '',
        kvHash: '',
        compactRevision: 0,
        run: '',
        recipients: [],
        takenAt,
        sequence,
        file,
      },
      ...{ sizeBytes: bytes.length, storedBytes: bytes.length, sha256, storedSha256: sha256 },
    })
  }
  const segment = async (wholeMs: number, revisions: Untyped[]) => {
    const { name, bytes } = await encodeSegment(
      { last: now().revision, wholeMs, mark: '0' },
      { revisions, leases: {} },
      undefined,
    )
    stored.set(`${chain}/${name}`, bytes)
  }
  // Writes before and after a wrong clock let the order show it.
  const ticks = ['snapshot', 'write', ...given, 'write', 'write']
  const isWrong = (at: number) =>
    step &&
    at >= step.at &&
    at < Math.min(step.at + step.ticks, ticks.length - 2) &&
    !(restore && Math.abs(at - restore.at) < 3)
  beginTimeline(firstMs, {})
  for (const [at, tick] of ticks.entries()) {
    const trueMs = firstMs + at * tickMs
    const ms = trueMs + (isWrong(at) ? (step?.byMs ?? 0) : 0)
    if (at === restore?.at) {
      const parent = moments.at(-Math.min(moments.length, restore.back + 1)) as Moment
      moments.push({ ...parent, ms: trueMs, clusterId: 'c2', revision: parent.revision + 1000 })
      beginTimeline(trueMs, { origin: 'restore', replaces: 'c1', parent: 'c1', revision: parent.revision })
      snapshot(ms)
    } else if (tick === 'write' || (restore && Math.abs(at - restore.at) < 3)) {
      const { clusterId, keys } = now()
      const revision = now().revision + 1
      const [key, value] = [`k${revision % 3}`, `${clusterId}-${revision}`]
      moments.push({ ms: trueMs + 500, clusterId, revision, keys: { ...keys, [key]: value } })
      await segment(ms, [{ revision, afterMs: ms, beforeMs: ms + 1000, events: [[key, value, '0', 1]] }])
    } else if (tick === 'snapshot') snapshot(ms)
    else if (tick === 'merge') {
      const own = [...stored.keys()].filter((path) => path.startsWith(chain) && path.endsWith('.gz'))
      const pieces = own.flatMap((path) => parseSegmentName(path.slice(chain.length + 1)) ?? [])
      await mergeSegments(memoryFiles(stored), chain, pieces.toSorted(byBeginning))
    }
    await segment(ms + 9000, [])
  }
  const buckets = new Map(places.map((place) => [place, new Map(stored)]))
  const paths = [...stored.keys()].filter((path) => !path.endsWith('.timeline'))
  for (const { pick, kind, isEverywhere } of faults)
    for (const [at, bucket] of [...buckets.values()].entries()) {
      const path = paths[(pick >> 1) % paths.length] ?? ''
      const bytes = Buffer.from(bucket.get(path) ?? '')
      if ((!isEverywhere && at !== pick % buckets.size) || bytes.length === 0) continue
      if (kind === 'lost') bucket.delete(path)
      else bucket.set(path, kind === 'cut' ? bytes.subarray(1) : bytes.fill(0, 0, 1))
    }
  const nowMs = firstMs + ticks.length * tickMs + laterMs
  const backup = {
    places: places.map((host) => ({ host, directory: '' })),
    recipients: [],
    continuous: { keepMs: 31 * 86_400_000, storeEveryMs: -5000 },
  }
  const cluster: Untyped = { name: 'demo', members: {}, spares: [], etcd: {}, backup }
  const context: Untyped = {
    signal: new AbortController().signal,
    inventory: { hosts: {}, clusters: { demo: cluster } },
    bucket: (_cluster: string, place: string) => memoryFiles(buckets.get(place as '@a') ?? new Map()),
    progress: () => undefined,
  }
  return { cluster, context, buckets, moments, nowMs, endMs: nowMs - laterMs }
}
