import { expect, test } from '@jest/globals'
import { inCampaign } from '../../test/support/breadth.ts'
import { fc } from '../../test/support/properties.ts'
import { addMember, moveMember, removeMember, returnHost } from './change-members.ts'
import { placesOf, valueAt } from './cluster-facts.ts'
import type { Edited } from './inventory-edit.ts'
import { changeBetween, type KeptChange } from './kept-changes.ts'
import { contentOfTexts, withKeptChanges } from './kept-texts.ts'
import { setAddress } from '../../activities/etcd/operations/readdress/set-address.ts'
import { setScheme } from '../../activities/etcd/operations/reconfigure/set-scheme.ts'

const head = `inventory: 1
hosts:
${[1, 2, 3, 4, 5].map((n) => `  h${n}: { address: 10.0.0.${n} }`).join('\n')}
clusters:
  demo: # ours
`
const flow = `${head}    members: { m1: h1, m2: h2, m3: h3 }\n    spares: [h4, h5]\n`
const block = `${head}    members:\n      m1: h1 # first\n      m2: h2\n      m3: h3\n    spares:\n      - h4\n      - h5 # slow\n`

type Edit = (text: string) => Edited
const cluster = 'demo'
const move =
  (member: string, to: string): Edit =>
  (text) =>
    moveMember(text, { cluster, member, to })
const add =
  (member: string, host: string): Edit =>
  (text) =>
    addMember(text, { cluster, member, host })
const remove =
  (member: string, keepHost = true, formerId = ''): Edit =>
  (text) =>
    removeMember(text, { cluster, member, keepHost, formerId })
const back =
  (host: string): Edit =>
  (text) =>
    returnHost(text, { cluster, host })
const address =
  (host: string, to: string): Edit =>
  (text) =>
    setAddress(text, { host, address: to })
const scheme =
  (to: 'http' | 'https'): Edit =>
  (text) =>
    setScheme(text, { cluster, scheme: to })

const contentOf = (text: string) => contentOfTexts([{ file: 'i.yaml', text }])

/** Applies the valid edits, as runs do. Returns the text after each edit and the stored changes. */
function history(first: string, edits: readonly Edit[], state: KeptChange['state'] = 'open') {
  const [texts, kept]: [string[], KeptChange[]] = [[first], []]
  for (const edit of edits) {
    const before = texts.at(-1) ?? ''
    const after = edit(before)
    if (!after.ok || after.text === before) continue
    const about = { cluster, run: `run-${texts.length}`, at: '', says: '' }
    kept.push({ ...changeBetween(contentOf(before), contentOf(after.text), about), n: texts.length, state })
    texts.push(after.text)
  }
  return { texts, last: texts.at(-1) ?? '', kept }
}

function join(text: string, kept: readonly KeptChange[]) {
  const { texts, pending, conflicts } = withKeptChanges([{ file: 'i.yaml', text }], kept)
  return { text: texts[0]?.text, pending: pending.length, conflicts: conflicts.map(({ message }) => message) }
}

const unchanged = (text: string) => ({ text, pending: 0, conflicts: [] })

test.each<[string, Edit]>([
  ['a move', move('m1', 'h4')],
  ['a new member', add('m4', 'h4')],
  ['a removal', remove('m2')],
  ['an address', address('h1', 'db.test')],
])('%s gives a file that is behind the text of a writable one, and then drops out', (_what, edit) => {
  for (const text of [flow, block])
    for (const state of ['open', 'arrived'] as const) {
      const { last, kept } = history(text, [edit], state)
      expect(join(text, kept)).toEqual({ text: last, pending: 1, conflicts: [] })
      expect(join(last, kept)).toEqual(unchanged(last))
    }
})

const moved = history(flow, [move('m1', 'h4')])
const arrived = history(flow, [move('m1', 'h4')], 'arrived').kept

test('other edits of the file stay', () => {
  const edit = (text: string) =>
    `${text.replace('h5]', 'h5, h6]').replace('hosts:', 'hosts:\n  h6: { address: b }')}# end\n`
  for (const kept of [moved.kept, arrived]) expect(join(edit(flow), kept).text).toBe(edit(moved.last))
})

test('the commit of a move may remove the former host', () => {
  const text = moved.last.replace('[h1, ', '[').replace(/ {2}h1: .*\n/, '')
  expect(join(text, moved.kept)).toEqual(unchanged(text))
})

