import { schemaHint } from './new-runbook.ts'

/** Returns a starter action that works as is. `schemas` is the directory of the JSON Schemas. */
export const newAction = (
  name: string,
  schemas: string,
): string => `${schemaHint(schemas, 'action.schema.json')}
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
stopOnError: true
run: |
  disk=$(df -P -- "$INPUT_PATH")
  echo "$disk" | awk 'NR == 2 { print "{\\"percent\\": " int($5) "}" }'
`

/** Returns a runbook that uses the action. */
export const newActionRunbook = (
  name: string,
  runbook: string,
  schemas: string,
): string => `${schemaHint(schemas, 'runbook.schema.json')}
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

export const newActionTest = (
  name: string,
  schemas: string,
): string => `${schemaHint(schemas, 'runbook-test.schema.json')}
inputs: { host: host-1 }

tests:
  - name: a host with free space passes
    given: { ${name}: { percent: 40 } }
    expect: { end: done }

  - name: a full host is reported
    given: { ${name}: { percent: 95 } }
    expect: { end: waiting, waits: [{ at: assert-2, failure: host-1 is 95% full }] }
`
