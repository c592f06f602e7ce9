import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'
import { findCallSite } from './steps.ts'

const text = `runbook: 1
name: b
title: B
inputs: { cluster: { type: cluster }, word: { type: string } }
steps:
  - id: each
    forEach: '["h1"]'
    as: host
    steps:
      - id: say
        uses: host.run.change
        with: { host: '\${{ host }}', run: [echo, 'a-\${{ inputs.word }}-z'] }
        undo: [{ id: stop, uses: service.stop, with: { host: h2 } }]
`
const compiled = compileRunbook({ file: 'b.yaml', text, catalogue })
if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
const say = { step: 'each[h1]/say', with: { host: 'h1', run: ['echo', 'a-b-z'] } }
const stop = { step: 'each[h1]/say/undo/stop', with: { cluster: 'prod', host: 'h2' } }

test.each<[string, string, Pick<ActionRequest, 'step' | 'with' | 'quorum'>, boolean | undefined]>([
  ['the step', 'host.run.change', say, false],
  ['its undo step', 'service.stop', stop, true],
  ['another action', 'host.run.disrupt', say, undefined],
  ['another step', 'host.run.change', { ...say, step: 'say' }, undefined],
  ['another quorum', 'service.stop', { ...stop, quorum: 'lost' }, undefined],
  ['another literal', 'service.stop', { ...stop, with: { ...stop.with, host: 'h3' } }, undefined],
  ['one more input', 'service.stop', { ...stop, with: { ...stop.with, alone: true } }, undefined],
  ['one input less', 'service.stop', { ...stop, with: { host: 'h2', alone: true } }, undefined],
  ['another program', 'host.run.change', { ...say, with: { ...say.with, run: ['sh', 'a-b-z'] } }, undefined],
  [
    'one more argument',
    'host.run.change',
    { ...say, with: { ...say.with, run: ['echo', 'a-b-z', 'x'] } },
    undefined,
  ],
  [
    'another text around a value',
    'host.run.change',
    { ...say, with: { ...say.with, run: ['echo', 'b-z'] } },
    undefined,
  ],
])('a request for %s', (_what, action, request, isRepair) => {
  expect(findCallSite(compiled.value, action, request)?.isRepair).toBe(isRepair)
})
