import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { parseMoment } from '../util/moment.ts'
import { isoTime } from '../util/text.ts'
import { dayMs, minuteMs } from '../util/time-zone.ts'
import { type RuledInventory, type RunTarget, targetOf } from './permit.ts'
import { type Policy, readPolicy } from './policy.ts'
import { unmatchedTerms } from './unmatched.ts'
import { closureOf } from './windows.ts'

const inventory: RuledInventory = {
  hosts: { h1: {}, h2: {}, h3: {} },
  clusters: {
    prod: { labels: { env: 'prod' }, members: { m1: 'h1' }, spares: [] },
    test: { labels: { env: 'test' }, members: { m1: 'h2' }, spares: [] },
  },
}

/** The policy as it is after it has passed through Temporal. */
function policyOf(text: string): Policy {
  const read = readPolicy('policy.yaml', text)
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return JSON.parse(JSON.stringify(read.value))
}

const closureAt = (text: string, at: string, target: Partial<RunTarget> = { clusters: ['prod'] }) =>
  closureOf(
    policyOf(text),
    targetOf({ runbook: 'restart', ...target }, inventory),
    inventory,
    parseMoment(at),
  )

const berlin = 'zone: Europe/Berlin'
const weekend = `{name: weekend, clusters: env=prod, open: ["Sat,Sun 02:00-06:00"], ${berlin}}`
const windows = (...rules: string[]) => `windows: [${rules.join(', ')}]\n`
const freezes = (...rules: string[]) => `freezes: [${rules.join(', ')}]\n`
const yearEnd = `{name: year-end, from: 2027-12-20, until: 2028-01-03 08:00, ${berlin}, reason: Peak season.}`
const oneDay = (date: string, zone = berlin) => freezes(`{name: day, from: ${date}, until: ${date}, ${zone}}`)

// oxfmt-ignore
test.each([
  ['before a window', windows(weekend), '2027-01-16T00:59:59.999Z', 'window weekend 2027-01-16T02:00+01:00'],
  ['as it opens', windows(weekend), '2027-01-16T01:00Z', 'open'],
  ['as it closes', windows(weekend), '2027-01-16T05:00Z', 'window weekend 2027-01-17T02:00+01:00'],
  ['a skipped hour', windows(weekend), '2027-03-27T12:00Z', 'window weekend 2027-03-28T03:00+02:00'],
  ['in the second of two rules', windows(weekend, '{name: noon, open: 12:00-13:00, zone: UTC}'), '2027-01-12T12:30Z', 'open'],
  ['the earlier of two rules', windows(weekend, '{name: noon, open: 12:00-13:00, zone: UTC}'), '2027-01-12T13:30Z', 'window noon 2027-01-13T12:00Z'],
  ['another runbook', windows('{name: w, runbooks: "etcd-*", open: 02:00-03:00, zone: UTC}'), '2027-01-12T12:00Z', 'open'],
  ['another cluster', freezes('{name: f, clusters: test}'), '2027-01-12T12:00Z', 'open'],
  ['the host of a member', freezes('{name: f, hosts: h1}'), '2027-01-12T12:00Z', 'freeze f undefined'],
  ['before a frozen day', oneDay('2027-01-12'), '2027-01-11T22:59:59Z', 'open'],
  ['the start of a frozen day', oneDay('2027-01-12'), '2027-01-11T23:00Z', 'freeze day 2027-01-13T00:00+01:00'],
  ['after a frozen day', oneDay('2027-01-12'), '2027-01-12T23:00Z', 'open'],
  ['a skipped midnight', oneDay('2027-09-04', 'zone: America/Santiago'), '2027-09-04T12:00Z', 'freeze day 2027-09-05T01:00-03:00'],
  ['a repeated last hour', oneDay('2027-04-03', 'zone: America/Santiago'), '2027-04-03T12:00Z', 'freeze day 2027-04-04T00:00-04:00'],
  ['a repeated midnight', oneDay('2027-11-06', 'zone: America/Havana'), '2027-11-06T12:00Z', 'freeze day 2027-11-07T00:00-04:00'],
  ['an offset instead of a zone', freezes('{name: f, until: "2027-01-13T10:00:30+05:30"}'), '2027-01-12T12:00Z', 'freeze f 2027-01-13T04:30:30Z'],
  ['a freeze in an open window', windows(weekend) + freezes(yearEnd), '2027-12-25T02:00Z', 'freeze year-end 2028-01-08T02:00+01:00'],
  ['a freeze before the next window', windows(weekend) + freezes(yearEnd), '2027-12-19T12:00Z', 'window weekend 2028-01-08T02:00+01:00'],
  ['a freeze of ten years', windows(weekend) + freezes(`{name: f, until: 2037-01-10 03:00, ${berlin}}`), '2027-01-12T12:00Z', 'freeze f 2037-01-10T03:00+01:00'],
])('%s', (_what, policy, at, expected) => {
  const closure = closureAt(policy, at)
  expect(closure ? `${closure.kind} ${closure.rule} ${closure.opens}` : 'open').toBe(expected)
  expect(closure?.opens && parseMoment(closure.opens)).toBe(closure?.opensMs)
})

