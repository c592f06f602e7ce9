import { complain, type BlockContext, type Compiler } from './compiler.ts'
import { childOf, entriesOf, type YamlEntry, type YamlNode } from '../yaml/yaml-node.ts'

/**
 * A step inherits the required inputs that it omits from the nearest enclosing `with`, as if they were written in the
 * step. Optional inputs are never inherited, so a runbook keeps its meaning when an action gains new ones.
 */

/** Adds the `with` of a file, phase, group or loop to the context of the steps in it. */
export function withGiven({ unusedInputs }: Compiler, node: YamlNode, block: BlockContext): BlockContext {
  const own = entriesOf(childOf(node, 'with'))
  for (const entry of own) unusedInputs.add(entry)
  return { ...block, given: [...own, ...(block.given ?? [])] }
}

/** Returns the inputs that a step inherits from an enclosing `with`. */
export function inheritInputs(
  { unusedInputs }: Compiler,
  { given = [] }: BlockContext,
  missing: readonly string[],
): readonly YamlEntry[] {
  const taken = [...new Set(missing)].flatMap((name) => given.find(({ key }) => key === name) ?? [])
  for (const entry of taken) unusedInputs.delete(entry)
  return taken.map((entry) => ({ ...entry, value: copyOf(entry.value) }))
}

/** Copies a node, because expression checks are cached per node but each step has its own scope. */
function copyOf(node: YamlNode): YamlNode {
  if (node.kind === 'scalar') return { ...node }
  if (node.kind === 'list') return { ...node, items: node.items.map(copyOf) }
  return { ...node, entries: node.entries.map((entry) => ({ ...entry, value: copyOf(entry.value) })) }
}

/** Reports `with` entries that no step inherits. Such entries have no effect, which the author would not expect. */
export function checkAllTaken(compiler: Compiler): void {
  if (compiler.problems.length > 0) return
  for (const { key, keyRange } of compiler.unusedInputs)
    complain(compiler, keyRange, {
      code: 'UNKNOWN_INPUT',
      message: `No step here inherits the input "${key}".`,
      hint: 'A step inherits only the required inputs that it omits. Set an optional input in the "with" of the step itself.',
    })
}
