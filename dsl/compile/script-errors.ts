import { type Problem } from '../yaml/problem.ts'
import { problemAt, type Source } from '../yaml/source.ts'
import { entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

export const stopOnErrorDoc =
  'If true, a script stops at the first failing command, like `sh -e`. If false (the default), only the last command determines the result'

/** Returns the argument list for running a script or program. */
export const argvOf = (run: string | readonly string[], stopOnError = false): readonly string[] =>
  typeof run === 'string' ? ['sh', ...(stopOnError ? ['-e'] : []), '-c', run] : run

/** Warns if the script under `run` has several commands and ignores their errors. The caller checks `stopOnError`. */
export function scriptWarnings(source: Source, map: YamlNode | undefined): readonly Problem[] {
  const [entry, script] = [entryOf(map, 'run'), stringIn(map, 'run')]
  if (entry === undefined || script === undefined || !ignoresErrors(script)) return []
  const message =
    'This script continues after a command fails, and only its last command determines the result.'
  const hint = 'Add "stopOnError: true" next to "run", or "stopOnError: false" if that is intended.'
  return [problemAt(source, entry.keyRange, { code: 'SCRIPT_ERRORS', message, hint })]
}

function ignoresErrors(script: string): boolean {
  const [first = '', ...others] = script
    .replace(/'[^']*'|"(?:\\.|[^"\\])*"|\\.|(?<!\S)#[^\n]*/gs, (quoted) =>
      quoted.startsWith('#') ? '' : '_',
    )
    .replace(/(&&|\|)\s+/g, '$1')
    .split(/[;\n]/)
    .filter((command) => command.trim() !== '')
  return others.length > 0 && !/^\s*set\s+(-[a-z]*e|-o\s+errexit)/.test(first)
}
