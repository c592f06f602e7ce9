import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from './compile.ts'

const change = '{ uses: host.run.change, with: { host: h1, run: [x] } }'
const stop = '{ uses: service.stop, with: { cluster: demo, host: h1 } }'

const compile = (head: string, step: string) =>
  compileRunbook({
    file: 'a.yaml',
    catalogue,
    text: `runbook: 1
name: some-book
title: T
inputs:
  web: { type: hosts, description: d }
  count: { type: integer, description: d }
${head}
steps: [${step}]`,
  })

test.each([
  ['', undefined],
  ['lock: shop', { name: { kind: 'literal', value: 'shop' } }],
  ["lock: 'shop-${{ inputs.count }}'", { name: { kind: 'text' } }],
  ["lock: { hosts: '${{ inputs.web }}' }", { hosts: { kind: 'expression' } }],
  ['lock: { hosts: [h1, h2] }', { hosts: {} }],
])('a change without a cluster compiles with "%s"', (head, lock) => {
  const result = compile(head, change)
  expect(result.ok ? { lock: result.value.lock } : result.problems).toMatchObject({ lock })
})

test.each([
  ['', stop, /changes a cluster with service.stop, but does not specify which cluster to lock/],
  ['quorum: lost', change, /is for a cluster that has lost quorum, but/],
  ['lock: shop', stop, /"lock" is for runbooks without a cluster, and this one changes a cluster/],
  ['lock: shop\ncluster: demo', change, /this one also has "cluster"/],
  ['lock: two words', change, /Invalid lock name/],
  ["lock: '${{ inputs.web }}'", change, /"lock" must be a name/],
  ["lock: { hosts: '${{ inputs.count }}' }", change, /must be a list of hosts/],
  ["lock: '${{ steps.a.b }}'", change, /Unknown step "a"/],
  ['lock: { host: h1 }', change, /host/],
])('"%s" with %s is refused', (head, step, message) => {
  const result = compile(head, step)
  expect(result.ok ? '' : result.problems[0]?.message).toMatch(message)
})

test('hosts are disrupted at the same time only by a runbook without a cluster', () => {
  const reboot = "{ uses: host.run.disrupt, with: { host: '${{ host }}', run: [x] } }"
  const batches = `{ forEach: inputs.web, as: host, batch: 2, steps: [${reboot}] }`
  expect(compile('', batches).ok).toBe(true)
  expect(compile('cluster: demo', batches)).toMatchObject({ problems: [{ code: 'EFFECT_HERE' }] })
})
