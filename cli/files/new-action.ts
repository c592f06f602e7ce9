import { schemaHint } from './new-runbook.ts'

/** Returns the text of a small action. It works without changes. `schemas` is the directory of the JSON Schemas. */
export const newAction = (
  name: string,
  schemas: string,
): string => `${schemaHint(schemas, 'action.schema.json')}
action: 1
name: ${name}
title: see how full a file system is
description: Says how full the file system of a path is, in percent.
effect: read # or change, or disrupt
on: host # or worker

inputs:
  host: { description: The host to look at }
  path: { description: A path on the file system, default: / }

outputs:
  percent: { type: integer, description: How full it is }

# A script for sh gets each input as a variable. Every program also gets all inputs as JSON on its standard input. It
# prints the outputs as JSON.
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
  host: { type: host, description: The host to look at }

steps:
  - id: look
    uses: ${name}
    with: { host: '\${{ inputs.host }}' }
  - name: there is room
    assert:
      - that: steps.look.percent < 90
        else: '\${{ inputs.host }} is \${{ steps.look.percent }} % full.'
`

export const newActionTest = (
  name: string,
  schemas: string,
): string => `${schemaHint(schemas, 'runbook-test.schema.json')}
inputs: { host: host-1 }

tests:
  - name: a host with room passes
    given: { ${name}: { percent: 40 } }
    expect: { end: done }

  - name: a full one is named
    given: { ${name}: { percent: 95 } }
    expect: { end: waiting, waits: [{ at: assert-2, failure: host-1 is 95 % full }] }
`
