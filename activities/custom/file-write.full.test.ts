import { chmodSync, existsSync, lstatSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type HostsFixture, launchHosts } from '../../lab/ssh-host/fixture.ts'
import type { Action } from '../engine/action/action.ts'
import { requirePreconditions } from '../engine/action/preconditions.ts'
import { changeRecord, previewHost } from '../engine/action/preview-context.ts'
import { createHosts, type Hosts } from '../host/ssh/hosts.ts'
import { fileRestore, fileWrite } from './file-write.ts'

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

const contextFor = (step: string) => ({
  run: { id: 'r', key: 'r' },
  step,
  timeoutMs: 30_000,
  signal: new AbortController().signal,
  host: (name: string) => hosts.host(name, { attempt: step }),
})

let steps = 0
async function perform(action: Action, input: object, step = `step-${(steps += 1)}`): Promise<unknown> {
  const prepared = action.prepare({ host: 'a', ...input })
  const context = contextFor(step) as never
  const found = await prepared.probe?.(context)
  if (found !== undefined) return found
  await requirePreconditions(prepared, () => context)
  return prepared.run(context)
}

function fileWith(text?: string | Buffer, mode = 0o644): string {
  const path = join(mkdtempSync(join(lab.home('a'), 'files-')), `it's $a "file"`)
  if (text === undefined) return path
  writeFileSync(path, text)
  chmodSync(path, mode)
  return path
}

const stateOf = (path: string) => [readFileSync(path, 'utf8'), statSync(path).mode & 0o7777]
const [changed, unchanged] = [{ changed: true }, { changed: false }]

test('a file keeps its mode, a repeated step knows of its change, and the undo brings back the first file', async () => {
  const path = fileWith('first\n', 0o440)
  const second = { path, content: 'sécond $HOME\n', validate: ['grep', '-q', 'cond'] }
  expect(await perform(fileRestore, { path })).toEqual(unchanged)
  expect(await perform(fileWrite, second, 'second')).toEqual(changed)
  expect(stateOf(path)).toEqual([second.content, 0o440])
  expect(await perform(fileWrite, second, 'second')).toEqual(changed)
  expect(await perform(fileWrite, second)).toEqual(unchanged)
  expect(await perform(fileWrite, { ...second, mode: '0600' })).toEqual(changed)
  expect(stateOf(path)).toEqual([second.content, 0o600])
  expect(await perform(fileRestore, { path }, 'undo')).toEqual(changed)
  expect(await perform(fileRestore, { path }, 'undo')).toEqual(changed)
  expect(stateOf(path)).toEqual(['first\n', 0o440])
  await perform(fileWrite, second, 'second')
  expect(stateOf(path)).toEqual([second.content, 0o440])
  expect(readdirSync(dirname(path))).toHaveLength(1)
})

test('the undo removes a created file', async () => {
  const path = fileWith()
  await perform(fileWrite, { path, content: '' })
  expect(stateOf(path)).toEqual(['', 0o644])
  await perform(fileRestore, { path })
  expect(existsSync(path)).toBe(false)
})

test('a link stays a link, and a file that is no text comes back', async () => {
  const bytes = Buffer.from([0, 255, 10])
  const target = fileWith(bytes)
  const path = `${target}.link`
  symlinkSync(target, path)
  await perform(fileWrite, { path, content: 'x'.repeat(256 * 1024) })
  expect([lstatSync(path).isSymbolicLink(), statSync(target).size]).toEqual([true, 256 * 1024])
  await perform(fileRestore, { path })
  expect(readFileSync(path)).toEqual(bytes)
})

test.each<[input: (path: string) => object, message: RegExp]>([
  [() => ({ validate: 'echo "bad: $(cat "$1")"; exit 1' }), /bad: b\s+The validate command rejected/],
  [() => ({ validate: ['no-such-program'] }), /no-such-program was not found on a/],
  [() => ({ owner: 'no-such-user' }), /user no-such-user does not exist/],
  [() => ({ owner: '0:no-such-group' }), /group no-such-group does not exist/],
  [(path) => ({ path: dirname(path) }), /not a regular file/],
  [(path) => ({ path: `${path}.d/x` }), /the directory .* does not exist/],
  [(path) => ({ path: `${path}/../x` }), /absolute file path/],
  [() => ({ content: 'é'.repeat(200_000) }), /must not exceed 256 KiB/],
  [() => ({ mode: 'u+x' }), /octal/],
])('bad input %# changes nothing', async (input, message) => {
  const path = fileWith('a')
  await expect(perform(fileWrite, { path, content: 'b', ...input(path) })).rejects.toThrow(message)
  expect([stateOf(path), readdirSync(dirname(path)).length]).toEqual([['a', 0o644], 1])
})

test.each<[former: string | undefined, mode: number, difference: readonly string[]]>([
  [undefined, 0, ['create it with mode 0644', '+ a', '+ c']],
  ['a\nb\n', 0o644, ['  a', '- b', '+ c', '  ']],
  ['a\npassword=hunter22\n', 0o644, ['  a', '- password=‹redacted password›', '+ c', '  ']],
  [
    'a\nb\n',
    0o600,
    [
      'mode 0600 changes to 0644',
      'lines to remove: 1 (hidden because the file is not world-readable)',
      '+ c',
    ],
  ],
])('a plan shows the difference from %j', async (former, mode, difference) => {
  const path = fileWith(former, mode)
  const record = changeRecord()
  const context = { ...contextFor('plan'), host: (name: string) => previewHost(hosts.host(name, {}), record) }
  const prepared = fileWrite.prepare({ host: 'a', path, content: 'a\nc\n', mode: '0644' })
  await prepared.run(context as never).catch(() => undefined)
  expect(record.changes).toEqual([{ kind: 'edit', host: 'a', path, difference }])
  expect(existsSync(path) ? readFileSync(path, 'utf8') : undefined).toBe(former)
})
