import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '@jest/globals'

const root = join(__dirname, '..')

test('every upgrade step that a message names is a heading of the changelog', () => {
  const named = [
    'activities',
    'audit',
    'cli',
    'client',
    'console',
    'dsl',
    'runbooks',
    'views',
    'worker',
    'workflows',
  ]
    .flatMap((top) =>
      readdirSync(join(root, top), { recursive: true, encoding: 'utf8' }).map((name) =>
        join(root, top, name),
      ),
    )
    .filter((path) => /(?<!\.test)\.(ts|yaml)$/.test(path))
    .flatMap((path) => [...readFileSync(path, 'utf8').matchAll(/"([^"]+?)\\?"\s+in\s+CHANGELOG\.md/g)])
    .map(([, title = '']) => `### ${title.replaceAll(/\s+/g, ' ').replaceAll('\\', '')}`)
  expect(named.length).toBeGreaterThan(10)
  expect(readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split('\n')).toEqual(expect.arrayContaining(named))
})
