import { expect, test } from '@jest/globals'
import { runbookPage } from './runbook-page.ts'
import { compileValid } from '../../test/support/samples/runbook.ts'

const text = `runbook: 1
name: around
title: What is around steps
inputs: { cluster: { type: cluster }, soak: { type: duration, default: 5s } }
cluster: \${{ inputs.cluster }}
steps:
  - wait: 90s
  - name: settle
    wait: \${{ inputs.soak }}
  - id: fill
    steps:
      - uses: dir.copy
        with: { from: a, to: b }
    rescue:
      - notify: { message: 'it failed: \${{ failure.message }}', to: [ops] }
    always:
      - notify: { message: 'it is \${{ outcome }}' }
`

const origin = { madeBy: 'a test', file: 'around.yaml', link: 'around.yaml' }
const page = runbookPage(compileValid(text), text, origin)

test('the list of steps contains waits, notices, rescue and always', () => {
  expect(page).toContain(`1. **wait** · waits 1m30s
2. **settle** · waits \`inputs.soak\`
3. **fill**
   1. **dir copy** · [\`dir.copy\`](../actions.md#dircopy) · \`change\`

   - If the step fails permanently:
     1. **notify** · notification
        - Message: it failed: *failure.message*
        - To: \`["ops"]\`
   - Always after the step:
     1. **notify** · notification
        - Message: it is *outcome*
`)
})

test('the diagram contains rescue and always', () => {
  const diagram = /```mermaid\n([^]*?)\n```/.exec(page)?.[1] ?? ''
  expect(diagram.split('\n').slice(6, -1)).toEqual([
    '  subgraph s3["fill"]',
    '    direction TB',
    '    s4("dir copy")',
    '  end',
    '  s2 --> s3',
    '  subgraph s3r["rescue"]',
    '    direction TB',
    '    s5(["notify"])',
    '  end',
    '  s3 -.->|"if it fails"| s3r',
    '  subgraph s3a["always"]',
    '    direction TB',
    '    s6(["notify"])',
    '  end',
    '  s3 --> s3a',
    '  s3r --> s3a',
    '  s3a --> done',
  ])
})
