// `npm run test:unit`: runs the tests that need no lab and no download. Its arguments go to Jest.
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { makeReady } from '../cli/setup.mjs'
import config from '../jest.config.mjs'
import { jest, root, tallyText } from './jest.mjs'

const say = (line) => process.stderr.write(`${line}\n`)

/** Every server, host and downloaded program of a test comes from one of these. */
const startsServers = /^(lab\/|@temporalio\/(testing|worker)$|playwright-core$)/

/** Returns true unless the test reaches one of `startsServers` through its imports, or starts programs itself. */
function isUnitTest(file) {
  if (importsOf(file).includes('node:child_process')) return false
  const reached = new Set([file])
  for (const each of reached) {
    if (startsServers.test(each)) return false
    if (each.endsWith('.ts')) for (const next of importsOf(each)) reached.add(next)
  }
  return true
}

const knownImports = new Map()

/** Returns the packages and files that a file imports, except for types. Files are relative to the root. */
function importsOf(file) {
  if (!knownImports.has(file)) {
    const statements = readFileSync(join(root, file), 'utf8').matchAll(
      /^(?:import|export) (?!type )(?:[\w\s{},*$]*? from )?'([^']+)'/gm,
    )
    const resolved = ([, from]) => (from.startsWith('.') ? join(dirname(file), from) : from)
    knownImports.set(file, [...statements].map(resolved))
  }
  return knownImports.get(file)
}

const testFiles = config.roots
  .map((path) => path.replace('<rootDir>/', ''))
  .flatMap((top) => readdirSync(join(root, top), { recursive: true }).map((path) => join(top, path)))
  .filter((path) => path.endsWith('.test.ts') && !path.startsWith('test/campaign/'))

await makeReady(root, say)
const files = testFiles.filter(isUnitTest)
const tally = await jest(
  'unit',
  ['--maxWorkers=100%', ...process.argv.slice(2), '--runTestsByPath', ...files],
  {
    say,
  },
)
console.log(tallyText(tally))
process.exitCode = tally.failed === 0 ? 0 : 1
