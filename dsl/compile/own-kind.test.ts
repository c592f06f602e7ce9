import { expect, test } from '@jest/globals'
import type { ActionSpec } from '../program/action-spec.ts'
import { readCustomKind } from './own-kind.ts'
import { readCustomAction } from './own-action.ts'

const action = (name: string, effect: string, outputs: string): readonly [string, ActionSpec] => {
  const text = `action: 1\nname: ${name}\ntitle: t\ndescription: d\neffect: ${effect}\ninputs: { host: { description: d } }\noutputs: { why: { description: d }, ${outputs} }\nrun: x\n`
  const read = readCustomAction(`${name}.yaml`, text)
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return [name, read.value.spec]
}
const boolean = '{ type: boolean, description: d }'
const catalogue = new Map([
  action('mq.member', 'read', `healthy: ${boolean}`),
  action('mq.spare', 'read', `spare: ${boolean}`),
  action('mq.stop', 'change', `spare: ${boolean}`),
  action('mq.text', 'read', 'spare: { description: d }'),
])
const kind = (member: string, spare: string, more = '') =>
  readCustomKind(
    'mq.yaml',
    `kind: 1\nname: mq\ntitle: MQ\nmember: ${member}\nspare: ${spare}\n${more}`,
    catalogue,
  )

test('names the two actions that look at a member', () => {
  expect(kind('mq.member', 'mq.spare')).toEqual({
    ok: true,
    value: {
      file: 'mq.yaml',
      name: 'mq',
      title: 'MQ',
      rule: 'majority',
      member: 'mq.member',
      spare: 'mq.spare',
    },
  })
})

test('needs no action that is asked before a disruption', () => {
  const read = readCustomKind('mq.yaml', 'kind: 1\nname: mq\ntitle: MQ\nmember: mq.member\n', catalogue)
  expect(read).toEqual({
    ok: true,
    value: { file: 'mq.yaml', name: 'mq', title: 'MQ', rule: 'majority', member: 'mq.member' },
  })
})

test.each([
  ['primary', /mq.member must have an output "leader"/],
  ['{ atLeast: 0 }', /\b1\b/],
  ['2', /majority/],
  ['majorty', /majority/],
])('refuses the rule %s', (rule, expected) => {
  expect(kind('mq.member', 'mq.spare', `rule: ${rule}`)).toMatchObject({
    problems: [{ message: expect.stringMatching(expected) }],
  })
})

test.each([
  ['mq.membr', 'mq.spare', /^4:9 Unknown action "mq.membr"/],
  ['mq.member', 'mq.stop', /^5:8 mq.stop has the effect "change"/],
  ['mq.member', 'mq.text', /^5:8 mq.text must have an output "spare" of type boolean/],
])('refuses %s and %s', (member, spare, expected) => {
  const read = kind(member, spare)
  const found = read.ok
    ? []
    : read.problems.map(({ from, message }) => `${from.line}:${from.column} ${message}`)
  expect(found).toEqual([expect.stringMatching(expected)])
})
