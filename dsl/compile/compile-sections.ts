import { compileSteps } from './compile-steps.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, originOf, type BlockContext, type ScopeContext } from './compiler.ts'
import { withGiven } from './given-inputs.ts'
import type { Step, Template } from '../program/program.ts'
import { readStep } from './step-kind.ts'
import type { CompiledSteps } from './step-site.ts'
import { childOf, entryOf, itemsOf, type YamlNode } from '../yaml/yaml-node.ts'

type Compiled = Pick<CompiledSteps, 'steps' | 'scope'>

/** Compiles the `checks` of a file, and then its `steps` phase by phase. */
export function compileSections(context: ScopeContext, root: YamlNode, block: BlockContext): Compiled {
  const { compiler } = context
  const checks = entryOf(root, 'checks')
  const inChecks: BlockContext = { ...block, onFailure: 'fail', inChecks: true }
  let { steps, scope } = compileSteps(compiler, context.scope, checks?.value, inChecks)
  // A part's steps are inlined into its caller, so they get no heading.
  if (checks !== undefined && entryOf(root, 'part') === undefined) {
    const at = originOf(compiler, checks.keyRange.start)
    steps = [phaseOf({ key: 'phase-0', at, name: { kind: 'literal', value: 'Checks' } }, steps)]
  }
  let count = itemsOf(checks?.value).length
  for (const { heading, items } of phasesIn(itemsOf(childOf(root, 'steps')))) {
    const list: YamlNode = { kind: 'list', range: root.range, items }
    const compiled = heading
      ? compilePhase({ compiler, scope }, { heading, list, count }, block)
      : compileSteps(compiler, scope, list, block, count)
    steps = [...steps, ...compiled.steps]
    scope = compiled.scope
    count += items.length
  }
  return { steps, scope }
}

function phasesIn(steps: readonly YamlNode[]) {
  const phases: { readonly heading?: YamlNode; readonly items: YamlNode[] }[] = [{ items: [] }]
  for (const node of steps) {
    if (entryOf(node, 'phase') === undefined) phases.at(-1)?.items.push(node)
    else phases.push({ heading: node, items: [] })
  }
  return phases
}

interface Phase {
  readonly heading: YamlNode
  readonly list: YamlNode
  /** The number of steps before this phase. */
  readonly count: number
}

function compilePhase(context: ScopeContext, { heading, list, count }: Phase, block: BlockContext): Compiled {
  const { compiler } = context
  const read = readStep(compiler, heading)
  if (read !== undefined && itemsOf(list).length === 0)
    complain(compiler, heading.range, { code: 'MISSING', message: 'This phase has no steps.' })
  const own = read?.kind === 'phase' && entryOf(heading, 'onFailure') && { onFailure: read.source.onFailure }
  const inPhase = { ...withGiven(compiler, heading, block), ...own }
  const inner = compileSteps(compiler, context.scope, list, inPhase, count)
  const { template: name } = compileTemplate(context, childOf(heading, 'phase') ?? heading)
  const at = originOf(compiler, heading.range.start)
  return { steps: [phaseOf({ key: `phase-${count + 1}`, at, name }, inner.steps)], scope: inner.scope }
}

const phaseOf = (
  head: Pick<Step, 'key' | 'at'> & { readonly name: Template },
  steps: readonly Step[],
): Step => ({
  ...head,
  kind: 'steps',
  phase: true,
  onFailure: 'pause',
  skippable: false,
  steps,
})