const both = { clusters: ['prod', 'test'] }
const ofTest = (open: string) => `{name: lab, clusters: test, open: ${open}, ${berlin}}`
const outside = 'prod is outside its maintenance window "weekend".'

// oxfmt-ignore
test.each<[string, Partial<RunTarget> | undefined, string]>([
  [windows(weekend), undefined, `${outside} The next one opens on Sat 2027-12-25 at 02:00 Europe/Berlin.`],
  [freezes(yearEnd), undefined, 'prod is under the change freeze "year-end" (Peak season). The next opening is on Mon 2028-01-03 at 08:00 Europe/Berlin.'],
  [freezes('{name: audit}'), { hosts: ['h3'] }, 'h3 is under the change freeze "audit". It lasts until it is removed from the policy.'],
  [windows(weekend) + freezes(`{name: sale, from: 2027-12-24, ${berlin}}`), undefined, `${outside} The freeze "sale" follows, and lasts until it is removed from the policy.`],
  [windows(weekend, ofTest('Sun 05:00-09:00')), { hosts: ['h2'] }, 'test is outside its maintenance window "lab". The next one opens on Sun 2027-12-26 at 05:00 Europe/Berlin.'],
  [windows(weekend, ofTest('05:00-23:00')), both, `${outside} The next opening is on Sat 2027-12-25 at 05:00 Europe/Berlin.`],
  [windows(weekend, ofTest('08:00-23:00')), both, `${outside} The windows of prod and test have no time in common.`],
])('the explanation of %s', (policy, target, why) => {
  expect(closureAt(policy, '2027-12-21T12:00Z', target)?.why).toBe(why)
})

test('everything is open without a policy', () => {
  expect(
    closureOf(undefined, { runbook: 'restart', clusters: ['prod'], hosts: [] }, inventory, 0),
  ).toBeUndefined()
})

// oxfmt-ignore
test.each([
  [windows('{name: w, open: 02:00-04:00}'), 12, 'requires "zone"'],
  [windows('{name: w, open: 02:00-04:00, zone: CET}'), 46, 'Unknown time zone "CET"'],
  [windows('{name: w, open: 2-4, zone: UTC}'), 27, 'not a valid time window'],
  [windows('{name: w, open: [02:00-04:00, Sat], zone: UTC}'), 41, '"Sat" is not a valid time window'],
  [windows('{name: w, open: [], zone: UTC}'), 27, 'windows[0].open'],
  [freezes('{name: f, from: 2027-12-20}'), 27, 'has no time zone'],
  [freezes('{name: f, until: 2027-12-20 08:00}'), 28, 'has no time zone'],
  [freezes('{name: f, from: 2027-12-20, zone: Berlin}'), 45, 'Europe/Berlin'],
  [freezes('{name: f, from: 2027-02-30, zone: UTC}'), 27, 'not a valid date'],
  [freezes(`{name: f, from: 2027-03-28 02:30, ${berlin}}`), 27, 'does not occur'],
  [freezes('{name: f, from: 2027-12-20, until: 2027-12-19, zone: UTC}'), 46, 'must end after it starts'],
])('%s is invalid', (text, column, message) => {
  expect(readPolicy('policy.yaml', text)).toMatchObject({
    problems: [{ from: { line: 1, column } }],
  })
  expect(() => policyOf(text)).toThrow(JSON.stringify(message).slice(1, -1))
})

