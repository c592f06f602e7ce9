import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { quorate } from '../test/support/command.ts'

const out = mkdtempSync(join(tmpdir(), 'quorate-kinds-'))
afterAll(() => rmSync(out, { recursive: true }))

async function lintAndTest(actions: string, runbooks: string, ...more: readonly string[]): Promise<string> {
  const own = { QUORATE_ACTIONS: actions }
  expect(await quorate(['lint', ...new Set([actions, runbooks, ...more])], own)).toMatchObject({ code: 0 })
  return (await quorate(['test', runbooks], own)).out
}

test.each(['redis', 'zookeeper'])('the example for %s is valid, and its tests pass', async (name) => {
  const example = resolve(__dirname, '../examples', name)
  expect(
    await lintAndTest(join(example, 'actions'), join(example, 'runbooks'), join(example, 'inventory.yaml')),
  ).toMatch(/[1-9] passed, 0 failed$/)
})

test('a kind that was just begun is sound, and so is its runbook', async () => {
  expect(await quorate(['new', 'kind', 'my-app', '--out', out])).toMatchObject({ code: 0 })
  expect(await lintAndTest(out, out)).toMatch(/[1-9] passed, 0 failed$/)
})

test.each([
  ['My App', /is not a valid name for a kind/],
  ['etcd', /The prefix "etcd" is used by built-in actions/],
])('a kind cannot have the name %s', async (name, message) => {
  expect((await quorate(['new', 'kind', name, '--out', out])).out).toMatch(message)
})
