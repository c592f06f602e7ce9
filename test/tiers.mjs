// The path of a test file determines which command runs it. See the table in docs/development/tests.md.
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Returns the tier of a test file. `path` is relative to the root. */
export function tierOf(path) {
  if (path.startsWith('test/campaign/')) return 'campaign'
  if (path.endsWith('.full.test.ts')) return 'full'
  return path.startsWith('test/procedures/') ? 'procedures' : 'unit'
}

/** Returns all test files, relative to the root. */
export function testFiles() {
  const root = dirname(import.meta.dirname)
  return readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !/^\.|^(node_modules|dist)$/.test(entry.name))
    .flatMap(({ name }) => readdirSync(join(root, name), { recursive: true }).map((path) => join(name, path)))
    .filter((path) => path.endsWith('.test.ts'))
}
