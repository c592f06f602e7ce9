import { scriptProblems } from './script.ts'
import type { Step } from '../program/program.ts'
import type { ScopeContext } from './compiler.ts'
import { entryOf, type YamlNode } from '../yaml/yaml-node.ts'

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
