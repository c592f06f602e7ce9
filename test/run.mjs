// `npm test`, `npm run test:unit` and `npm run test:full`: provides what the tests need, runs them, and prints
// `N passed, N failed` as the last line. This is JavaScript, because it runs before TypeScript is installed.
//
//     node test/run.mjs TIER,… [PATTERN …] [JEST OPTION …]
//
// With patterns it runs the matching files of any tier but the campaign.
import process from 'node:process'
import { makeReady } from '../cli/setup.mjs'
import { jest, root, run, tallyText, total } from './jest.mjs'
import { keepFilesInMemory } from './memory.mjs'
import { provideForFull, provideForProcedures } from './provide.mjs'
import { testFiles, tierOf } from './tiers.mjs'

const say = (line) => process.stderr.write(`${line}\n`)

async function main([tiers = '', ...words]) {
  const beganMs = Date.now()
  const firstOption = words.findIndex((word) => word.startsWith('-'))
  const patterns = firstOption < 0 ? words : words.slice(0, firstOption)
  const files = filesToRun(tiers.split(','), patterns)
  const has = (tier) => files.some((path) => tierOf(path) === tier)
  keepFilesInMemory(say)
  await makeReady(root, say)
  const checking = has('full') && words.length === 0 ? check() : []
  const environment = await (has('full')
    ? provideForFull(say)
    : has('procedures')
      ? provideForProcedures(say)
      : {})
  say(`Ready after ${minutes(beganMs)}.`)
  // Three test files with a lab run at a time on two processors, because they wait half of the time.
  const workers = `--maxWorkers=${has('full') || has('procedures') ? 3 : '100%'}`
  // With --runTestsByPath, Jest's summary would repeat all paths.
  const matches = files.map((path) => `--testMatch=<rootDir>/${path}`)
  const options = [workers, ...matches, ...words.slice(patterns.length)]
  const suite = await jest(tiers.replace(',', '-'), options, { say, environment })
  const checked = await checking
  for (const { name } of checked.filter(({ failed }) => failed > 0)) say(`failed: npm run ${name}`)
  const longest = suite.suites.slice(0, 10).map(({ path, seconds }) => `${path} ${Math.round(seconds)} s`)
  say(`Longest: ${longest.join(', ')}`)
  say(`The whole took ${minutes(beganMs)}.`)
  // Only the full tier has tests that a machine may be unable to run.
  const tally = total([suite, ...checked], { maySkip: has('full') })
  console.log(tallyText(tally))
  return tally.failed === 0 ? 0 : 1
}

function filesToRun(tiers, patterns) {
  const isWanted = (path) =>
    patterns.length === 0
      ? tiers.includes(tierOf(path))
      : tierOf(path) !== 'campaign' && patterns.some((pattern) => new RegExp(pattern).test(path))
  const files = testFiles().filter(isWanted)
  if (files.length === 0)
    throw new Error(
      `No test file matches ${patterns.join(' or ')}. For test/campaign/, use: npm run campaign -- --only PATTERN`,
    )
  return files
}

const minutes = (sinceMs) => `${((Date.now() - sinceMs) / 60_000).toFixed(1)} min`

/** Runs `npm run check` in the time that the tests leave. The source is built, so its halves are independent. */
function check() {
  const halves = ['check:types', 'check:files'].map(async (name) => {
    const code = await run('nice', ['npm', 'run', '--silent', name])
    return { name, passed: code === 0 ? 1 : 0, failed: code === 0 ? 0 : 1, skipped: 0 }
  })
  return Promise.all(halves)
}

try {
  process.exitCode = await main(process.argv.slice(2))
} catch (error) {
  say(error instanceof Error ? error.message : String(error))
  console.log('0 passed, 1 failed')
  process.exitCode = 1
}
