import { statSync } from 'node:fs'
import { readTextSync } from '../../activities/common/text-file.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import type { Program } from '../../dsl/program/program.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import type { Problem } from '../../dsl/yaml/problem.ts'
import { rewrittenIn } from '../../dsl/yaml/rewritten-values.ts'
import { filesOfDirectory } from '../../worker/inventory/files.ts'
import { loadActions } from '../action-specs.ts'
import { inventoryFile } from './inventory-file.ts'

export const warningsText = (
  warnings: readonly Problem[],
  texts: ReadonlyMap<string, string>,
): readonly string[] => warnings.map((warning) => `Warning: ${printProblems([warning], texts)}`)

/** Returns warnings for the runbook's custom actions and the inventory, if those files exist on this machine. */
export async function warningsAround(
  program: Program,
  environment: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  const { files } = await loadActions(environment)
  const inventory = inventoryFile(undefined, environment)
  const paths = [
    ...Object.keys(program.actions).flatMap((name) => files.get(name) ?? []),
    ...inventoryFiles(inventory),
  ]
  return paths.flatMap((path) => {
    const text = orElse(() => readTextSync(path), '')
    return warningsText(rewrittenIn(path, text), new Map([[path, text]]))
  })
}

/** Lists the inventory's files. Ignores errors, because only the worker needs to be able to read the inventory. */
const inventoryFiles = (path: string): readonly string[] =>
  orElse(() => (statSync(path).isDirectory() ? filesOfDirectory(path) : [path]), [])

/** Warns about integer inputs that are not read as typed: `--input mode=0644` becomes 644. */
export function warningsOfInputs(
  { inputs }: Program,
  given: Readonly<Record<string, unknown>>,
): readonly string[] {
  return Object.entries(given).flatMap(([name, text]) =>
    inputs[name]?.type === 'integer' && typeof text === 'string' && String(Number(text)) !== text
      ? [`Warning: the input ${name} is an integer, so ${text} is read as ${Number(text)}.`]
      : [],
  )
}
