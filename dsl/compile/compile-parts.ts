import { checkShape } from '../yaml/check-shape.ts'
import { compileInputs } from './compile-inputs.ts'
import { compileCluster, compileLock } from './compile-lock.ts'
import { compileSections } from './compile-sections.ts'
import { collectIds } from './compile-steps.ts'
import { checkAllTaken, withGiven } from './given-inputs.ts'
import { withPartsInPlace } from './part-keys.ts'
import { readsByTemplate } from '../expression/expression.ts'
import { compileTemplate, type CompiledTemplate } from './compile-template.ts'
import {
  type BlockContext,
  type Compiler,
  inputType,
  type TypeScope,
  type ScopeContext,
  type CompiledFile,
} from './compiler.ts'
import type { Effect, Quorum } from '../program/program.ts'
import type { InputSpec } from '../program/input-spec.ts'
import { partSchema, runbookSchema } from './runbook-schema.ts'
import { dyn, fieldTypeName, objectType, type Type } from '../expression/types.ts'
import { childOf, entriesOf, entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'
import { checkEarly } from './check-early.ts'

/** Reads `quorum`, even if the runbook has errors elsewhere. */
export const quorumIn = (root: YamlNode): Quorum => (stringIn(root, 'quorum') === 'lost' ? 'lost' : 'kept')

export const isPartFile = (root: YamlNode): boolean => entryOf(root, 'part') !== undefined

export function compileParts(
  compiler: Compiler,
  root: YamlNode,
  block: BlockContext,
): CompiledFile | undefined {
  const heading = headingOf(compiler, root)
  const inputs = compileInputs(compiler, root)
  for (const [name, { values }] of Object.entries(inputs))
    if (values !== undefined) compiler.choices.set(`inputs.${name}`, values)
  const context = { compiler, scope: initialScope(compiler, root, inputs) }
  for (const list of ['checks', 'steps']) collectIds(compiler, childOf(root, list))
  const actsOn = compileCluster(context, root, inputs)
  const outer =
    actsOn === undefined
      ? block
      : { ...block, given: [{ key: 'cluster', keyRange: actsOn.node.range, value: actsOn.node }] }
  const { steps, scope } = compileSections(context, root, withGiven(context.compiler, root, outer))
  const outputs = compileOutputs({ compiler, scope }, root)
  const effect = worstEffect(compiler)
  const locked = compileLock(context, root, { cluster: actsOn?.template, effect, steps })
  checkAllTaken(compiler)
  if (!isPartFile(root)) checkEarly(compiler, steps, entryOf(root, 'steps')?.keyRange ?? root.range)
  return (
    heading && {
      heading,
      inputs,
      ...locked,
      effect,
      steps: withPartsInPlace(steps, new Set(compiler.ids.keys())),
      ...outputs,
      ...(isPartFile(root) && { part: true }),
    }
  )
}

function headingOf(compiler: Compiler, root: YamlNode): CompiledFile['heading'] | undefined {
  const shaped = isPartFile(root)
    ? checkShape(compiler.source, root, partSchema, 'a part')
    : checkShape(compiler.source, root, runbookSchema, 'a runbook')
  // A part's title is the first sentence of its description.
  const [title] = stringIn(root, 'description')?.split(/\.(?:\s|$)/) ?? []
  if (shaped.ok) return { title: title || shaped.value.name, quorum: compiler.quorum, ...shaped.value }
  compiler.problems.push(...shaped.problems)
  return undefined
}

/** Builds the initial scope. It includes invalid inputs, so that expressions that read them cause no further errors. */
function initialScope(
  compiler: Compiler,
  root: YamlNode,
  inputs: Readonly<Record<string, InputSpec>>,
): TypeScope {
  const types = entriesOf(childOf(root, 'inputs')).map(({ key }) => {
    const spec = inputs[key]
    return [key, spec === undefined ? dyn : inputType(compiler, spec)] as const
  })
  return {
    inputs: objectType('inputs', Object.fromEntries(types)),
    steps: {},
    vars: {},
    locals: {},
    absent: {},
  }
}

function compileOutputs(
  context: ScopeContext,
  root: YamlNode,
): Pick<CompiledFile, 'outputs' | 'output' | 'type'> {
  const node = childOf(root, 'outputs')
  if (node?.kind === 'scalar') {
    const compiled = compileTemplate(context, node)
    return { outputs: {}, output: compiled.template, type: typeAtEnds(context.compiler, compiled) }
  }
  const compiled = entriesOf(node).map(
    ({ key, value }) => [key, compileTemplate(context, value, fieldTypeName('outputs', key))] as const,
  )
  const types = compiled.map(([key, one]) => [key, typeAtEnds(context.compiler, one)] as const)
  return {
    outputs: Object.fromEntries(compiled.map(([key, { template }]) => [key, template])),
    type: objectType(fieldTypeName('call', stringIn(root, 'name') ?? ''), Object.fromEntries(types)),
  }
}

/** Returns an output's type. The type is nullable if the runbook can end before a step that the output depends on. */
function typeAtEnds({ ends }: Compiler, { template, type }: CompiledTemplate): Type {
  const isMissing = ({ steps, vars }: TypeScope) =>
    readsByTemplate(template).some((read) => {
      const [root, name = ''] = read.split('.')
      return (root === 'steps' || root === 'vars') && !Object.hasOwn(root === 'steps' ? steps : vars, name)
    })
  return type.kind !== 'dyn' && type.kind !== 'nullable' && ends.some(isMissing)
    ? { kind: 'nullable', of: type }
    : type
}

const effects: readonly Effect[] = ['read', 'change', 'disrupt', 'destroy']

function worstEffect({ pinned }: Compiler): Effect {
  const used = new Set([...pinned.values()].map(({ effect }) => effect))
  return effects.findLast((effect) => used.has(effect)) ?? 'read'
}
