import type { CompleteOutput } from '../../runbook-tests/scripted-ports.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { plainLine, styled } from '../view/terminal.ts'
import type { TestResult } from '../../runbook-tests/run-tests.ts'
import { type Command, type Invocation, UsageError, exitCodes } from '../command.ts'
import { filesCompiler } from '../files/runbook-files.ts'
import type { LoadedTests } from '../files/test-files.ts'

interface Tested extends TestResult {
  readonly file: string
  readonly tookMs: number
}

export const test: Command = {
  name: 'test',
  usage: '[FILE|DIRECTORY ...]',
  summary: 'run runbook tests without a cluster or network access',
  details: `Tests for NAME.yaml go in NAME.test.yaml. Directories are searched recursively; the default is the current directory.
Exits with code 1 if a test fails, and with code 2 if a file is invalid.`,
  flags: {
    test: { short: 't', value: 'TEXT', help: 'run only tests whose name contains this text' },
  },
  positionals: { min: 0, max: Infinity },
  async run(invocation) {
    const { withActionsBelow } = await import('../files/actions-below.ts')
    const { positionals, flags, terminal, environment } = invocation
    const { loadTests, testFilesOf } = await import('../files/test-files.ts')
    const { catalogue } = await import('../../activities/catalogue.ts')
    const roots = positionals.length === 0 ? ['.'] : positionals
    const paths = testFilesOf(roots)
    const withActions = withActionsBelow(roots, environment)
    const files = await loadTests(paths, catalogue, filesCompiler(withActions))
    const { warningsText } = await import('../files/warnings.ts')
    for (const warning of new Set(files.flatMap(({ warnings, texts }) => warningsText(warnings, texts))))
      terminal.err(warning)
    const json = flags.on('json')
    const results: Tested[] = []
    for (const file of files) {
      const tested = await runTests(file, flags.text('test'), withActions)
      results.push(...tested)
      if (!json) show(invocation, file, tested)
    }
    const broken = files.filter(({ loaded }) => 'problems' in loaded)
    if (results.length === 0 && broken.length === 0)
      throw new UsageError(`No test name contains "${flags.text('test') ?? ''}".`)
    if (json) terminal.out(asJson(files, results))
    else terminal.out(summary(results, broken.length))
    if (broken.length > 0) return exitCodes.usage
    return results.every(passed) ? exitCodes.done : exitCodes.failed
  },
}

const passed = ({ misses }: Tested): boolean => misses.length === 0

async function runTests(
  { file, loaded }: LoadedTests,
  only: string | undefined,
  environment: NodeJS.ProcessEnv,
): Promise<readonly Tested[]> {
  if ('problems' in loaded) return []
  const { runTest } = await import('../../runbook-tests/run-tests.ts')
  const { catalogue } = await import('../../activities/catalogue.ts')
  const { withOptionalFields } = await import('../../dsl/program/returned.ts')
  const specs = await loadActionSpecs(environment)
  const complete: CompleteOutput = (name, given, input) => {
    const builtIn = catalogue.get(name)
    return builtIn
      ? (builtIn.complete?.(given, input) ?? given)
      : withOptionalFields(given, specs.get(name)?.output ?? {})
  }
  const { tests, program } = loaded
  const results: Tested[] = []
  for (const one of tests.tests.filter(({ name }) => only === undefined || name.includes(only))) {
    const startedMs = performance.now()
    const result = await runTest(tests, one, program, complete)
    results.push({ ...result, file, tookMs: Math.round(performance.now() - startedMs) })
  }
  return results
}

function show(
  { terminal }: Invocation,
  { file, loaded, texts }: LoadedTests,
  tested: readonly Tested[],
): void {
  const { colour } = terminal
  if ('problems' in loaded) return terminal.out(`${printProblems(loaded.problems, texts)}\n`)
  if (tested.length === 0) return
  const lines = tested.flatMap((result) => {
    const { name, tookMs, misses, hint } = result
    const mark = passed(result) ? styled('✓', 'green', colour) : styled('✗', 'red', colour)
    const took = styled(`${tookMs} ms`, 'dim', colour)
    return [
      `  ${mark} ${plainLine(name)}  ${took}`,
      ...misses.flatMap(({ at, what, lines }) => [
        `      ${file}:${at.line}:${at.column} ${what}`,
        ...lines.map((line) => `        ${diffLine(line, colour)}`),
      ]),
      ...(hint === undefined ? [] : [`      ${hint}`]),
    ]
  })
  terminal.out([file, ...lines, ''].join('\n'))
}

/** Colours a line that starts with `+` or `-`, and removes control characters. */
function diffLine(line: string, colour: boolean): string {
  const indent = /^ */.exec(line)?.[0] ?? ''
  const plain = `${indent}${plainLine(line)}`
  if (plain.startsWith('- ')) return styled(plain, 'red', colour)
  return plain.startsWith('+ ') ? styled(plain, 'green', colour) : plain
}

function summary(results: readonly Tested[], broken: number): string {
  const good = results.filter(passed).length
  const line = `${good} passed, ${results.length - good} failed`
  return broken === 0 ? line : `${line}; ${broken} ${broken === 1 ? 'file is' : 'files are'} invalid`
}

function asJson(files: readonly LoadedTests[], results: readonly Tested[]): string {
  const problems = files.flatMap(({ loaded }) => ('problems' in loaded ? loaded.problems : []))
  const good = results.filter(passed).length
  const tests = results.map((result) => ({ ...result, passed: passed(result) }))
  return JSON.stringify({ passed: good, failed: results.length - good, tests, problems }, null, 2)
}
