import { expect, test } from '@jest/globals'
import { parseStartTime, startTimeText } from './start-time.ts'

const nowMs = Date.parse('2027-03-10T12:00:30Z')

test.each([
  ['2027-03-11T02:00Z', '2027-03-11T02:00:00Z'],
  ['2027-03-11T02:00:05.250Z', '2027-03-11T02:00:05Z'],
  ['2027-03-11 02:00 Z', '2027-03-11T02:00:00Z'],
  ['2027-03-11 2:00 UTC', '2027-03-11T02:00:00Z'],
  ['2027-03-11 02:00 UTC', '2027-03-11T02:00:00Z'],
  ['2027-03-11T02:00+05:30', '2027-03-10T20:30:00Z (2027-03-11T02:00+05:30)'],
  ['2027-03-11 02:00 Europe/Berlin', '2027-03-11T01:00:00Z (2027-03-11 02:00 Europe/Berlin)'],
  ['2027-04-01 02:00 Europe/Berlin', '2027-04-01T00:00:00Z (2027-04-01 02:00 Europe/Berlin)'],
  ['2027-03-10T12:00Z', '2027-03-10T12:00:00Z'],
])('%s is %s', (text, shown) => {
  expect(startTimeText({ text, atMs: parseStartTime(text, nowMs) })).toBe(shown)
})

test.each([
  ['', /not a date and time with a time zone/],
  ['in 5 minutes', /Write it like 2027/],
  ['tonight', /Write it like 2027/],
  ['2027-03-11 02:00', /with a time zone/],
  ['2027-03-11 02:00 CET', /Unknown time zone/],
  ['2027-03-28 02:30 Europe/Berlin', /does not occur/],
  ['2027-03-32T02:00Z', /not a valid date/],
  ['2027-03-10T11:59Z', /has passed/],
  ['2027-04-10T12:00Z', /more than 30d ahead/],
])('%j is refused', (text, why) => {
  expect(() => parseStartTime(text, nowMs)).toThrow(why)
})
