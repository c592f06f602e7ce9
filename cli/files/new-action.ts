import type { StarterFile } from '../plugin.ts'

/** Returns a starter action that works as is, a runbook that uses it, and a test. */
export function newActionFiles(name: string): readonly StarterFile[] {
  const runbook = `try-${name.replaceAll('.', '-').toLowerCase()}`
  return [
    { name: `${name}.yaml`, schema: 'action', text: actionText(name) },
    { name: `${runbook}.yaml`, schema: 'runbook', text: runbookText(name, runbook) },
    { name: `${runbook}.test.yaml`, schema: 'runbook-test', text: testText(name) },
  ]
}

const actionText = (name: string): string => `
action: 1
name: ${name}
title: check file system usage
description: Reports the usage of the file system that contains a path, as a percentage.
effect: read # or change, or disrupt
on: host # or worker

inputs:
  host: { description: The host to check }
  path: { description: A path on the file system, default: / }

outputs:
  percent: { type: integer, description: The percentage of space in use }

# A shell script receives each input as a variable. Every program also receives all inputs as JSON on standard input,
# and must print its outputs as JSON.
run: |
  disk=$(df -P -- "$INPUT_PATH")
  echo "$disk" | awk 'NR == 2 { print "{\\"percent\\": " int($5) "}" }'
`

const runbookText = (name: string, runbook: string): string => `
runbook: 1
name: ${runbook}
title: Try ${name}

inputs:
  host: { type: host, description: The host to check }

steps:
  - id: look
    uses: ${name}
    with: { host: '\${{ inputs.host }}' }
  - name: enough space
    assert:
      - that: steps.look.percent < 90
        else: '\${{ inputs.host }} is \${{ steps.look.percent }}% full.'
`

const testText = (name: string): string => `
inputs: { host: host-1 }

tests:
  - name: a host with free space passes
    given: { ${name}: { percent: 40 } }
    expect: { end: done }

  - name: a full host is reported
    given: { ${name}: { percent: 95 } }
    expect: { end: waiting, waits: [{ at: assert-2, failure: host-1 is 95% full }] }
`
