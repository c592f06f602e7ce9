import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { quorate } from '../../test/support/command.ts'
import { requireValidInputs } from './check-inputs.ts'

const action = (name: string, effect: string) => `action: 1
name: ${name}
title: look
description: Looks.
effect: ${effect}
inputs:
  host: { description: The host }
  mode: { type: integer, default: 0644, description: The mode }
run: 'true'
`

const runbook = (name: string, step: string) => `runbook: 1
name: ${name}
title: Look
inputs:
  count: { type: integer, default: 1, description: How many }
steps:
  - set: { version: 3.10 }
  - ${step}
`

const files = {
  'good/actions/look.yaml': action('my.look', 'read'),
  'good/runbooks/look.yaml': runbook('look', '{ uses: my.look, with: { host: h1 } }'),
  'good/runbooks/look.test.yaml':
    'tests:\n  - { name: ends, inputs: { count: 01 }, expect: { end: done } }\n',
  'good/deploy/pod.yaml': 'apiVersion: v1\nkind: Pod\n',
  'good/.github/ci.yaml': 'runbook: 1\n',
  'bad/actions/a.yaml': action('my.look', 'reed'),
  'bad/runbooks/first.yaml': runbook('look', '{ uses: my.look, with: { host: h1 } }'),
  'bad/runbooks/second.yaml': runbook('torn', 'wait: ['),
  'bad/runbooks/third.yaml': runbook('caller', 'call: torn'),
}

let root: string
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'quorate-folders-'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
})
afterAll(() => rmSync(root, { recursive: true }))

const settings = (project: string) => ({
  QUORATE_ACTIONS: join(root, project, 'actions'),
  QUORATE_RUNBOOKS: join(root, project, 'runbooks'),
})

test('lint and test look into folders, and warn of rewritten values in every kind of file', async () => {
  const linted = await quorate(['lint', join(root, 'good')], {})
  expect(linted.out).toContain('All 3 files are valid, with 3 warnings.')
  const tested = await quorate(['test', join(root, 'good')], {})
  expect(tested.out).toMatch(/3\.10 as 3\.1[^]*01 as 1[^]*1 passed, 0 failed/)
})

/** Runs the checks that `plan` and `run` perform before connecting, and returns the warnings. */
async function warningsBefore(name: string, project: string): Promise<string> {
  const said: string[] = []
  const terminal = { err: (text: string) => void said.push(text) }
  await requireValidInputs(name, { count: '010' }, { environment: settings(project), terminal })
  return said.join('\n')
}

test('plan and run warn of the runbook, its actions and the inputs', async () => {
  expect(await warningsBefore('look', 'good')).toMatch(/3\.10 as 3\.1[^]*0644 as 644[^]*010 is read as 10/)
})

test.each([
  ['look', /a\.yaml has errors/],
  ['torn', /second\.yaml:\d+:\d+ YAML_SYNTAX/],
  ['caller', /second\.yaml:\d+:\d+ YAML_SYNTAX[^]*"torn" has errors/],
])('the broken file is named for the runbook %s', async (name, named) => {
  await expect(warningsBefore(name, 'bad')).rejects.toThrow(named)
})

test.each([
  ['run', './x.yaml'],
  ['run', 'x.yml'],
  ['plan', 'runbooks/x'],
])('%s refuses the path %s, and says how to run it', async (command, path) => {
  const { code, out } = await quorate([command, path], {})
  expect([code, out]).toEqual([2, expect.stringMatching(/is a path[^]*QUORATE_RUNBOOKS/)])
})
