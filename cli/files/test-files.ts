import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Problem } from '../../dsl/yaml/problem.ts'
import { rewrittenIn } from '../../dsl/yaml/rewritten-values.ts'
import type { Program } from '../../dsl/program/program.ts'
import { checkTests } from '../../runbook-tests/check-tests.ts'
import { readTests, type TestFile } from '../../runbook-tests/read-tests.ts'
import { UsageError } from '../command.ts'
import { filesIn } from './files-in.ts'
import type { CompileFiles } from './runbook-files.ts'

/** A test file and its runbook, or the problems found in either. */
export type LoadedTests = Awaited<ReturnType<typeof loadTests>>[number]

export const testFile = /\.test\.ya?ml$/i

/** Expands directories and runbooks to their test files. Throws `UsageError` if a path has none. */
export function testFilesOf(paths: readonly string[]): readonly string[] {
  return [...new Set(paths.flatMap(filesMeant))]
}

function filesMeant(path: string): readonly string[] {
  const files = filesIn(path, testFile)
  if (files?.length === 0)
    throw new UsageError(
      `No tests found in ${path}. Tests for NAME.yaml go in NAME.test.yaml; \`quorate new NAME\` generates both.`,
    )
  return files ?? [testFile.test(path) ? path : besideRunbook(path)]
}

function besideRunbook(path: string): string {
  const beside = path.replace(/(\.ya?ml)$/i, '.test$1')
  if (beside !== path && existsSync(beside)) return beside
  throw new UsageError(`${path} has no tests. Add them in ${beside === path ? `${path}.test.yaml` : beside}.`)
}

/** Reads test files and compiles their runbooks. */
export async function loadTests(paths: readonly string[], catalogue: Catalogue, compile: CompileFiles) {
  const read = paths.map((path) => {
    const shorter = relative(process.cwd(), resolve(path))
    /** The path, relative to the working directory if the file is under it. */
    const file = shorter.startsWith('..') ? path : shorter
    const text = readTextSync(path)
    const tests = readTests(file, text)
    return { file, text, tests, runbook: tests.ok ? runbookOf(path, tests.value) : undefined }
  })
  const runbooks = [...new Set(read.flatMap(({ runbook }) => runbook ?? []))]
  const { files, texts } = await compile(runbooks)
  const compiled = new Map(runbooks.map((path, index) => [path, files[index]?.compiled]))
  return read.map(({ file, text, tests, runbook }) => {
    const program = runbook === undefined ? undefined : compiled.get(runbook)
    const warnings = [...((program?.ok === true && program.warnings) || []), ...rewrittenIn(file, text)]
    const loaded = (): { tests: TestFile; program: Program } | { problems: readonly Problem[] } => {
      if (!tests.ok) return { problems: tests.problems }
      if (program?.ok !== true) return { problems: program?.problems ?? [] }
      const problems = checkTests(tests.value, program.value, catalogue)
      return problems.length > 0 ? { problems } : { tests: tests.value, program: program.value }
    }
    return { file, texts: new Map([...texts, [file, text]]), loaded: loaded(), warnings }
  })
}

function runbookOf(path: string, { runbook, source }: TestFile): string {
  const file = runbook === undefined ? path.replace(/\.test(\.ya?ml)$/i, '$1') : join(dirname(path), runbook)
  if (existsSync(file)) return file
  const hint = runbook === undefined ? ' If it has a different name, add "runbook: FILE".' : ''
  throw new UsageError(`Runbook for ${source.file} not found: ${file} does not exist.${hint}`)
}
