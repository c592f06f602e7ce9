import { expect, test } from '@jest/globals'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { sampleCatalogue } from '../test/support/samples/catalogue.ts'
import { checkTests } from './check-tests.ts'
import { readTests } from './read-tests.ts'
import { runTest } from './run-tests.ts'

/** Tests steps that wait for a user or a point in time, from compilation to the end of the run. */

const head = (name: string) => `runbook: 1\nname: ${name}\ntitle: T\n`
const callee = {
  file: 'review.yaml',
  text: `${head('review')}steps: [approve: { message: Go?, expires: 1h }]\n`,
}

/** Returns a test's errors and unmet expectations. The runbook's final step, `last`, makes a change. */
async function missesOf(steps: string, testCase: string): Promise<readonly string[]> {
  const last = '{ id: last, uses: service.start, with: { cluster: demo, host: h1 } }'
  const text = `${head('w')}cluster: demo\nsteps: [${steps}, ${last}]\n`
  const library = new Map([['review', callee]])
  const program = compileRunbook({ file: 'w.yaml', text, catalogue: sampleCatalogue, library })
  if (!program.ok) throw new Error(JSON.stringify(program.problems))
  const file = readTests('w.test.yaml', `tests: [{ name: t, ${testCase} }]`)
  const problems = file.ok ? checkTests(file.value, program.value, sampleCatalogue) : file.problems
  const [only] = file.ok && problems.length === 0 ? file.value.tests : []
  if (!file.ok || only === undefined) return problems.map(({ message }) => message)
  const { misses } = await runTest(file.value, only, program.value, (_action, given) => given)
  return misses.flatMap(({ lines }) => lines)
}

const count = `{ id: q, ask: { message: How many?, type: integer, max: 5, default: 2, expires: 1h } },
  { notify: { message: '\${{ steps.q.answer + 1 }} by \${{ steps.q.by }}' } }`
const choice = (list: string) => `{ set: { found: ${list} } },
  { id: q, ask: { message: Which?, values: '\${{ vars.found }}' } }, { notify: { message: '\${{ steps.q.answer }}' } }`
const reminding = (kind: string, terms: string) => `{ id: q, ${kind}: { message: Go?, ${terms} } }`
const rescue = 'rescue: [notify: { message: rescued }]'
const review = 'approve: { message: Go?, expires: 1h }'
const stopped =
  'decide: [reject], expect: { end: failed, message: rejected by tester, changes: [], notices: [] }'
const rescued = 'decide: [expire], expect: { changes: [last], notices: [rescued] }'
const weekend = `{ wait: { window: 'Sat,Sun 02:00-04:00', zone: Europe/Berlin } }`

// oxfmt-ignore
test.each([
  ['an answer has its type', count, 'decide: [{ answer: q, value: "4", by: ada }], expect: { notices: [5 by ada] }'],
  ['no value is the default', count, 'decide: [answer], expect: { notices: [3 by], waits: [{ at: q, offers: [answer, reject] }] }'],
  ['an expiry is not the default', count, 'decide: [expire], expect: { end: failed, message: it was not answered within 1h }'],
  ['values come from an earlier step', choice('[a, b]'), 'decide: [{ answer: q, value: b }], expect: { notices: [/^b$/] }'],
  ['nothing to choose asks nobody', choice('[]'), 'expect: { end: failed, message: nothing to choose, waits: [] }'],
  ['reminders end with the expiry', reminding('approve', 'remind: 20m, expires: 1h'), 'decide: [expire], expect: { end: failed, notices: [20 min, 40 min] }'],
  ['reminders end with the answer', reminding('manual', 'remind: 30m'), 'decide: [{ confirm: q, after: 45m }], expect: { notices: [for manual work], endsAt: "2026-01-01T00:45Z" }'],
  ['a second person does not repeat them', reminding('approve', 'remind: 30m, people: 2'), 'decide: [{ approve: q, after: 45m }, { approve: q, by: ada, after: 1h }], expect: { notices: [30 min, 1 h 00] }'],
  ['they slow down to one a day', reminding('ask', 'remind: 1m'), `decide: [{ answer: q, value: x, after: 2d }], expect: { notices: [${'min, '.repeat(24)}24 h 24 min] }`],
  ['a window is waited for', weekend, 'startsAt: "2026-03-28T12:00Z", expect: { endsAt: "2026-03-29T03:00+02:00" }'],
  ['an open window is not', weekend, 'startsAt: "2026-01-03T02:30+01:00", expect: { endsAt: "2026-01-03T01:30Z" }'],
  ['a time is waited for', '{ wait: { until: "2026-01-02 06:00", zone: Asia/Tokyo } }', 'expect: { endsAt: "2026-01-01T21:00Z" }'],
  ['a past time is not', '{ wait: { until: "2025-01-01T00:00Z" } }', 'expect: { endsAt: "2026-01-01T00:00Z" }'],
  ['a far time fails', '{ wait: { until: "2027-01-01T00:00Z" } }', 'expect: { end: waiting, message: exceeds the maximum of 31d }'],
  ['a no is not rescued', `{ ${review}, ${rescue} }`, stopped],
  ['nor by a group', `{ steps: [${review}], ${rescue} }`, stopped],
  ['nor by a call', `{ call: review, ${rescue} }`, stopped],
  ['nor to an ask', `{ ask: { message: m }, ${rescue} }`, stopped],
  ['nor continued', `{ ${review}, onFailure: continue }`, stopped],
  ['a no to manual work pauses', `{ manual: { message: m }, ${rescue} }`, 'decide: [reject], expect: { end: waiting, message: could not be done, notices: [] }'],
  ['an expiry is rescued', `{ ${review}, ${rescue} }`, rescued],
  ['also by a call', `{ call: review, ${rescue} }`, rescued],
  ['also after a no and a retry', `{ manual: { message: m, expires: 1h }, ${rescue} }`, 'decide: [reject, retry, expire], expect: { notices: [rescued] }'],
  ['an expiry is continued', `{ ${review}, onFailure: continue }`, 'decide: [expire], expect: { changes: [last] }'],
])('%s', async (_what, steps, testCase) => expect(await missesOf(steps, testCase)).toEqual([]))

// oxfmt-ignore
test.each([
  ['decide: [{ answer: q, value: 6 }], expect: {}', '6 is not a valid answer. The answer must be an integer, at most 5.'],
  ['decide: [approve], expect: {}', 'this step needs a value; answer it instead'],
  ['decide: [{ answer: q, after: 2h }], expect: {}', 'will have expired by then'],
  ['decide: [{ reject: q, value: 1 }], expect: {}', '"value" is only allowed with "answer".'],
  ['decide: [{ answer: q, after: soon }], expect: {}', '"after" must be a duration'],
  ['startsAt: "2026-01-01 00:00", expect: {}', 'has no time zone'],
  ['decide: [answer], expect: { endsAt: "2026-01-02T00:00Z" }', 'but got 2026-01-01T00:00:00Z'],
])('a wrong test fails: %s', async (testCase, why) => {
  expect(await missesOf(count, testCase)).toContainEqual(expect.stringContaining(why))
})
