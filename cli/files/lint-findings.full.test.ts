import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { isCollection, parseDocument, visit } from 'yaml'
import { quorate } from '../../test/support/command.ts'

const root = mkdtempSync(join(tmpdir(), 'quorate-lint-'))
afterAll(() => rmSync(root, { recursive: true }))

function saved(text: string): string {
  const file = join(mkdtempSync(join(root, 'one-')), 'file.yaml')
  writeFileSync(file, text)
  return file
}

const runbook = (step: string, inputs = '{}') =>
  `runbook: 1\nname: own\ntitle: Own\ninputs: ${inputs}\nsteps:\n  - ${step}\n`
const script = (run: string, more = '') =>
  runbook(`{ uses: host.run.change, with: { host: h1, run: ${JSON.stringify(run)}${more} } }`)
const action =
  'action: 1\nname: my.look\ntitle: look\ndescription: Looks.\neffect: read\non: worker\nrun: a; b\n'
const badPattern = runbook('wait: 1s', "{ tag: { type: string, default: a, pattern: '(?!b).' } }")

test.each([
  [script('apt-get upgrade\necho done'), ''],
  [script('ls | head\ndump | gzip'), 'PIPELINE'],
  [script('ls | head\ndump | gzip', ', stopOnError: false'), ''],
  [script('#!/usr/bin/env python3\nprint(1)'), 'WRONG_VALUE'],
  [action, ''],
  [action.replace('a; b', "[ps, '|', grep, a]"), 'SHELL_SYNTAX'],
  [action.replace('a; b', '"#!/usr/bin/perl\\nprint 1"'), 'WRONG_VALUE'],
  [badPattern, 'PATTERN'],
  ['roles: { lead: [“ada”] }', 'REWRITTEN'],
  ['roles: { lead: [ada grace] }', 'LITERAL'],
  ['roles:\n  lead:\n    - ada, grace', 'LITERAL'],
  ["roles: { lead: ['Ada Lovelace'] }", ''],
  ["rules: [{ match: { alertname: 'etcd.*' } }]", 'LITERAL'],
  ["rules: [{ match: { alertname: 'a|b' } }]", 'LITERAL'],
  ["rules: [{ match: { alertname: 'etcd*' } }]", ''],
  ['channels: { ops: https://chat.example/hook }', ''],
  ['channels: { ops: chat }', 'WRONG_VALUE'],
])('lint of %j finds %j', async (text, code) => {
  const { out } = await quorate(['lint', saved(text), '--json'])
  expect(/"code": ?"(\w+)"/.exec(out)?.[1] ?? '').toBe(code)
})

test('an invalid or a huge file hides no other runbook', async () => {
  const [invalid, huge] = [saved(badPattern), saved(runbook('wait: 1s'))]
  truncateSync(huge, 3 * 2 ** 30)
  expect((await quorate(['lint', huge])).out).toContain('256 KiB')
  const QUORATE_RUNBOOKS = [invalid, huge].map((file) => join(file, '..')).join(':')
  expect((await quorate(['runbooks'], { QUORATE_RUNBOOKS })).out).toContain('etcd-inspect')
})

test.each([action.replaceAll(/^/gm, '  '), JSON.stringify(parseDocument(action).toJS())])(
  'the action %j is loaded',
  async (text) => {
    expect((await quorate(['actions'], { QUORATE_ACTIONS: join(saved(text), '..') })).out).toContain(
      'my.look',
    )
  },
)

test('the library and the examples have no plain text with "?" between brackets, which YAML 1.1 refuses', () => {
  const files = ['runbooks', 'examples'].flatMap((name) => {
    const directory = resolve(__dirname, '../..', name)
    return readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((file) => join(directory, file))
  })
  const found: string[] = []
  for (const file of files.filter((one) => one.endsWith('.yaml')))
    visit(parseDocument(readFileSync(file, 'utf8')), {
      Scalar(_key, { type, source = '' }, path) {
        if (type === 'PLAIN' && source.includes('?') && path.some((node) => isCollection(node) && node.flow))
          found.push(`${file}: ${source}`)
      },
    })
  expect(found).toEqual([])
})
