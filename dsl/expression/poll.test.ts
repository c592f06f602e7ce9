import { expect, test } from '@jest/globals'
import { poll } from './poll.ts'

const until = { source: 'gate.well', at: { line: 1, column: 1 }, roots: ['gate'] }

test.each([
  [0, 1],
  [1_000, 2],
  [3_000, 3],
  [6_000, 3],
  [6_001, 4],
])('with calls of 4 s, a condition is stable for %d ms after %d calls', async (stableMs, looks) => {
  let nowMs = 0
  let asked = 0
  const output = await poll(
    { until, scope: {}, everyMs: 1_000, stableMs, timeoutMs: 60_000 },
    {
      look: async () => {
        nowMs += 4_000
        asked += 1
        return { well: true }
      },
      now: () => nowMs,
      pause: async (ms) => void (nowMs += ms),
      passing: (error): error is Error => error instanceof Error,
      onProgress: () => undefined,
      closed: (message) => new Error(message),
    },
  )
  expect({ asked, output }).toEqual({ asked: looks, output: { well: true } })
})

test.each([
  [-1, 'etcd-2 does not answer.'],
  [0, 'etcd-2 does not answer.'],
  [30, 'etcd-2 does not answer.'],
  [-500, 'the last call failed'],
])('a last call that fails %d ms after the timeout ends the gate with "%s"', async (lateMs, seen) => {
  let nowMs = 0
  const polled = poll(
    { until, scope: {}, everyMs: 1_000, stableMs: 0, timeoutMs: 5_000 },
    {
      look: async (leftMs) => {
        if (nowMs === 0) return { well: false, problems: ['etcd-2 does not answer.'] }
        nowMs += leftMs + lateMs
        throw new Error('the last call failed')
      },
      now: () => nowMs,
      pause: async (ms) => void (nowMs += ms),
      passing: (error): error is Error => error instanceof Error,
      onProgress: () => undefined,
      closed: (message) => new Error(message),
    },
  )
  await expect(polled).rejects.toThrow(`Last result: ${seen}`)
})

const long = `gate.name != "${'a && ('.repeat(20)}"`

test.each([
  [`${long} && (gate.well || gate.name == "") && !gate.well`, '(gate.well || gate.name == "")'],
  [`${long} && gate.well || gate.well`, `${long} && gate.well || gate.well`],
])('a long condition is quoted by the part that is false', async (source, quoted) => {
  const polled = poll(
    { until: { ...until, source }, scope: {}, everyMs: 2, stableMs: 0, timeoutMs: 1 },
    {
      look: async () => ({ well: false, name: 'a' }),
      now: () => 0,
      pause: async () => undefined,
      passing: (error): error is Error => error instanceof Error,
      onProgress: () => undefined,
      closed: (message) => new Error(message),
    },
  )
  await expect(polled).rejects.toThrow(`"${quoted}" did not become true`)
})
