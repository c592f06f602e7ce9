import { expect, test } from '@jest/globals'
import { createListWindow } from './list-window.ts'

/** The server's time at second 0 of the worker's clock. */
const SERVER_MS = 1_800_000_000_000

interface Run {
  readonly closed: number
  /** The second from which Temporal lists the run. */
  readonly listed?: number
  readonly failsUntil?: number
}

/** Runs a pass every three seconds for an hour. Returns, for each run, the seconds at which it was listed. */
function passesOf(...runs: readonly Run[]): readonly (readonly number[])[] {
  let second = 0
  const window = createListWindow(() => second * 1000)
  const closedMs = ({ closed }: Run) => SERVER_MS + closed * 1000
  const passes = new Map(runs.map((run): [Run, number[]] => [run, []]))
  for (; second < 3600; second += 3) {
    const { sinceMs, end } = window.begin()
    const found = runs.filter((run) => (run.listed ?? run.closed) <= second && closedMs(run) >= sinceMs)
    for (const run of found) passes.get(run)?.push(second)
    end({
      newestMs: Math.max(0, ...found.map(closedMs)),
      oldestFailedMs: Math.min(...found.filter(({ failsUntil = 0 }) => second < failsUntil).map(closedMs)),
    })
  }
  return [...passes.values()]
}

test('the first pass lists runs of any age', () => {
  expect(passesOf({ closed: -9_000_000 }, { closed: -5 }).map(([first]) => first)).toEqual([0, 0])
})

test('the next pass lists a run, however long the worker was idle', () => {
  const runs = [-9000, 10, 11, 100, 3001].map((closed) => ({ closed }))
  expect(passesOf(...runs).map(([first]) => first)).toEqual([0, 12, 12, 102, 3003])
})

test('an idle worker lists its last run once a minute', () => {
  const [passes = []] = passesOf({ closed: 10 })
  expect(passes.filter((second) => second < 200)).toEqual([12, 15, 18, 21, 24, 27, 30, 60, 120, 180])
})

test.each([
  ['four minutes after a newer one', { closed: 100, listed: 350 }, { closed: 340 }, 360],
  ['half an hour late by a stalled server', { closed: 100, listed: 1900 }, { closed: 10 }, 1920],
])('a run that is listed %s is found within a minute', (_, late, other, second) => {
  expect(passesOf(late, other)[0]?.[0]).toBe(second)
})

test('every pass lists a run until it is recorded', () => {
  const [passes = []] = passesOf({ closed: 9, failsUntil: 999 }, { closed: 800 })
  expect(passes.filter((second) => second <= 999)).toHaveLength(331)
})
