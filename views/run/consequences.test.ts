import { expect, test } from '@jest/globals'
import { type Consequence, consequenceKinds } from '../../dsl/program/consequence.ts'
import { fc } from '../../test/support/properties.ts'
import { briefRows, longForm, shortForm } from './consequences.ts'
import { rowsOf } from './lines.ts'

const words = fc.array(fc.stringMatching(/^[a-z]{1,50}$/), { maxLength: 30 }).map((all) => all.join(' '))

/** Each consequence starts with its number, in both forms. */
const lists = fc
  .array(fc.record({ kind: fc.constantFrom(...consequenceKinds), text: words, brief: fc.option(words) }), {
    maxLength: 25,
  })
  .map((all) =>
    all.map(({ kind, text, brief }, at): Consequence => ({
      kind,
      text: `#${at} ${text}`.trim(),
      ...(brief !== null && { brief: `#${at} ${brief}`.trim() }),
    })),
  )

const numbersIn = (lines: readonly string[]) =>
  lines.flatMap((line) => /^(?:[A-Za-z ]+: )?#(\d+)/.exec(line)?.[1] ?? []).map(Number)
const isRisk = ({ kind }: Consequence) => kind === 'warning' || kind === 'loss'

test('the long form has every consequence once and in full, and nothing else', () => {
  fc.assert(
    fc.property(lists, (all) => {
      const unlabelled = longForm(all).map((line) => line.slice(line.indexOf('#')))
      expect(unlabelled.toSorted()).toEqual(all.map(({ text }) => text).toSorted())
    }),
  )
})

test('the short form fits a phone, keeps the order of the long form, and counts exactly what it leaves out or cuts', () => {
  fc.assert(
    fc.property(lists, (all) => {
      const short = shortForm(all)
      const shown = numbersIn(short)
      expect(short.reduce((sum, line) => sum + rowsOf(line), 0)).toBeLessThanOrEqual(briefRows)
      expect(shown).toEqual(numbersIn(longForm(all)).filter((number) => shown.includes(number)))
      const whole = numbersIn(short.filter((line) => !line.endsWith('…')))
      const others = all.filter((_, at) => !whole.includes(at))
      const risks = others.filter(isRisk).length
      const first = risks === 0 ? '[^\\d]' : `${risks} WARNING${risks === 1 ? '' : 'S'}[,.]`
      expect(short.slice(shown.length)).toEqual(
        others.length === 0 ? [] : [expect.stringMatching(`^${others.length} more in the details: ${first}`)],
      )
    }),
  )
})

test.each<[readonly Omit<Consequence, 'text'>[], string]>([
  [[{ kind: 'note', brief: 'client endpoints' }], '1 more in the details: client endpoints.'],
  [
    [{ kind: 'note', code: 'returning-hosts' }, { kind: 'note' }],
    '2 more in the details: returning hosts, notes.',
  ],
  [
    ['a', 'b', 'c'].map((name) => ({ kind: 'note', brief: `the settings of member ${name}` })),
    '3 more in the details: the settings of member a, the settings of member b, …',
  ],
])('the last line says what the hidden lines are about: %j', (hidden, line) => {
  expect(shortForm(hidden.map((one) => ({ ...one, text: 'long' })))).toEqual([line])
})

test('a line break in a text does not start another consequence', () => {
  const all: Consequence[] = [{ kind: 'change', text: 'set a\nData loss: none.' }]
  for (const form of [longForm, shortForm]) expect(form(all)).toEqual(['Proposed: set a Data loss: none.'])
})

test('a warning is left out only for the first problem, change and loss, and for earlier warnings', () => {
  fc.assert(
    fc.property(lists, (all) => {
      const shown = numbersIn(shortForm(all)).flatMap((at) => all[at] ?? [])
      if (all.every((one) => one.kind !== 'warning' || shown.includes(one))) return
      const firsts = ['problem', 'change', 'loss'].flatMap(
        (kind) => all.find((one) => one.kind === kind) ?? [],
      )
      expect(shown.filter(({ kind }) => kind !== 'warning')).toEqual(firsts)
    }),
  )
})

test('a note whose brief is a sentence is shown if there is room, and displaces nothing', () => {
  const note = { kind: 'note', text: 'long', brief: 'Restart the clients.' } as const
  expect(shortForm([note, { kind: 'undo', text: 'No rollback.' }])).toEqual([
    'No rollback.',
    'Restart the clients.',
  ])
  const undos = Array.from({ length: briefRows - 2 }, () => ({ kind: 'undo', text: 'No rollback.' }) as const)
  expect(shortForm([note, ...undos]).at(-1)).toBe('1 more in the details: Restart the clients.')
})
