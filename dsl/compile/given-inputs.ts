import { complain, type BlockContext, type Compiler } from './compiler.ts'
import { childOf, entriesOf, type YamlEntry, type YamlNode } from '../yaml/yaml-node.ts'

/**
 * A step takes the inputs that it needs and leaves out from the nearest `with` around it, as if they were written in
 * the step. It never takes an optional one, so a runbook keeps its meaning when an action gets more of those.
 */

/** Adds the `with` of a file, phase, group or loop to the context of the steps in it. */
export function withGiven({ unusedInputs }: Compiler, node: YamlNode, block: BlockContext): BlockContext {
  const own = entriesOf(childOf(node, 'with'))
  for (const entry of own) unusedInputs.add(entry)
  return { ...block, given: [...own, ...(block.given ?? [])] }
}

/** The inputs that a step takes from around it. */
export function takenInputs(
  { unusedInputs }: Compiler,
  { given = [] }: BlockContext,
  missing: readonly string[],
): readonly YamlEntry[] {
  const taken = [...new Set(missing)].flatMap((name) => given.find(({ key }) => key === name) ?? [])
  for (const entry of taken) unusedInputs.delete(entry)
  return taken.map((entry) => ({ ...entry, value: copyOf(entry.value) }))
}

/** The compiler checks an expression once for each node, but each step has a scope of its own. */
function copyOf(node: YamlNode): YamlNode {
  if (node.kind === 'scalar') return { ...node }
  if (node.kind === 'list') return { ...node, items: node.items.map(copyOf) }
  return { ...node, entries: node.entries.map((entry) => ({ ...entry, value: copyOf(entry.value) })) }
}

/** Reports values that no step takes, because their author expects an effect. */
export function checkAllTaken(compiler: Compiler): void {
  if (compiler.problems.length > 0) return
  for (const { key, keyRange } of compiler.unusedInputs)
    complain(compiler, keyRange, {
      code: 'UNKNOWN_INPUT',
      message: `No step here needs the input "${key}" and leaves it out.`,
      hint: 'Only required inputs are passed on. Give an optional one in the "with" of its step.',
    })
}
