import { expect, test } from '@jest/globals'
import type { InputSpec } from './input-spec.ts'
import { checkInputs, inputProblemsText } from './inputs.ts'

const inventory = {
  hosts: {
    w3: { labels: { role: 'web', zone: 'b' } },
    w1: { labels: { role: 'web', zone: 'a' } },
    w2: { labels: { role: 'web', zone: 'c' } },
    db: { labels: { role: 'db', zone: 'a' } },
    bare: {},
  },
  groups: { web: ['w3', 'w1', 'w2'], none: [] },
  clusters: {},
}

function selected(on: unknown, more: Partial<InputSpec> = {}) {
  const spec: InputSpec = { type: 'hosts', description: '', required: true, ...more }
  const checked = checkInputs({ on: spec }, { on }, inventory)
  return checked.ok ? checked.value['on'] : inputProblemsText(checked.problems)
}

test.each([
  ['w2, w1', ['w2', 'w1']],
  [
    ['w2', 'db,w2'],
    ['w2', 'db'],
  ],
  ['db,web', ['db', 'w3', 'w1', 'w2']],
  ['w*', ['w1', 'w2', 'w3']],
  ['role=web', ['w1', 'w2', 'w3']],
  ['role=web,zone=a', ['w1']],
  ['role=web&zone=a', ['w1']],
  ['role=web,zone=a,zone=b', ['w1', 'w3']],
  ['role=web&zone=b,role=db&zone=a', ['w3', 'db']],
  ['web,zone=a', ['w1']],
  ['web,!w1', ['w3', 'w2']],
  ['web,!zone=c,!none', ['w3', 'w1']],
  ['!role=*', ['bare']],
])('%j selects %j', (given, names) => {
  expect(selected(given)).toEqual(names)
  expect(selected(names)).toEqual(names)
})

test.each([
  ['wbe', 'on: the inventory has no host or group named "wbe"; did you mean "web"?'],
  ['web,!w9', 'no host or group named "w9"'],
  ['toString', 'no host or group named "toString"'],
  [
    'role=wbe',
    '"role=wbe" matches no hosts; choose from the groups (web), labels (role=db, role=web, zone=a,',
  ],
  ['role=db,zone=b', 'on: "role=db,zone=b" selects no hosts; choose from the groups (web)'],
  ['none', '"none" selects no hosts'],
  ['db,role=web', '"db" does not match role=web'],
  ['', 'on is empty, but must be a comma-separated list of hosts, groups or labels'],
  [[], 'on is empty'],
  [',zone=a', 'on must be a comma-separated list of hosts, groups or labels'],
  [3, 'on must be a comma-separated list of hosts, groups or labels'],
  ['w*,'.repeat(101).concat('db'), 'at most 100 labels and patterns'],
  ['w'.repeat(301), 'at most 300 characters'],
])('%j is refused', (given, message) => expect(selected(given)).toContain(message))

test('a default is a selection too, and bounds count the selected hosts', () => {
  expect(selected(undefined, { required: false, default: ['zone=a'] })).toEqual(['db', 'w1'])
  expect(selected(undefined, { required: false })).toBeNull()
  expect(selected('web', { max: 2 })).toBe('on: "web" selects 3 hosts, but at most 2 are allowed.')
  expect(selected('web', { max: 1 })).toBe('on: "web" selects 3 hosts, but at most 1 is allowed.')
  expect(selected('db', { min: 2 })).toBe('on: "db" selects 1 host, but at least 2 are required.')
  expect(selected('web', { min: 2 })).toHaveLength(3)
  expect([selected([], { min: 0 }), selected('none', { min: 0 })]).toEqual([[], []])
})
