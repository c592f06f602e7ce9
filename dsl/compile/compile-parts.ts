import { checkShape } from '../yaml/check-shape.ts'
import { compileInputs } from './compile-inputs.ts'
import { collectIds, compileSteps } from './compile-steps.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, type BlockContext, type Compiler, type TypeScope, type ScopeContext } from './compiler.ts'
import type { Effect, Quorum, Step, Template } from '../program/program.ts'
import type { InputSpec } from '../program/input-spec.ts'
import { runbookSchema, type RunbookSource } from './runbook-schema.ts'
import { dyn, fieldName, objectType, typeOfInput, typeText, type Type } from '../expression/types.ts'
import { childOf, entriesOf, entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

/** The compiled parts of a runbook, from which a program or a callee is made. */
export interface RunbookParts {
  readonly source: RunbookSource
  readonly inputs: Readonly<Record<string, InputSpec>>
  readonly cluster: Template | undefined
  readonly effect: Effect
  readonly steps: readonly Step[]
  readonly outputs: Outputs
}

interface Outputs {
  readonly templates: Readonly<Record<string, Template>>
  readonly types: Readonly<Record<string, Type>>
}

/** Readable even when the runbook has errors elsewhere. */
export const quorumIn = (root: YamlNode): Quorum => (stringIn(root, 'quorum') === 'lost' ? 'lost' : 'kept')

export function compileParts(
  compiler: Compiler,
  root: YamlNode,
  block: BlockContext,
): RunbookParts | undefined {
  const shaped = checkShape(compiler.source, root, runbookSchema, 'a runbook')
  if (!shaped.ok) compiler.problems.push(...shaped.problems)
  const inputs = compileInputs(compiler, root)
  const scope = initialScope(root, inputs)
  const steps = childOf(root, 'steps')
  collectIds(compiler, steps)
  const cluster = compileCluster({ compiler, scope }, root)
  const compiled = steps?.kind === 'list' ? compileSteps(compiler, scope, steps, block) : undefined
  const outputs = compileOutputs({ compiler, scope: compiled?.scope ?? scope }, root)
  const effect = worstEffect(compiler)
  if (effect !== 'read' && entryOf(root, 'cluster') === undefined) complainNoCluster(compiler, root, effect)
  if (!shaped.ok || compiled === undefined) return undefined
  return { source: shaped.value, inputs, cluster, effect, steps: compiled.steps, outputs }
}

/** Contains invalid inputs too, so that expressions that read them cause no further errors. */
function initialScope(root: YamlNode, inputs: Readonly<Record<string, InputSpec>>): TypeScope {
  const types = entriesOf(childOf(root, 'inputs')).map(({ key }) => {
    const spec = inputs[key]
    return [key, spec === undefined ? dyn : typeOfInput(spec)] as const
  })
  return {
    inputs: objectType('inputs', Object.fromEntries(types)),
    steps: {},
    vars: {},
    locals: {},
    absent: {},
  }
}

function compileCluster(context: ScopeContext, root: YamlNode): Template | undefined {
  const node = childOf(root, 'cluster')
  if (node === undefined) return undefined
  const { template, type } = compileTemplate(context, node)
  if (type.kind !== 'string' && type.kind !== 'dyn') {
    const message = `"cluster" must be the name of a cluster, not ${typeText(type)}.`
    complain(context.compiler, node.range, { code: 'EXPRESSION_TYPE', message })
  }
  return template
}

function compileOutputs(context: ScopeContext, root: YamlNode): Outputs {
  const compiled = entriesOf(childOf(root, 'outputs')).map(
    ({ key, value }) => [key, compileTemplate(context, value, fieldName('outputs', key))] as const,
  )
  return {
    templates: Object.fromEntries(compiled.map(([key, { template }]) => [key, template])),
    types: Object.fromEntries(compiled.map(([key, { type }]) => [key, type])),
  }
}

const effects: readonly Effect[] = ['read', 'change', 'disrupt', 'destroy']

function worstEffect({ pinned }: Compiler): Effect {
  const used = new Set([...pinned.values()].map(({ effect }) => effect))
  return effects.findLast((effect) => used.has(effect)) ?? 'read'
}

function complainNoCluster(compiler: Compiler, root: YamlNode, effect: Effect): void {
  const range = entryOf(root, 'name')?.keyRange ?? root.range
  const message = `The runbook may ${effect} something, but does not name the cluster to lock.`
  complain(compiler, range, { code: 'NO_CLUSTER', message, hint: 'Add "cluster: ${{ inputs.cluster }}".' })
}
