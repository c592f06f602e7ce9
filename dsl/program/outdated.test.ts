import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../compile/compile.ts'
import { missingActions, whatIsMissing } from './outdated.ts'

const action = { input: { properties: { host: {}, path: {} }, required: ['host'] } }

test.each([
  [['host'], action, undefined],
  [['host'], undefined, 'the action a.b, which no longer exists'],
  [['host', 'mode'], action, 'the action a.b with mode, which it no longer accepts'],
  [['path'], action, 'the action a.b without host, which it now requires'],
])('a step with %j', (given, spec, expected) => {
  expect(whatIsMissing('a.b', given, spec)).toBe(expected)
})

const text = `runbook: 1
name: a-book
title: t
inputs: { cluster: { type: cluster } }
cluster: \${{ inputs.cluster }}
with: { host: h1 }
steps:
  - id: group
    steps:
      - { id: stop, uses: service.stop, undo: service.start }
    rescue: [{ uses: etcd.inspect }]
    always: [{ id: look, uses: service.status }]
`

test.each([
  [{}, ['stop go on', 'start roll back', 'inspect go on', 'status go on']],
  [{ 'group/stop': 'done' }, ['start roll back', 'inspect go on', 'status go on']],
  [{ group: 'done' }, ['start roll back', 'status go on']],
  [{ group: 'notNeeded' }, []],
  [{ group: 'done', 'group/stop': 'undone' }, ['status go on']],
])('what a run with %j still needs', (statuses: Readonly<Record<string, string>>, expected) => {
  const compiled = compileRunbook({ file: 'a.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const missing = missingActions(compiled.value, (key) => statuses[key], new Map())
  expect(missing.map(({ what, neededTo }) => `${/\.(\w+)/.exec(what)?.[1]} ${neededTo}`)).toEqual(expected)
})
