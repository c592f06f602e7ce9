import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from '@jest/globals'
import { testFiles, tierOf } from './tiers.mjs'

const root = join(__dirname, '..')

/** Every server, host and downloaded program of a test comes from one of these. */
const startsServers = /^(lab\/|@temporalio\/(testing|worker)$|playwright-core$)/

const knownImports = new Map<string, readonly string[]>()

/** Returns the packages and files that a file imports, except for types. Files are relative to the root. */
function importsOf(file: string): readonly string[] {
  const imports =
    knownImports.get(file) ??
    [
      ...readFileSync(join(root, file), 'utf8').matchAll(
        /^(?:import|export) (?!type )(?:[\w\s{},*$]*? from )?'([^']+)'/gm,
      ),
    ].map(([, from = '']) => (from.startsWith('.') ? join(dirname(file), from) : from))
  knownImports.set(file, imports)
  return imports
}

/** Returns true if a test starts programs itself, or reaches one of `startsServers` through its imports. */
function startsPrograms(file: string): boolean {
  const reached = new Set([file])
  for (const each of reached) if (each.endsWith('.ts')) for (const next of importsOf(each)) reached.add(next)
  return importsOf(file).includes('node:child_process') || [...reached].some((one) => startsServers.test(one))
}

const filesOf = (tier: string): readonly string[] => testFiles().filter((path) => tierOf(path) === tier)

test.each([
  ['dsl/compile/compile.test.ts', 'unit'],
  ['test/procedures/move.test.ts', 'procedures'],
  ['test/hosts/tour.full.test.ts', 'full'],
  ['test/campaign/odd.test.ts', 'campaign'],
])('%s is in the tier %s', (path, tier) => {
  expect(filesOf(tier)).toContain(path)
})

test('a test that starts programs or servers is named *.full.test.ts', () => {
  expect(filesOf('unit').filter(startsPrograms)).toEqual([])
  expect(filesOf('procedures').every(startsPrograms)).toBe(true)
})

test('`npm test` and `npm run test:full` run each tier of CI once', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const called = [...readFileSync(join(root, '.ci/run'), 'utf8').matchAll(/^npm (?:run )?(test\S*)/gm)]
  const tiers = called.flatMap(([, name = '']) => scripts[name].split(' ').at(-1).split(','))
  expect(tiers).toEqual(['unit', 'procedures', 'full'])
})
