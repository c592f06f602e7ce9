// `npm test`: provides what the tests need, runs them, and prints `N passed, N failed` as the last line.
// This is JavaScript, because it runs before TypeScript is installed. Its arguments go to Jest.
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { makeReady } from '../cli/setup.mjs'
import { jest, root, run, tallyText, total } from './jest.mjs'
import { keepFilesInMemory } from './memory.mjs'
import { provide } from './provide.mjs'

const say = (line) => process.stderr.write(`${line}\n`)

/** A second supported version of Node, for some tests that need no lab. */
const otherNode = '24.21.0'
const pureSuites = [
  'dsl/(compile/compile|expression|inventory|yaml)',
  'workflows/interpreter/(interpreter|override)',
  'activities/etcd/settings/',
  'cli/view/(prompt|terminal|view)\\.',
]

async function main(jestArguments) {
  const beganMs = Date.now()
  keepFilesInMemory(say)
  await makeReady(root, say)
  const all = jestArguments.length === 0
  const [browser, checked] = await Promise.all([provide(['3.6', '3.5', '3.7'], say), all && check()])
  const options = { say, environment: browser ? { QUORATE_CHROMIUM: browser } : {} }
  say(`Ready after ${minutes(beganMs)}.`)
  // Three test files run at a time on two processors, because they wait half of the time.
  const suite = await jest('suite', ['--maxWorkers=3', ...jestArguments], options)
  say(
    `Longest, in s: ${suite.suites.slice(0, 40).map(({ path, seconds }) => `${path} ${Math.round(seconds)}`)}`,
  )
  const tally = total([suite, ...(all ? [checked, await onOtherNode(options)] : [])])
  say(`The whole took ${minutes(beganMs)}.`)
  console.log(tallyText(tally))
  return tally.failed === 0 ? 0 : 1
}

const minutes = (sinceMs) => `${((Date.now() - sinceMs) / 60_000).toFixed(1)} min`

async function check() {
  say('npm run check')
  const code = await run('npm', ['run', '--silent', 'check'])
  return { passed: code === 0 ? 1 : 0, failed: code === 0 ? 0 : 1, skipped: 0 }
}

/** Runs the tests that need no lab on a newer Node, which comes from npm and is kept in the cache directory. */
async function onOtherNode(options) {
  const nothing = { passed: 0, failed: 0, skipped: 0 }
  if (process.versions.node.startsWith(`${otherNode.split('.')[0]}.`)) return nothing
  const { cacheDirectory } = await import('../dist/lab/programs/binaries.js')
  const place = join(cacheDirectory(), `node-${otherNode}`)
  const name = `node-${process.platform}-${process.arch}`
  const node = join(place, 'node_modules', name, 'bin', 'node')
  if (!existsSync(node)) {
    say(`Fetching Node ${otherNode} …`)
    mkdirSync(place, { recursive: true })
    const quietly = ['--loglevel=error', '--no-audit', '--no-fund']
    const code = await run('npm', [
      'install',
      '--prefix',
      place,
      '--no-save',
      ...quietly,
      `${name}@${otherNode}`,
    ])
    if (code !== 0) return { ...nothing, skipped: 1 }
  }
  say(`The pure suites on Node ${otherNode}`)
  return jest(`node-${otherNode}`, ['--maxWorkers=2', ...pureSuites], { ...options, node })
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (error) {
  say(error instanceof Error ? error.message : String(error))
  console.log('0 passed, 1 failed')
  process.exitCode = 1
}
