import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type HostsFixture, launchHosts } from '../../lab/ssh-host/fixture.ts'
import { createHosts, type Hosts } from '../host/ssh/hosts.ts'
import { hostRunChange, hostRunRead } from './host-run.ts'

let lab: HostsFixture
let hosts: Hosts
beforeAll(async () => {
  lab = await launchHosts(['a'])
  hosts = createHosts(lab.inventory, {})
})
afterAll(async () => {
  await hosts.close()
  await lab.stop()
})

let steps = 0
const contextFor = (step = `step-${(steps += 1)}`, timeoutMs = 30_000) => ({
  run: { id: 'r', key: 'r' },
  step,
  timeoutMs,
  signal: new AbortController().signal,
  host: (name: string) => hosts.host(name, { attempt: step }),
})
const read = (input: object) => hostRunRead.prepare({ host: 'a', ...input }).run(contextFor() as never)
const change = (input: object, ...given: Parameters<typeof contextFor>) =>
  hostRunChange.prepare({ host: 'a', ...input }).run(contextFor(...given) as never)

test('a change that writes to /dev/stdout or /dev/stderr keeps what it printed before', async () => {
  expect(await change({ run: 'cat; echo b >/dev/stdout', stdin: 'a\n' })).toEqual({
    exitCode: 0,
    returned: 'a\nb',
  })
  await expect(change({ run: 'echo first >&2; echo second >/dev/stderr; exit 7' })).rejects.toThrow(
    /code 7\. Output: first\nsecond/,
  )
})

const odd = `it's "$HOME" \`id\` ; \\n ‹é›`

test.each<[name: string, input: object, output: unknown]>([
  ['a list', { run: ['printf', '%s', odd] }, odd],
  ['a script', { run: 'for n in 1 2; do echo "line $n"; done' }, 'line 1\nline 2'],
  ['variables and stdin', { run: 'cat; printf %s "$ODD"', env: { ODD: odd }, stdin: 'in ' }, `in ${odd}`],
  ['no output', { run: ['true'], returns: 'lines' }, []],
  ['lines', { run: 'echo a; echo; echo " b"', returns: 'lines' }, ['a', '', ' b']],
  ['a number', { run: ['echo', '42'], returns: { json: 'integer' } }, 42],
  [
    'JSON without undeclared fields, and with null for missing ones',
    {
      run: ['echo', '{"pods":[{"name":"a","node":null,"extra":1},{"name":"b"}],"left":0.5}'],
      returns: { json: { pods: [{ name: 'string', 'node?': 'string' }], left: 'number' } },
    },
    {
      pods: [
        { name: 'a', node: null },
        { name: 'b', node: null },
      ],
      left: 0.5,
    },
  ],
])('returns what a command prints: %s', async (_name, input, returned) => {
  expect(await read(input)).toEqual({ exitCode: 0, returned })
})

