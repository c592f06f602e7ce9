import { compileTemplate, type CompiledTemplate } from './compile-template.ts'
import { complain, type Compiler, type ScopeContext } from './compiler.ts'
import type { InputSpec } from '../program/input-spec.ts'
import type { Effect, Template } from '../program/program.ts'
import { readsByTemplate } from '../expression/expression.ts'
import { typeText } from '../expression/types.ts'
import { childOf, entryOf, type YamlNode } from '../yaml/yaml-node.ts'

/** The cluster that the steps of a runbook act on: its `cluster`, or its only input of that type. */
export function compileCluster(
  context: ScopeContext,
  root: YamlNode,
  inputs: Readonly<Record<string, InputSpec>>,
): CompiledTemplate | undefined {
  const node = childOf(root, 'cluster') ?? onlyClusterInput(root, inputs)
  if (node === undefined) return undefined
  const compiled = compileTemplate(context, node)
  if (readsByTemplate(compiled.template).includes('inventory')) {
    const message =
      '"cluster" cannot read the inventory: permissions and locks are decided by the inputs alone.'
    complain(context.compiler, node.range, {
      code: 'UNKNOWN_NAME',
      message,
      hint: 'Add an input of type cluster.',
    })
    return { ...compiled, broken: true }
  }
  if (compiled.type.kind === 'string' || compiled.type.kind === 'dyn') return compiled
  const message = `"cluster" must be the name of a cluster, not ${typeText(compiled.type)}.`
  complain(context.compiler, node.range, { code: 'EXPRESSION_TYPE', message })
  return { ...compiled, broken: true }
}

function onlyClusterInput(root: YamlNode, inputs: Readonly<Record<string, InputSpec>>): YamlNode | undefined {
  const [only, other] = Object.entries(inputs).filter(([, { type }]) => type === 'cluster')
  if (only === undefined || other !== undefined) return undefined
  const [name, { required, default: usual }] = only
  if (!required && usual === undefined) return undefined
  const range = entryOf(childOf(root, 'inputs'), name)?.keyRange ?? root.range
  return { kind: 'scalar', range, style: 'plain', value: `\${{ inputs.${name} }}` }
}

/** What a run locks. A runbook that only reads locks a cluster only if it says so. */
export function compileLock(
  compiler: Compiler,
  root: YamlNode,
  cluster: CompiledTemplate | undefined,
  effect: Effect,
): Template | undefined {
  if (effect === 'read') return entryOf(root, 'cluster') && cluster?.template
  if (cluster !== undefined || entryOf(root, 'part') !== undefined) return cluster?.template
  const range = entryOf(root, 'name')?.keyRange ?? root.range
  const message = `The runbook may ${effect} something, but does not name the cluster to lock.`
  complain(compiler, range, { code: 'NO_CLUSTER', message, hint: 'Add "cluster: ${{ inputs.cluster }}".' })
  return undefined
}
