import { dirname } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import { readAlertRules } from '../../dsl/alerts/rules.ts'
import { readCustomAction } from '../../dsl/compile/own-action.ts'
import { readCustomKind, remedyWarnings } from '../../dsl/compile/own-kind.ts'
import { readPolicy } from '../../dsl/policy/policy.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Checked, Problem } from '../../dsl/yaml/problem.ts'
import { rewrittenIn } from '../../dsl/yaml/rewritten-values.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { type FileKind, detectFileKind } from './file-kind.ts'
import { isInInventory, lintInventories } from './lint-inventories.ts'
import { type CompileFiles, filesCompiler, loadLocalRunbooks, programsOf } from './runbook-files.ts'
import { loadTests } from './test-files.ts'
import { readChannelFile } from '../../worker/notifications/channels.ts'
import { hasTopKey } from '../../dsl/yaml/top-keys.ts'

export interface Linted {
  readonly problems: readonly Problem[]
  readonly warnings: readonly Problem[]
  /** The text of each file that a problem may refer to, by path. */
  readonly texts: ReadonlyMap<string, string>
}

/** Checks each file according to its type, such as runbook or inventory. Throws if a file cannot be read. */
export async function lintFiles(
  paths: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<readonly Linted[]> {
  const files = paths.map((path) => {
    const text = readTextSync(path)
    return { path, text, kind: isInInventory(path, environment) ? 'inventory' : detectFileKind(path, text) }
  })
  // A cluster kind can refer to an action in the same directory, even if that directory is not in QUORATE_ACTIONS yet.
  const beside = files.flatMap(({ path, text, kind }) => {
    const read = kind === 'action' ? readCustomAction(path, text) : undefined
    return read?.ok === true ? [[read.value.spec.name, read.value.spec] as const] : []
  })
  const catalogue = new Map([...(await loadActionSpecs(environment)), ...beside])
  const readers: Readonly<Partial<Record<FileKind, (path: string, text: string) => Checked<unknown>>>> = {
    action: readCustomAction,
    kind: (path, text) => readCustomKind(path, text, catalogue),
    policy: readPolicy,
    alerts: readAlertRules,
    channels: readChannelFile,
  }
  const settings = files.flatMap(({ path, text, kind }) => {
    const read = readers[kind]?.(path, text)
    return read === undefined ? [] : linted(read, new Map([[path, text]]))
  })
  const pathsOf = (wanted: FileKind) => files.flatMap(({ path, kind }) => (kind === wanted ? [path] : []))
  const compile = filesCompiler(environment)
  const runbooks = await lintRunbooks(pathsOf('runbook'), compile)
  const inventories = files.flatMap(({ path, text, kind }) =>
    kind === 'inventory' ? [{ file: path, text }] : [],
  )
  // The compiler already reports these warnings for runbooks.
  const rewritten = files
    .filter(({ kind }) => kind !== 'runbook')
    .map(({ path, text }) => ({
      problems: [],
      warnings: rewrittenIn(path, text),
      texts: new Map([[path, text]]),
    }))
  return [
    ...rewritten,
    ...settings,
    ...lintInventories(inventories, environment),
    ...runbooks,
    ...(await lintRemedies(files, environment)),
    ...(await lintTests(pathsOf('test'), compile, catalogue)),
  ]
}

const linted = (checked: Checked<unknown>, texts: Linted['texts']): Linted =>
  checked.ok
    ? { problems: [], warnings: checked.warnings ?? [], texts }
    : { problems: checked.problems, warnings: [], texts }

async function lintRunbooks(paths: readonly string[], compile: CompileFiles): Promise<readonly Linted[]> {
  if (paths.length === 0) return []
  const { files, texts } = await compile(paths)
  return files.map(({ compiled }) => linted(compiled, texts))
}

async function lintRemedies(
  files: readonly Record<'path' | 'text' | 'kind', string>[],
  environment: NodeJS.ProcessEnv,
): Promise<readonly Linted[]> {
  const kinds = files.filter(({ kind, text }) => kind === 'kind' && hasTopKey(text, 'findings'))
  if (kinds.length === 0) return []
  const runbooks = programsOf(
    await loadLocalRunbooks(
      environment,
      files.map(({ path }) => dirname(path)),
    ),
  )
  return kinds.map(({ path, text }) => ({
    problems: [],
    warnings: remedyWarnings(path, text, runbooks),
    texts: new Map([[path, text]]),
  }))
}

async function lintTests(
  paths: readonly string[],
  compile: CompileFiles,
  catalogue: Catalogue,
): Promise<readonly Linted[]> {
  if (paths.length === 0) return []
  const tests = await loadTests(paths, catalogue, compile)
  return tests.map(({ loaded, texts }) => ({
    problems: 'problems' in loaded ? loaded.problems : [],
    warnings: [],
    texts,
  }))
}
