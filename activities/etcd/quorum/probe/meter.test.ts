import { describe, expect, test } from '@jest/globals'
import { createMeter } from './meter.ts'

/** `+` sent, `!` acknowledged, `x` failed (unreachable), `-` not measured until `toMs`. */
type Event = readonly [what: '+' | '!' | 'x' | '-', atMs: number, toMs?: number]

function play(events: readonly Event[], meter = createMeter('demo', 0)) {
  for (const [what, atMs, toMs = atMs] of events) {
    if (what === '+') meter.writes.asked(atMs)
    else if (what === '!') meter.writes.acknowledged(atMs)
    else if (what === 'x') meter.writes.failed('unreachable', `refused at ${atMs}`)
    else meter.missed(atMs, toMs)
  }
  return meter
}

describe('the probe’s meter', () => {
  const begun: readonly Event[] = [
    ['+', 0],
    ['!', 3],
  ]
  const rows: readonly (readonly [string, readonly Event[], number, object])[] = [
    [
      'counts an outage that began before the probe',
      [
        ['+', 0],
        ['x', 5000],
        ['+', 5000],
        ['!', 5004],
      ],
      6000,
      { acknowledged: 1, firstMs: 5004, longestGapMs: 5004, longestGapAtMs: 0, unavailableMs: 5004 },
    ],
    [
      'does not count a slow first connection',
      [
        ['+', 0],
        ['!', 1500],
      ],
      2000,
      { longestGapMs: 0, unavailableMs: 0 },
    ],
    [
      'returns the last error before the first acknowledgement',
      [
        ['+', 0],
        ['x', 7],
      ],
      10,
      { acknowledged: 0, longestGapMs: 10, unavailableMs: 0, refusal: 'refused at 7' },
    ],
    [
      'counts the time of a request as a gap',
      [...begun, ['+', 50], ['!', 62]],
      70,
      { longestGapMs: 12, longestGapAtMs: 50, unavailableMs: 0 },
    ],
    [
      'does not count a pause between two requests as a gap',
      [...begun, ['+', 9000], ['!', 9004]],
      9100,
      { longestGapMs: 4, longestGapAtMs: 9000 },
    ],
    [
      'begins a gap with the first request that is not acknowledged',
      [...begun, ['+', 100], ['+', 150], ['x', 160], ['+', 200], ['!', 900]],
      950,
      { longestGapMs: 800, longestGapAtMs: 100, failed: { unreachable: 1 }, unavailableMs: 0 },
    ],
    [
      'ends a gap with the acknowledgement of any request',
      [...begun, ['+', 100], ['+', 150], ['!', 155], ['x', 1100]],
      1200,
      { longestGapMs: 55, failed: { unreachable: 1 }, unavailableMs: 0 },
    ],
    [
      'adds up gaps longer than one second',
      [...begun, ['+', 100], ['!', 1300], ['+', 1400], ['!', 2400], ['+', 2500], ['!', 4500]],
      5000,
      { longestGapMs: 2000, longestGapAtMs: 2500, unavailableMs: 3200 },
    ],
    [
      'counts a gap that has not ended yet',
      [...begun, ['+', 100]],
      2100,
      { longestGapMs: 2000, longestGapAtMs: 100, unavailableMs: 2000 },
    ],
    [
      'excludes a time without measurements from a gap',
      [...begun, ['+', 100], ['-', 150, 3150], ['!', 3200]],
      3300,
      { longestGapMs: 100, longestGapAtMs: 100, unavailableMs: 0 },
    ],
  ]
  test.each(rows)('%s', (_why, events, at, expected) => {
    expect(play(events).figures(at).writes).toMatchObject(expected)
  })

  test('measures reads and writes separately', () => {
    const meter = play([...begun, ['+', 100], ['!', 700]])
    meter.reads.asked(0)
    meter.reads.acknowledged(2)
    const { reads, writes } = meter.figures(800)
    expect([reads.acknowledged, reads.longestGapMs, writes.acknowledged, writes.longestGapMs]).toEqual([
      1, 0, 2, 600,
    ])
  })

  test('continues an earlier result, and counts the time in between as not measured', () => {
    const first = play([...begun, ['+', 100], ['!', 1700], ['x', 1750], ['-', 1800, 2200]]).figures(2300)
    const meter = play(
      [
        ['+', 7000],
        ['!', 7005],
        ['x', 7100],
      ],
      createMeter('demo', 7000, first),
    )
    expect(meter.figures(7200)).toMatchObject({
      cluster: 'demo',
      sinceMs: 0,
      untilMs: 7200,
      notMeasuredMs: 400 + 4700,
      writes: {
        acknowledged: 3,
        failed: { unreachable: 2 },
        firstMs: 3,
        longestGapMs: 1600,
        longestGapAtMs: 100,
        unavailableMs: 1600,
      },
    })
  })

  test('returns the length of the current gap', () => {
    const meter = play([...begun, ['+', 100]])
    expect(meter.waitingMs(400)).toBe(300)
    meter.writes.acknowledged(450)
    expect(meter.waitingMs(500)).toBe(0)
  })
})
