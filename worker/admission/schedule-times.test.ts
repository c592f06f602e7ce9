import { expect, test } from '@jest/globals'
import { isDue } from './schedule-times.ts'

const hourly = { everyMs: 3_600_000 }
const sundays = { cron: ['0 3 * * 0'] }

test.each<[object, string, number, boolean]>([
  [hourly, 'n-2027-03-07T03:00:00Z', 1, true],
  [hourly, 'n-2027-03-07T03:00:00Z', 3000, true],
  [hourly, 'n-2027-03-07T03:00:00Z', 5000, false],
  [hourly, 'n-2027-03-07T03:00:00Z', -5, false],
  [hourly, 'n-2027-03-07T03:00:01Z', 1, false],
  [hourly, 'other-2027-03-07T03:00:00Z', 1, false],
  [hourly, 'n-2027-03-07T03:00:00.000Z', 1, false],
  [sundays, 'n-2027-03-07T03:00:00Z', 1, true],
  [sundays, 'n-2027-03-08T03:00:00Z', 1, false],
  [{ cron: ['@daily'] }, 'n-2027-03-08T00:00:00Z', 1, true],
  [{ cron: ['*/15 1-4 * MAR MON-FRI'] }, 'n-2027-03-08T02:45:00Z', 1, true],
  [{ cron: ['nonsense'] }, 'n-2027-03-08T00:00:00Z', 1, false],
])('%j with the ID %s, started %d s later: %s', (times, id, laterS, expected) => {
  const startedMs = Date.parse(id.slice(id.indexOf('-') + 1)) + laterS * 1000
  expect(isDue({ name: 'n', by: 'ada', ...times }, id, startedMs)).toBe(expected)
})
