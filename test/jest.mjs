// Runs Jest and counts the results.
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { stripVTControlCharacters } from 'node:util'

export const root = dirname(dirname(fileURLToPath(import.meta.url)))

/**
 * Runs Jest and returns the numbers of passed, failed and skipped tests, and the test files as `{ path, seconds }`,
 * slowest first. Concurrent runs need different labels.
 */
export async function jest(label, jestArguments, { node = process.execPath, environment = {}, say }) {
  const results = join(root, '.quorate', `test-results-${label}.json`)
  mkdirSync(dirname(results), { recursive: true })
  rmSync(results, { force: true })
  const code = await run(
    node,
    [join(root, 'node_modules/jest/bin/jest.js'), '--json', `--outputFile=${results}`, ...jestArguments],
    {
      NODE_NO_WARNINGS: '1',
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require=${JSON.stringify(join(root, 'test/v8-flags.cjs'))}`,
      // etcd and Temporal need less CPU time with one thread for Go code, and with fewer garbage collections.
      GOMAXPROCS: '1',
      GOGC: '300',
      ...environment,
    },
  )
  if (!existsSync(results)) return { passed: 0, failed: 1, skipped: 0, suites: [] }
  const report = JSON.parse(readFileSync(results, 'utf8'))
  // One line for each problem, because a reader of a long log may see only its end.
  for (const { name, status: outcome, message, assertionResults } of report.testResults) {
    const problems = assertionResults.filter(({ status }) => status !== 'passed')
    if (outcome === 'failed' && problems.length === 0)
      say(`failed: ${relative(root, name)}: ${brief(message)}`)
    for (const { status, title, failureMessages } of problems)
      if (status === 'failed') say(`failed: ${relative(root, name)}: ${title}: ${brief(failureMessages[0])}`)
      else if (!jestArguments.includes('-t')) say(`skipped: ${relative(root, name)}: ${title}`)
  }
  const failed = report.numFailedTests + report.numRuntimeErrorTestSuites
  return {
    passed: report.numPassedTests,
    // Jest can fail without a failed test, for example because of an open handle.
    failed: failed === 0 && code !== 0 ? 1 : failed,
    skipped: report.numPendingTests + report.numTodoTests,
    suites: report.testResults
      .map(({ name, startTime, endTime }) => ({
        path: relative(root, name),
        seconds: (endTime - startTime) / 1000,
      }))
      .toSorted((left, right) => right.seconds - left.seconds),
  }
}

const brief = (message = '') => stripVTControlCharacters(message).replaceAll(/\s+/g, ' ').slice(0, 400)

/** Adds up the results. A skipped test counts as failed if `CI=true` or `maySkip` is false. */
export function total(counted, { maySkip = true } = {}) {
  const sum = (key) => counted.reduce((all, each) => all + each[key], 0)
  const [passed, failed, skipped] = [sum('passed'), sum('failed'), sum('skipped')]
  return process.env.CI === 'true' || !maySkip
    ? { passed, failed: failed + skipped, skipped: 0 }
    : { passed, failed, skipped }
}

export const tallyText = ({ passed, failed, skipped }) =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`

/** Runs a program and returns its exit code. Its output goes to stderr, because stdout is reserved for the result. */
export function run(program, args, environment = {}) {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      cwd: root,
      stdio: ['ignore', 2, 2],
      env: { ...process.env, ...environment },
    })
    child.once('error', () => resolve(1))
    child.once('exit', (code) => resolve(code ?? 1))
  })
}