test.each<[name: string, input: object, error: string, message: RegExp]>([
  [
    'half a JSON',
    { run: ['echo', '{"a":'], returns: { json: 'any' } },
    'UnknownOutcomeError',
    /not valid JSON \({"a":\)/,
  ],
  [
    'another type',
    { run: ['echo', '{"a":[1,"2"]}'], returns: { json: { a: ['integer'] } } },
    'UnknownOutcomeError',
    /a\[1\] is a string, but must be an integer/,
  ],
  [
    'a missing field',
    { run: ['echo', '{}'], returns: { json: { a: 'string' } } },
    'UnknownOutcomeError',
    /a is missing, but must be a string/,
  ],
  ['too much', { run: 'yes | head -c 3000000' }, 'UnknownOutcomeError', /larger than 1 MiB/],
  ['a failure', { run: 'echo no >&2; exit 3' }, 'ActionError', /exited with code 3. Output: no/],
  ['a refusal', { run: 'echo busy; exit 75', exitCodes: { 75: 'refused' } }, 'RefusedError', /Output: busy/],
  ['an unknown program', { run: ['no-such-program'] }, 'ActionError', /exited with code 127/],
])('refuses %s', async (_name, input, name, message) => {
  await expect(read(input)).rejects.toMatchObject({ name, message: expect.stringMatching(message) })
})

const stops = /code 1\.[^]*stopped at a failed command.*stopOnError: false.*CHANGELOG/

test.each<[name: string, run: string | string[]]>([
  ['a line', 'false\necho on'],
  ['a pipeline', 'false | cat\necho on'],
  ['a substitution', 'x=$(false; echo a | cat)\necho on'],
  ['a script for bash', '#!/usr/bin/env bash\n[[ a == a ]]\nx=$(false | cat; :)\necho on'],
  ['a list for sh', ['sh', '-c', 'false | cat; echo on']],
  ['sh behind another program', ['env', 'A=1', 'sh', '-c', 'false; echo on']],
  ['bash behind another program', ['nice', 'bash', '-c', 'false | cat; echo on']],
])('a script stops at a failure in %s, unless it or its run says otherwise', async (_name, run) => {
  await expect(read({ run })).rejects.toThrow(stops)
  await expect(change({ run, env: { A: 'a' } })).rejects.toThrow(stops)
  expect(await read({ run, stopOnError: false })).toMatchObject({ returned: 'on' })
  const ofOpenRun = { ...contextFor(), lenientScripts: true }
  expect(await hostRunRead.prepare({ host: 'a', run }).run(ofOpenRun as never)).toMatchObject({
    returned: 'on',
  })
})

test.each<[run: string | string[], returned: string]>([
  ['false | cat || true\necho on', 'on'],
  ['set +e\nfalse | cat\necho on', 'on'],
  ['set +o pipefail\nfalse | cat\necho on', 'on'],
  ['seq 1000000 | head -n 1\necho on', '1\non'],
  ['if seq 1000000 | grep -q 1; then echo on; fi', 'on'],
  [['sh', '-ec', 'echo "$0 $1" | cat', 'a', 'b c'], 'a b c'],
])('%j runs to its end', async (run, returned) => {
  expect(await read({ run })).toEqual({ exitCode: 0, returned })
})

test.each<[run: string, isAdvised: boolean]>([
  ['echo a\nexit 7', false],
  ['false || { echo no; exit 1; }\necho on', false],
  ['code=7\nexit "$code"', false],
  ['false\nexit 7', true],
  ['# exit 1\nfalse\necho on', true],
])('%j gets advice about failed commands: %s', async (run, isAdvised) => {
  const message = await read({ run }).then(String, String)
  expect([/exited with code/.test(message), message.includes('|| true')]).toEqual([true, isAdvised])
})

test('a pipeline does not change how the shell reads a script', async () => {
  const run = String.raw`echo -n {a,b} 'c\td' "$0"`
  expect(await read({ run: `${run} | cat` })).toEqual(await read({ run }))
})

test('an exit code can mean that the command is done', async () => {
  expect(await read({ run: 'exit 2', exitCodes: { 2: 'done' } })).toEqual({ exitCode: 2, returned: '' })
  expect(await change({ run: 'echo a; exit 2', exitCodes: { 2: 'done' } })).toEqual({
    exitCode: 2,
    returned: 'a',
  })
})

test('a change runs once, although the step is tried again', async () => {
  const file = join(lab.home('a'), 'runs')
  const input = { run: 'echo once >>"$FILE"; echo done', env: { FILE: file } }
  const expected = { exitCode: 0, returned: 'done' }
  expect([await change(input, 'same'), await change(input, 'same')]).toEqual([expected, expected])
  expect(readFileSync(file, 'utf8')).toBe('once\n')
})

test('a change that hangs is killed before the step times out', async () => {
  await expect(change({ run: 'echo begun; sleep 60' }, 'hangs', 2000)).rejects.toThrow(
    /timed out and was killed.*Output: begun/,
  )
})

test('a change is skipped if its effect is already there', async () => {
  const file = join(lab.home('a'), 'never')
  const context = contextFor()
  const prepared = (unless: string) =>
    hostRunChange.prepare({ host: 'a', run: ['touch', file], unless }).probe?.(context as never)
  expect(await prepared('echo there')).toEqual({ exitCode: 0, returned: 'there' })
  expect(await prepared('exit 1')).toBeUndefined()
  expect(await prepared('false; echo there')).toBeUndefined()
  await expect(prepared('seq 1000000 | sed 1q')).rejects.toThrow(/code 141[^]*set \+o pipefail/)
  expect(existsSync(file)).toBe(false)
})

test('a change that prints over 1 MiB succeeds with its text marked as cut, but is never parsed', async () => {
  const run = 'seq 1 300000'
  expect(await change({ run })).toEqual({
    exitCode: 0,
    returned: expect.stringMatching(/^\[output cut: over 1 MiB[^]{1,2100}\n300000$/),
  })
  await expect(change({ run, returns: 'lines' })).rejects.toThrow('larger than 1 MiB')
  await expect(change({ run: `${run}; exit 3` })).rejects.toThrow(/code 3\. Output: [^]*300000/)
})

test('colours inside a secret do not let it into a result or a message', async () => {
  process.env['COLOURED_SECRET'] = 's3cretV4lue'
  const [run, secrets] = ['echo "$T" | grep --color=always V4l', { T: 'env:COLOURED_SECRET' }]
  expect(await read({ run, secrets })).toMatchObject({
    returned: expect.stringMatching(/^‹redacted [^›]*›$/),
  })
  await expect(change({ run: `${run} >&2; exit 7`, secrets })).rejects.toThrow(/Output: ‹redacted [^›]*›$/)
})
