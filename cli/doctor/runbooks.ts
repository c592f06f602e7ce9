import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { problemLine } from '../../dsl/yaml/print.ts'
import { compiled, isRunbook, libraryOf, ownRunbooks, readRunbooks } from '../../worker/runbooks/runbooks.ts'

export const lintRemedy = 'Fix the file, and check it with `quorate lint`.'

/** Returns the first error of each custom runbook that a worker could not start, by the runbook's name. */
export async function findInvalidRunbooks(
  directories: readonly string[],
  catalogue: Catalogue,
): Promise<ReadonlyMap<string, string>> {
  const sources = await readRunbooks([ownRunbooks(), ...directories])
  const library = libraryOf(sources)
  const invalid = new Map<string, string>()
  for (const source of sources.filter((one) => !one.builtIn && isRunbook(one))) {
    const result = compiled(source, catalogue, library).compiled
    const [first] = result.ok ? [] : result.problems
    if (first) invalid.set(source.name, `The runbook ${source.name} has errors. ${problemLine(first)}`)
  }
  return invalid
}
