import { expect, test } from '@jest/globals'
import { compileRunbook } from '../dsl/compile/compile.ts'
import { sampleCatalogue } from '../test/support/samples/catalogue.ts'
import { checkTests } from './check-tests.ts'
import { readTests } from './read-tests.ts'
import { runTest } from './run-tests.ts'

const runbook = `
runbook: 1
name: stop
title: Stop a member
inputs:
  cluster: { type: cluster, description: The cluster }
cluster: \${{ inputs.cluster }}
steps:
  - id: stop
    uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: h1 }
    rescue:
      - assert:
          - that: failure.code == "quorum"
            else: another failure
        onFailure: fail
  - id: start
    uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: h1 }
`

/** Returns the expectations of a test that the run does not meet. */
async function missesOf(given: string, expected: string): Promise<readonly string[]> {
  const program = compileRunbook({ file: 'stop.yaml', text: runbook, catalogue: sampleCatalogue })
  const file = readTests(
    'stop.test.yaml',
    `tests: [{ name: one, inputs: { cluster: demo }, given: { ${given} }, expect: { ${expected} } }]`,
  )
  if (!program.ok || !file.ok) throw new Error(JSON.stringify([program, file]))
  expect(checkTests(file.value, program.value, sampleCatalogue)).toEqual([])
  const results = await Promise.all(
    file.value.tests.map((one) => runTest(file.value, one, program.value, (_action, output) => output)),
  )
  return results.flatMap(({ misses }) => misses.map(({ what }) => what))
}

test.each([
  ['stop: { refused: no, code: quorum }', 'end: done', []],
  ['stop: { refused: no, code: health }', 'end: failed, code: assertion', []],
  ['stop: { fails: no }', 'end: failed, code: quorum', ['code']],
  ['start: { refused: no, code: instance }', 'end: waiting, code: instance', []],
  ['start: { refused: no, code: instance }', 'end: waiting, waits: [{ at: start, code: instance }]', []],
  ['start: { fails: no }', 'end: waiting, waits: [{ at: start, code: instance }]', ['waits']],
])('given %s, the expectation %s misses %j', async (given, expected, misses) => {
  expect(await missesOf(given, expected)).toEqual(misses)
})