test('a spare that a member has visited may be taken away', () => {
  const text = flow.replace('h4, ', '')
  expect(join(text, history(flow, [move('m1', 'h4'), move('m1', 'h1')]).kept)).toEqual(unchanged(text))
})

test('a member that came and went leaves its host left out', () => {
  const { kept } = history(flow, [add('m4', 'h4'), move('m4', 'h5'), remove('m4', false)])
  expect(join(flow, kept).text).toContain('spares: [h4]\n    leftOut: [h5]')
})

test('a run that writes the file overrides the changes that had arrived before', () => {
  const { last, kept } = history(flow, [add('m4', 'h4'), remove('m4')], 'arrived')
  const written = kept.map((change) => (change.n === 2 ? { ...change, state: 'own' as const } : change))
  expect(join(last, written)).toEqual(unchanged(last))
})

test('a third value is a conflict until the change has arrived', () => {
  const text = flow.replace('m1: h1', 'm1: h5').replace('h4, h5', 'h4')
  expect(join(text, moved.kept).conflicts).toEqual([
    'Run run-1 changed clusters.demo.members.m1 from h1 to h4, but i.yaml has h5 there.',
  ])
  expect(join(text, arrived)).toEqual(unchanged(text))
})

test('a member that a person has removed with its host stays away', () => {
  const text = flow.replace('h4, ', '').replace(/ {2}h4: .*\n/, '')
  expect(join(text, history(flow, [add('m4', 'h4')], 'arrived').kept)).toEqual(unchanged(text))
})

test('the file that a run wrote can be put back, if it alone counts', () => {
  expect(join(flow, history(flow, [move('m1', 'h4')], 'own').kept)).toEqual(unchanged(flow))
})

test.each([
  ['at other addresses', flow.replaceAll('10.0.0.', '10.9.0.')],
  ['with another name', flow.replace('demo', 'other')],
])('a cluster %s is another cluster', (_what, text) => {
  expect(join(text, moved.kept)).toEqual(unchanged(text))
})

test('after any runs, every earlier version of the file gives the last one', () => {
  const member = fc.constantFrom('m1', 'm2', 'm3', 'm4')
  const number = fc.integer({ min: 1, max: 5 })
  const host = number.map((n) => `h${n}`)
  // Name the edits so that fast-check can print a counterexample.
  const named =
    <Given extends unknown[]>(make: (...given: Given) => Edit) =>
    (given: Given): Edit =>
      Object.assign(make(...given), { [fc.toStringMethod]: () => `${make.name}(${given.join(', ')})` })
  const edit = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(member, host).map(named(move)) },
    { weight: 3, arbitrary: fc.tuple(member, host).map(named(add)) },
    fc.tuple(member, fc.boolean(), fc.constantFrom('', 'cafe', '1234')).map(named(remove)),
    fc.tuple(host).map(named(back)),
    fc.tuple(number, fc.nat(1)).map(([n, net]) => named(address)([`h${n}`, `10.${net}.0.${n}`])),
    fc.tuple(fc.constantFrom('http', 'https')).map(named(scheme)),
  )
  const meaning = (text = '') => {
    const content = contentOf(text)
    const at = (...path: string[]) => valueAt(content, ['clusters', cluster, ...path])
    const lists = ['spares', 'leftOut', 'formerIds'].map((list) =>
      [at(list) ?? []].flat().map(String).toSorted(),
    )
    return [placesOf(content, cluster), content['hosts'], lists, at('etcd', 'scheme') ?? 'http']
  }
  const edits = fc.array(edit, { minLength: 4, maxLength: 16 })
  const property = fc.property(fc.constantFrom(flow, block), edits, fc.nat(8), (first, made, committed) => {
    const { texts, last, kept } = history(first, made)
    const states = kept.map((one): KeptChange => (one.n <= committed ? { ...one, state: 'arrived' } : one))
    for (const text of texts) {
      const joined = join(text, states)
      expect([joined.conflicts, meaning(joined.text)]).toEqual([[], meaning(last)])
      expect(join(joined.text ?? '', states)).toEqual(unchanged(joined.text ?? ''))
    }
  })
  fc.assert(property, { includeErrorInReport: true, numRuns: inCampaign ? 1000 : 15 })
})