test('a misspelled scope permits more than intended', () => {
  const policy = policyOf(windows(weekend.replace('prod', 'prd')) + freezes('{name: f, clusters: "!tset"}'))
  expect(unmatchedTerms(policy, inventory).map(({ permitsMore }) => permitsMore)).toEqual([true, false])
})

const dayNames = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat']
const clockChanges = [
  ['Europe/Berlin', '2027-03-28T01:00Z'],
  ['Europe/Berlin', '2027-10-31T01:00Z'],
  ['America/Santiago', '2027-09-05T04:00Z'],
  ['America/Santiago', '2027-04-04T03:00Z'],
  ['Australia/Lord_Howe', '2027-04-03T15:00Z'],
  ['Asia/Kathmandu', '2027-06-01T00:00Z'],
] as const

/** Every minute from 3 days before a moment to 24 days after it, as `Intl` shows it. */
function minutesAround(timeZone: string, moment: string) {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' })
  return Array.from({ length: 27 * 96 }).flatMap((_, quarter) => {
    const ms = Date.parse(moment) - 3 * dayMs + quarter * 15 * minuteMs
    const [date = '', hour = '', first = ''] = format.format(ms).split(/[ :]/)
    const day = new Date(date).getUTCDay()
    return Array.from({ length: 15 }, (__, more) => {
      const time = `${hour}:${String(Number(first) + more).padStart(2, '0')}`
      return { ms: ms + more * minuteMs, date, time, day }
    })
  })
}

const timeOfDay = fc
  .oneof(fc.integer({ min: 0, max: 1439 }), fc.constantFrom(0, 30, 60, 105, 120, 150, 180, 1410))
  .map((minutes) => isoTime(minutes * minuteMs).slice(11, 16))
const weekly = fc
  .record({ days: fc.subarray([0, 1, 2, 3, 4, 5, 6], { minLength: 1 }), from: timeOfDay, to: timeOfDay })
  .filter(({ from, to }) => from !== to)
const minuteIndex = fc.integer({ min: 0, max: 6 * 1440 })
const frozen = fc.record({
  start: minuteIndex,
  length: fc.integer({ min: 1, max: 4000 }),
  wholeDays: fc.boolean(),
})

test.each(clockChanges)('closures agree with a check of every minute in %s around %s', (zone, moment) => {
  const minutes = minutesAround(zone, moment)
  const minute = (index: number) => minutes[index] ?? { ms: NaN, date: '' }
  const rules = fc.array(fc.array(weekly, { minLength: 1, maxLength: 2 }), { maxLength: 2 })
  fc.assert(
    fc.property(rules, fc.array(frozen, { maxLength: 2 }), minuteIndex, (open, periods, now) => {
      const bounds = periods.map(({ start, length, wholeDays }) => ({
        first: minute(start),
        last: minute(start + length),
        wholeDays,
      }))
      const policy = {
        windows: open.map((times) => ({
          name: 'w',
          zone,
          open: times.map(({ days, from, to }) => `${days.map((day) => dayNames[day]).join()} ${from}-${to}`),
        })),
        freezes: bounds.map(({ first, last, wholeDays }) => ({
          name: 'f',
          zone,
          from: wholeDays ? first.date : isoTime(first.ms),
          until: wholeDays ? last.date : isoTime(last.ms),
        })),
      }
      const isFrozen = ({ ms, date }: { ms: number; date: string }) =>
        bounds.some(({ first, last, wholeDays }) =>
          wholeDays ? first.date <= date && date <= last.date : first.ms <= ms && ms < last.ms,
        )
      const all = open.flat()
      const isInWindow = ({ day, time }: { day: number; time: string }) =>
        open.length === 0 ||
        all.some(({ days, from, to }) =>
          from < to
            ? days.includes(day) && from <= time && time < to
            : (days.includes(day) && from <= time) || (days.includes((day + 6) % 7) && time < to),
        )
      const next = minutes.find((one, index) => index >= now && isInWindow(one) && !isFrozen(one))
      const closure = closureAt(JSON.stringify(policy), isoTime(minute(now).ms + 17_000))
      const kind = isFrozen(minute(now)) ? 'freeze' : 'window'
      expect(closure && [closure.kind, closure.opensMs]).toEqual(
        next === minute(now) ? undefined : [kind, next?.ms],
      )
    }),
    { seed: 111, numRuns: 200 },
  )
})
