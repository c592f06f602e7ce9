import { counted } from '../../audit/report/times.ts'
import { printProblems, problemsJson } from '../../dsl/yaml/print.ts'
import { sortProblems } from '../../dsl/yaml/source.ts'
import { type Command, UsageError, exitCodes } from '../command.ts'

export const lint: Command = {
  name: 'lint',
  usage: 'FILE|DIRECTORY ...',
  summary: 'check runbooks, their tests, inventories and policies',
  details: `Each file's type is detected from its keys. Exits with code 2 if there are problems; warnings do not affect the exit code.
Inventory files in the same directory are checked together. Directories are searched recursively, skipping YAML
files that belong to other tools.`,
  positionals: { min: 1, max: Infinity },
  async run({ positionals, flags, terminal, environment }) {
    const paths = [...new Set((await Promise.all(positionals.map(filesMeant))).flat())]
    const { withActionsBelow } = await import('../files/actions-below.ts')
    const { lintFiles } = await import('../files/lint-files.ts')
    const linted = await lintFiles(paths, withActionsBelow(positionals, environment))
    const texts = new Map(linted.flatMap((file) => [...file.texts]))
    // `sortProblems` also removes duplicates, which occur when several runbooks call the same runbook.
    const problems = sortProblems(linted.flatMap((file) => file.problems))
    const warnings = sortProblems(linted.flatMap((file) => file.warnings))
    const warned = warnings.length === 0 ? '' : `, with ${counted(warnings.length, 'warning')}`
    if (flags.on('json')) terminal.out(problemsJson(problems, warnings))
    else {
      const valid = paths.length === 1 ? `${paths[0]} is` : `All ${paths.length} files are`
      const all = [...problems, ...warnings]
      if (all.length > 0) terminal.out(printProblems(all.slice(0, mostPrinted), texts))
      if (all.length > mostPrinted)
        terminal.out(`\n… and ${counted(all.length - mostPrinted, 'more finding')}. --json lists them all.`)
      if (problems.length === 0) terminal.out(`${valid} valid${warned}.`)
    }
    return problems.length === 0 ? exitCodes.done : exitCodes.usage
  },
}

const mostPrinted = 100

/** Returns the file itself, or the YAML files in a directory and below it. */
async function filesMeant(path: string): Promise<readonly string[]> {
  const { filesIn } = await import('../files/files-in.ts')
  const files = filesIn(path, /\.ya?ml$/i)
  if (files?.length === 0)
    throw new UsageError(`No YAML files found in ${path}. Create a runbook with \`quorate new NAME\`.`)
  return files ?? [path]
}
