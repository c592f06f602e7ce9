import { expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { addMember, removeMember, replaceMember, returnHost } from './change-members.ts'
import type { Edited } from './inventory-edit.ts'

const flow = `hosts: { h1: { address: a }, h2: { address: b }, h3: { address: c }, "4": { address: d } }
clusters: # all of them
  demo:
    members: { m1: h1,   m2: 'h2' }  # two
    spares: [ h3, "4" ]
`
const block = `hosts: { h1: { address: a }, h2: { address: b }, h3: { address: c }, "4": { address: d } }
clusters:
  demo:
    # who is in it
    members:
      m1: h1 # the first
      m2: h2
      # that is all
    spares:
      - h3   # quiet
      - "4"
    etcd: { scheme: http }
`
const bare = `hosts: { h1: { address: a }, h2: { address: b } }
clusters:
  demo:
    members:
      m1: h1
      m2: h2
`
const oneSpare = block.replace('      - "4"\n', '')

const textOf = (edited: Edited): string => (edited.ok ? edited.text : edited.message)
const add = (text: string, member: string, host: string) =>
  textOf(addMember(text, { cluster: 'demo', member, host }))
const remove = (text: string, member: string, keepHost = true) =>
  textOf(removeMember(text, { cluster: 'demo', member, keepHost }))

test.each([
  [
    'braces',
    add(flow, 'm3', 'h3'),
    flow.replace(`m2: 'h2' }`, `m2: 'h2', m3: h3 }`).replace('[ h3, "4" ]', '[ "4" ]'),
  ],
  [
    'braces, the last spare',
    add(flow, 'm3', '4'),
    flow.replace(`m2: 'h2' }`, `m2: 'h2', m3: "4" }`).replace('h3, "4"', 'h3'),
  ],
  [
    'lines',
    add(block, 'm3', 'h3'),
    block.replace('m2: h2\n', 'm2: h2\n      m3: h3\n').replace('      - h3   # quiet\n', ''),
  ],
  [
    'lines, the only spare',
    add(oneSpare, 'm3', 'h3'),
    oneSpare.replace('m2: h2\n', 'm2: h2\n      m3: h3\n').replace(':\n      - h3   #', ': []   #'),
  ],
  [
    'lines, a host that was not a spare',
    add(bare.replace('b }', 'b }, h3: { address: c }'), 'm3', 'h3'),
    `${bare.replace('b }', 'b }, h3: { address: c }')}      m3: h3\n`,
  ],
  ['a member that exists', add(block, 'm2', 'h2'), block],
])('adding a member: %s', (_layout, edited, expected) => {
  expect(edited).toBe(expected)
})

test.each([
  ['braces', remove(flow, 'm1'), flow.replace('m1: h1,   ', '').replace('"4" ]', '"4", h1 ]')],
  [
    'braces, the last member, whose host does not respond',
    remove(flow, 'm2', false),
    flow.replace(`,   m2: 'h2'`, '').replace('    members', '    leftOut: [h2]\n    members'),
  ],
  [
    'lines',
    remove(block, 'm1'),
    block.replace('      m1: h1 # the first\n', '').replace('      - "4"\n', '      - "4"\n      - h1\n'),
  ],
  [
    'lines, a member whose host does not respond',
    remove(block, 'm2', false),
    block.replace('      m2: h2\n', '').replace('    members', '    leftOut: [h2]\n    members'),
  ],
  [
    'lines, the first spare',
    remove(bare, 'm1'),
    bare.replace('      m1: h1\n', '').replace('    members', '    spares: [h1]\n    members'),
  ],
  ['a member that does not exist', remove(block, 'm9'), block],
])('removing a member: %s', (_layout, edited, expected) => {
  expect(edited).toBe(expected)
})

test.each([
  ['braces', flow, '    leftOut: [h2]\n    formerIds: ["1e2"]\n    members'],
  ['lines', block, '    leftOut: [h2]\n    formerIds: ["1e2"]\n    members'],
])('removing members from a restored cluster adds its former ID once: %s', (_layout, text, expected) => {
  const left = { cluster: 'demo', member: 'm2', keepHost: false, formerId: '1e2' }
  const edited = textOf(removeMember(text, left))
  expect(edited).toContain(expected)
  const next = textOf(removeMember(add(edited, 'm2', 'h2'), left))
  expect(next.match(/1e2/g)).toHaveLength(1)
  const other = textOf(removeMember(add(edited, 'm2', 'h2'), { ...left, formerId: 'ab' }))
  expect(other).toContain('formerIds: ["1e2", ab]')
})

test('adding a removed member restores all but the order', () => {
  expect(add(remove(flow, 'm2'), 'm2', 'h2')).toBe(flow.replace(`,   m2: 'h2'`, ', m2: h2'))
})

test.each([
  [
    'an unknown cluster',
    textOf(addMember(flow, { cluster: 'x', member: 'm3', host: 'h3' })),
    /no cluster "x"/,
  ],
  ['an unknown host', add(flow, 'm3', 'h9'), /no host "h9"/],
  ['the host of another member', add(flow, 'm3', 'h2'), /host "h2" already has member "m2"/],
  ['a member on another host', add(flow, 'm2', 'h3'), /"m2" of cluster "demo" is already on host "h2"/],
  ['the only member', remove(remove(flow, 'm1'), 'm2'), /the only member/],
  ['invalid YAML', add('a: "', 'm3', 'h3'), /cannot be read/],
])('%s is refused', (_what, message, expected) => {
  expect(message).toMatch(expected)
})

test('a host under leftOut can become a spare, or have a member again', () => {
  const left = remove(block, 'm2', false)
  const back = (text: string) => textOf(returnHost(text, { cluster: 'demo', host: 'h2' }))
  expect(back(left)).toBe(
    left.replace('leftOut: [h2]', 'leftOut: []').replace('      - "4"\n', '      - "4"\n      - h2\n'),
  )
  expect(back(back(left))).toBe(back(left))
  expect(back(block)).toBe(block)
  expect(add(left, 'm2', 'h2')).toMatch(/leftOut: \[\]\n {4}members:\n {6}m1: h1.*\n {6}m2: h2\n/)
})

const sole = block.replace('      m2: h2\n', '')
const replace = (text: string, member: string, host = 'h3') =>
  textOf(
    replaceMember(
      text,
      { cluster: 'demo', member: 'm1', keepHost: false, formerId: 'c1a5' },
      { member, host },
    ),
  )

test.each([
  ['under its name', block, 'm1', { m1: 'h3', m2: 'h2' }],
  ['under another name', block, 'm3', { m2: 'h2', m3: 'h3' }],
  ['in braces', flow, 'm1', { m1: 'h3', m2: 'h2' }],
  ['as the only member', sole, 'm1', { m1: 'h3' }],
  ['as the only member, under another name', sole, 'm3', { m3: 'h3' }],
])('a member is replaced %s, and a repeated edit changes nothing', (_, text, member, members) => {
  const edited = replace(text, member)
  const { demo } = parse(edited).clusters
  expect(demo.members).toEqual(members)
  expect(demo).toMatchObject({ spares: ['4'], leftOut: ['h1'], formerIds: ['c1a5'] })
  expect(replace(edited, member)).toBe(edited)
})

test.each([
  ['m1', 'h2', /"h2"/],
  ['m3', 'h2', /"h2" already has member "m2"/],
  ['m3', 'h9', /no host "h9"/],
  ['m2', 'h3', /already on host "h2"/],
])('a replacement by %s on %s is refused', (member, host, why) => {
  expect(
    replaceMember(block, { cluster: 'demo', member: 'm1', keepHost: false }, { member, host }),
  ).toMatchObject({
    ok: false,
    message: expect.stringMatching(why),
  })
})
