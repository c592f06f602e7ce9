import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { quorate } from '../../test/support/command.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-eval-'))
afterAll(() => rmSync(directory, { recursive: true }))

const inventory = join(directory, 'inventory.yml.txt')
writeFileSync(
  inventory,
  `inventory: 1
hosts:
  w1: { address: 192.0.2.1, vars: { port: 80, dbPassword: hunter2hunter2 } }
  w2: { address: 192.0.2.2, vars: { port: 81 } }
groups: { web: [w1, w2] }`,
)
writeFileSync(
  join(directory, 'own.yaml'),
  `runbook: 1
name: own
title: Own
inputs:
  soak: { type: duration, default: 10s }
  web: { type: hosts, default: web }
  size: { type: integer }
steps: [{ wait: 1s }]`,
)

const settings = { QUORATE_HOME: directory, QUORATE_RUNBOOKS: directory, QUORATE_INVENTORY: inventory }
const evaluated = (words: readonly string[], more = {}) =>
  quorate(['eval', ...words], { ...settings, ...more })

test.each([
  [['inputs.n + 1', '-i', 'n=3'], '4'],
  [['${{ inputs.n }}', '-i', 'n="3"'], '"3"'],
  [['inputs.v + inputs.cluster', '-i', 'v=3.10', '-c', '7'], '"3.107"'],
  [['inputs.m.a[1] > 1 && inputs.b', '-i', 'm={"a":[1,2]}', '-i', 'b=true'], 'true'],
  [['port=${{ inventory.hosts.w1.vars.port }}\n'], 'port=80'],
  [['inventory.groups.web.map(h, inventory.hosts[h].vars.port)[1]'], '81'],
  [['inputs.soak', '--runbook', 'own'], '10000'],
  [['inputs.soak / 1000', '--runbook', 'own', '-i', 'soak=2m'], '120'],
  [['inputs.web.join(" ")', '--runbook', 'own'], '"w1 w2"'],
  [['timestamp(run.startedAt) > timestamp("2020-01-01T00:00:00Z")'], 'true'],
  [['--', '-1'], '-1'],
  [['a${{ "\\u001b" }}'], 'a‹1B›'],
])('%j prints %s', async (words, out) => expect(await evaluated(words)).toEqual({ code: 0, out }))

test.each([
  [['inputs.n + "1"', '-i', 'n=3'], 2, '"+" does not accept int on the left and string on the right'],
  [['inputs.saok', '--runbook', 'own'], 2, 'Did you mean "soak"?'],
  [['a and b'], 2, 'Use &&, || and !'],
  [['${{ 1'], 2, 'no closing'],
  [[''], 2, 'The expression is empty'],
  [['1+'.repeat(3000) + '1'], 2, '4096 characters'],
  [['inputs.size', '--runbook', 'own'], 2, 'size is missing: expected an integer'],
  [['1', '--runbook', 'own', '-i', 'saok=1s'], 2, 'saok is not an input'],
  [['1', '--runbook', 'own', '-i', 'soak=long'], 2, 'must be a duration'],
  [['steps.a.b', '--runbook', 'own'], 2, 'Use --run instead'],
  [['1', '--runbook', 'own', '--run', 'a'], 2, 'Remove --run or --runbook'],
  [['inventory.groups', '--inventory', 'none.yaml'], 2, 'none.yaml'],
  [['inputs.password.size()', '-i', 'password=abc'], 2, 'depends on a value that is redacted'],
  [['inputs.password == "abc"', '-i', 'password=abc'], 2, 'depends on a value that is redacted'],
  [['inventory.hosts.w1.vars.dbPassword.split("").join(" ")'], 2, 'depends on a value that is redacted'],
  [['inventory.hosts.w3'], 1, 'cannot be evaluated: no such key: w3'],
  [['1 / inputs.n', '-i', 'n=0'], 1, 'division by zero'],
])('%j exits with %d', async (words, code, why) => {
  expect(await evaluated(words)).toEqual({ code, out: expect.stringContaining(why) })
})

test('an expression that reads no inventory needs none', async () => {
  const words = ['inputs.soak', '--runbook', 'own']
  expect(await evaluated(words, { QUORATE_INVENTORY: join(directory, 'none') })).toMatchObject({ code: 0 })
})

test.each(['inventory.hosts', 'a ${{ inventory.hosts.w1.vars.dbPassword }} b'])(
  '%s shows no secret',
  async (expression) => {
    const { code, out } = await evaluated([expression])
    expect(code).toBe(0)
    expect(out).toContain('is redacted')
    expect(out.replaceAll(' ', '')).not.toContain('hunter2')
  },
)

test.each([
  ['[1, 2]', { value: [1, 2], type: 'list of int' }],
  ['nope', { problems: [{ code: 'UNKNOWN_NAME' }] }],
  ['[1][2]', { error: expect.stringContaining('cannot be evaluated') }],
])('%s has a result in JSON', async (expression, expected) => {
  expect(JSON.parse((await evaluated([expression, '--json'])).out)).toMatchObject(expected)
})
