import { foreignInterpreter, pipelinesOf } from '../program/script.ts'
import type { Step } from '../program/program.ts'
import type { ScopeContext } from './compiler.ts'
import type { Problem } from '../yaml/problem.ts'
import { problemAt, type Source } from '../yaml/source.ts'
import { entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

interface ScriptProblems {
  readonly errors: readonly Problem[]
  readonly warnings: readonly Problem[]
}

/** Checks the script under a key of a map. */
export function scriptProblems(source: Source, map: YamlNode | undefined, key: string): ScriptProblems {
  const [entry, text] = [entryOf(map, key), stringIn(map, key)]
  if (entry === undefined || text === undefined) return { errors: [], warnings: [] }
  const interpreter = foreignInterpreter(text)
  if (interpreter !== undefined) {
    const message = `A script runs with sh or bash, not with ${interpreter}.`
    const hint = `Write the command as a list, such as [${interpreter}, -c, "…"].`
    return {
      errors: [problemAt(source, entry.keyRange, { code: 'WRONG_VALUE', message, hint })],
      warnings: [],
    }
  }
  const option = entryOf(map, 'stopOnError')?.value
  const isLenient = option?.kind === 'scalar' && option.value === false
  if (pipelinesOf(text) !== 'unchecked' || isLenient) return { errors: [], warnings: [] }
  const message =
    'This script uses "| head", "| grep -q" or "yes |", so only the last command of each of its pipelines counts.'
  const hint = 'Use "| sed -n 1p" or "| grep … >/dev/null", which read all of their input.'
  return { errors: [], warnings: [problemAt(source, entry.keyRange, { code: 'PIPELINE', message, hint })] }
}

/** Checks the scripts of a step that uses a built-in action. */
export function checkScripts({ compiler }: ScopeContext, node: YamlNode, step: Step): void {
  const action = step.kind === 'uses' ? step.uses : step.kind === 'gate' ? step.gate : ''
  const keys = action.startsWith('host.run.')
    ? ['run', 'unless']
    : action === 'file.write'
      ? ['validate']
      : []
  for (const key of keys) {
    const { errors, warnings } = scriptProblems(compiler.source, entryOf(node, 'with')?.value, key)
    compiler.problems.push(...errors)
    compiler.shared.warnings.push(...warnings)
  }
}
