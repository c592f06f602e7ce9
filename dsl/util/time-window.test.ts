import { expect, test } from '@jest/globals'
import { parseMoment } from './moment.ts'
import { isoTime } from './text.ts'
import { nextOpening, parseWindow } from './time-window.ts'
import { wallClockOf } from './time-zone.ts'

const berlin = 'Europe/Berlin'

/** Berlin skips 02:00 to 03:00 on 2026-03-29, and repeats that hour on 2026-10-25. Both are Sundays. */
// oxfmt-ignore
test.each([
  ['inside', '02:00-04:00', 'UTC', '2026-01-01T02:30:15Z', '2026-01-01T02:30:15Z', '2026-01-01T04:00:00Z'],
  ['as it opens', '02:00-04:00', 'UTC', '2026-01-01T02:00Z', '2026-01-01T02:00:00Z', '2026-01-01T04:00:00Z'],
  ['as it closes', '02:00-04:00', 'UTC', '2026-01-01T04:00Z', '2026-01-02T02:00:00Z', '2026-01-02T04:00:00Z'],
  ['a list of days', 'Sat,Sun 02:00-04:00', berlin, '2026-01-01T12:00Z', '2026-01-03T01:00:00Z', '2026-01-03T03:00:00Z'],
  ['in summer', 'sat sun 02:00-04:00', berlin, '2026-07-01T12:00Z', '2026-07-04T00:00:00Z', '2026-07-04T02:00:00Z'],
  ['the night after Friday', 'Mon-Fri 22:00-06:00', 'UTC', '2026-01-03T05:00Z', '2026-01-03T05:00:00Z', '2026-01-03T06:00:00Z'],
  ['the night after Sunday', 'Mon-Fri 22:00-06:00', 'UTC', '2026-01-05T05:00Z', '2026-01-05T22:00:00Z', '2026-01-06T06:00:00Z'],
  ['whole days over the end of the week', 'Sat-Mon 00:00-24:00', 'UTC', '2026-01-01T00:00Z', '2026-01-03T00:00:00Z', '2026-01-06T00:00:00Z'],
  ['always', '00:00-24:00', 'UTC', '2026-01-01T09:00Z', '2026-01-01T09:00:00Z', undefined],
  ['a part is skipped', 'Sun 02:00-04:00', berlin, '2026-03-28T12:00Z', '2026-03-29T01:00:00Z', '2026-03-29T02:00:00Z'],
  ['all is skipped', 'Sun 02:00-02:30', berlin, '2026-03-22T12:00Z', '2026-04-05T00:00:00Z', '2026-04-05T00:30:00Z'],
  ['a part is repeated', 'Sun 02:00-04:00', berlin, '2026-10-24T12:00Z', '2026-10-25T00:00:00Z', '2026-10-25T03:00:00Z'],
  ['all is repeated', 'Sun 02:00-02:30', berlin, '2026-10-25T00:45Z', '2026-10-25T01:00:00Z', '2026-10-25T01:30:00Z'],
  ['an offset of 5:45', 'Fri 00:00-01:00', 'Asia/Kathmandu', '2026-01-01T00:00Z', '2026-01-01T18:15:00Z', '2026-01-01T19:15:00Z'],
  ['west, across the change', 'Mon 09:00-10:00', 'America/St_Johns', '2026-03-06T00:00Z', '2026-03-09T11:30:00Z', '2026-03-09T12:30:00Z'],
])('a window opens and closes: %s', (_what, window, zone, now, from, to) => {
  const { fromMs, toMs } = nextOpening(parseWindow(window), wallClockOf(zone), parseMoment(now))
  expect([isoTime(fromMs), toMs && isoTime(toMs)]).toEqual([from, to])
})

test.each([
  '',
  'Sat',
  '2:00-4:00',
  '02:00-02:00',
  '24:00-02:00',
  'Sa 02:00-04:00',
  'Mon-Tue-Wed 02:00-04:00',
])('"%s" is not a window', (window) =>
  expect(() => parseWindow(window)).toThrow('is not a valid time window'),
)

test.each([
  ['2026-07-01T02:00Z', undefined, '2026-07-01T02:00:00.000Z'],
  ['2026-07-01 02:00:30.5-03:30', undefined, '2026-07-01T05:30:30.500Z'],
  ['2026-07-01 02:00', berlin, '2026-07-01T00:00:00.000Z'],
  ['2026-03-29 03:00', berlin, '2026-03-29T01:00:00.000Z'],
  ['2026-10-25 02:30+01:00', berlin, '2026-10-25T01:30:00.000Z'],
])('%s in %s is one moment', (text, zone, moment) => {
  expect(new Date(parseMoment(text, zone)).toISOString()).toBe(moment)
})

test.each([
  ['2026-07-01 02:00', undefined, 'has no time zone'],
  ['02:00', berlin, 'is not a valid date and time'],
  ['2026-02-30T02:00Z', undefined, 'is not a valid date and time'],
  ['2026-03-29 02:30', berlin, 'does not occur in Europe/Berlin'],
  ['2026-10-25 02:30', berlin, 'occurs twice in Europe/Berlin'],
  ['2026-07-01 02:00', 'BST', 'Unknown time zone "BST"'],
  ['2026-07-01 02:00', 'Berlin', 'Did you mean "Europe/Berlin"?'],
])('%s in %s is refused', (text, zone, why) => expect(() => parseMoment(text, zone)).toThrow(why))
