import { expect, test } from '@jest/globals'
import { estimatePauseMs, judgePauses, type LiveLeases, type PauseEvidence } from './judge-pause.ts'

const MiB = 2 ** 20

test.each<[string, PauseEvidence, number]>([
  ['a tiny database', { inUseBytes: 20_000, scanMs: 1, earlierMs: 0 }, 1000],
  ['large values', { inUseBytes: 1000 * MiB, scanMs: 200, earlierMs: 0 }, 21_000],
  ['many keys', { inUseBytes: 1000 * MiB, scanMs: 4000, earlierMs: 0 }, 32_000],
  ['a disk that was slow before', { inUseBytes: 1000 * MiB, scanMs: 200, earlierMs: 90_000 }, 90_000],
  ['a database that has grown', { inUseBytes: 1000 * MiB, scanMs: 200, earlierMs: 50 }, 21_000],
  ['a failed scan', { inUseBytes: 1000 * MiB, scanMs: undefined, earlierMs: 50 }, 0],
])('the pause with %s', (_what, evidence, pauseMs) => {
  expect(estimatePauseMs(evidence)).toBe(pauseMs)
})

const shortest = (shortestMs: number): LiveLeases => ({ is: 'read', shortestMs, unread: 0 })

test.each<[string, number, LiveLeases, string[]]>([
  ['no leases', 60_000, shortest(0), []],
  ['a lease as long as the pause', 5000, shortest(5000), []],
  ['a shorter lease', 6000, shortest(5000), ['pause-exceeds-lease']],
  ['an unknown pause', 0, shortest(5000), ['pause-exceeds-lease']],
  ['unknown leases', 1000, { is: 'unknown', why: 'Permission denied.' }, ['leases-unknown']],
])('the warnings with %s', (_what, pauseMs, leases, codes) => {
  const members = [
    { name: 'etcd-1', pauseMs: 1000 },
    { name: 'etcd-2', pauseMs },
  ]
  const warnings = judgePauses(members, leases).filter(({ kind }) => kind === 'warning')
  expect(warnings.map(({ code }) => code)).toEqual(codes)
})
