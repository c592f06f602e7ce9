import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { LanguageServer } from './support/language-server.ts'

/** Tests the schemas in an editor: completions, hover text and errors from the YAML language server. */

let server: LanguageServer
beforeAll(async () => void (server = await LanguageServer.start()))
afterAll(() => server.stop())

const runbook = (steps: string): string => `# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: x
title: For a test
inputs: { cluster: { type: cluster } }
steps:
${steps}
`
const uses = (inputs: string, action = 'service.stop'): string =>
  runbook(`  - uses: ${action}\n    with:\n${inputs}`)

describe('the editor completes', () => {
  test.each<[string, string, readonly string[]]>([
    [
      'the kinds of step',
      runbook('  - ‸'),
      ['uses', 'gate', 'assert', 'approve', 'call', 'forEach', 'steps'],
    ],
    ['the actions', runbook('  - uses: ‸'), ['etcd.inspect', 'service.stop', 'dir.copy']],
    ["an action's inputs", uses('      ‸'), ['cluster', 'host', 'alone']],
    [
      "a gate's inputs",
      runbook('  - gate: etcd.inspect\n    until: gate.healthy\n    with:\n      ‸'),
      ['cluster', 'maxLag', 'tolerate'],
    ],
    [
      'the other keys of a step',
      runbook('  - uses: service.stop\n    ‸'),
      ['with', 'undo', 'onFailure', 'noReturn'],
    ],
    [
      'the values of a choice',
      uses('      cluster: a\n      tolerate:\n        - ‸', 'etcd.inspect'),
      ['NOSPACE'],
    ],
    ['the runbooks', runbook('  - call: ‸'), ['etcd-backup', 'etcd-migrate-node']],
    ['the inputs of a runbook', runbook('  - call: etcd-backup\n    with:\n      ‸'), ['cluster', 'prune']],
    [
      'the inputs in an `undo` step',
      uses(
        '      cluster: a\n      host: b\n    undo:\n      - uses: service.start\n        with:\n          ‸',
      ),
      ['cluster', 'host'],
    ],
  ])('%s', async (_what, text, expected) => {
    const { labels } = await server.look(text)
    expect(labels).toEqual(expect.arrayContaining([...expected]))
  })

  test('a gate with actions that only read', async () => {
    const { labels } = await server.look(runbook('  - gate: ‸'))
    expect(labels).toContain('etcd.inspect')
    expect(labels).not.toContain('service.stop')
  })

  test('with a documentation', async () => {
    const { documentation } = await server.look(uses('      ‸'))
    expect(documentation['host']).toBe('The host that etcd runs on')
    const actions = await server.look(runbook('  - uses: ‸'))
    expect(actions.documentation['service.stop']).toMatch(/^stop etcd \(disrupt\)\. Stops etcd on a host/)
  })
})

describe('the editor explains', () => {
  test.each([
    ['an input', uses('      cluster: a\n      ho‸st: b'), 'The host that etcd runs on'],
    [
      'an input of a runbook',
      runbook('  - call: etcd-backup\n    with:\n      cluster: a\n      pru‸ne: true'),
      'Remove old backups according to the retention policy (boolean)',
    ],
    ['an action', uses('      cluster: a\n      host: b', 'service.st‸op'), 'Stops etcd on a host and waits'],
    ['a key of a step', runbook('  - steps: [{ wait: 1s }]\n    onFail‸ure: fail'), 'waits for a decision'],
  ])('%s', async (_what, text, expected) => expect((await server.look(text)).hover).toContain(expected))
})

describe('the editor underlines', () => {
  test.each<[string, string, readonly string[]]>([
    [
      'nothing in a valid step',
      uses('      cluster: a\n      host: ${{ vars.h }}\n      alone: ${{ true }}‸'),
      [],
    ],
    [
      'an unknown input, but no missing one, which may stand further out',
      uses('      cluster: a\n      hst: b‸'),
      ['10:7 Property hst is not allowed.'],
    ],
    [
      'a value of another type',
      uses('      cluster: a\n      host: b\n      alone: 7‸'),
      ['11:14 Incorrect type. Expected "boolean | string".'],
    ],
    ['an unknown action', uses('      cluster: a', 'service.stp‸'), ['7:11 Value must be…']],
    [
      'an action that cannot be a gate',
      runbook('  - gate: service.stop‸\n    until: gate.ok'),
      ['7:11 Value must be…'],
    ],
    [
      'an unknown input of a runbook',
      runbook('  - call: etcd-backup\n    with: { cluster: a, prne: true }‸'),
      ['8:25 Property prne is not allowed.'],
    ],
    ['nothing in a call of an unknown runbook', runbook('  - call: my-own‸\n    with: { whatever: 1 }'), []],
    [
      'errors in nested steps',
      runbook(
        '  - forEach: inputs.list\n    as: m\n    steps:\n      - uses: service.stop\n        with: { cluster: a, host: b }\n        undo:\n          - uses: service.start\n            with: { cluster: a, hst: b }‸',
      ),
      ['14:33 Property hst is not allowed.'],
    ],
    ['a step without an action', runbook('  - id: a‸'), ['7:5 Missing property "uses".']],
  ])('%s', async (_what, text, expected) => {
    const { underlined } = await server.look(text)
    expect(underlined.toSorted()).toEqual(
      expected
        .toSorted()
        .map((line) => (line.endsWith('…') ? expect.stringContaining(line.slice(0, -1)) : line)),
    )
  })

  const directory = resolve(__dirname, '../runbooks')
  test.each(readdirSync(directory).filter((name) => name.endsWith('.yaml')))(
    'nothing in %s',
    async (name) => {
      expect((await server.look(`${readFileSync(join(directory, name), 'utf8')}‸`)).underlined).toEqual([])
    },
  )
})

describe('in the tests of a runbook, the editor', () => {
  const tests = (one: string): string => `# yaml-language-server: $schema=../docs/runbook-test.schema.json
tests:
  - name: one
${one}
`
  test('completes the fields of an answer', async () => {
    const { labels } = await server.look(tests('    given:\n      service.status:\n        ‸'))
    expect(labels).toEqual(expect.arrayContaining(['state', 'fence', 'fails', 'refused']))
  })

  test('completes and explains the expectations', async () => {
    const { documentation } = await server.look(tests('    expect:\n      ‸'))
    expect(documentation['never']).toBe('Calls that must not be made.')
  })

  test('underlines an invalid end', async () => {
    const { underlined } = await server.look(tests('    expect: { end: finished }‸'))
    expect(underlined).toEqual([expect.stringContaining('4:20 Value is not accepted.')])
  })
})
