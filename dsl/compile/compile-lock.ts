import { compileTemplate, type CompiledTemplate } from './compile-template.ts'
import { complain, type Compiler, type ScopeContext } from './compiler.ts'
import type { InputSpec } from '../program/input-spec.ts'
import { everyStep } from '../program/every-step.ts'
import { lockNameRule, validLockName } from '../program/lock.ts'
import type { Effect, LockSpec, Step, Template, Program } from '../program/program.ts'
import { readsByTemplate } from '../expression/expression.ts'
import { type Type, typeText, mayBeText } from '../expression/types.ts'
import { childOf, entryOf, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'

/** Compiles the cluster that a runbook acts on: its `cluster` key, or its only input of type cluster. */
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
      '"cluster" cannot read the inventory: permissions and locks are determined by the inputs alone.'
    complain(context.compiler, node.range, {
      code: 'UNKNOWN_NAME',
      message,
      hint: 'Add an input of type cluster.',
    })
    return { ...compiled, broken: true }
  }
  if (mayBeText(compiled.type)) return compiled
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

interface Compiled {
  /** The cluster that the steps act on. */
  readonly cluster: Template | undefined
  readonly effect: Effect
  readonly steps: readonly Step[]
}

/** Compiles the lock. A read-only runbook takes a lock only if it declares one. */
export function compileLock(
  context: ScopeContext,
  root: YamlNode,
  { cluster, effect, steps }: Compiled,
): Pick<Program, 'cluster' | 'lock'> {
  const { compiler } = context
  const written = entryOf(root, 'lock')
  const saysCluster = entryOf(root, 'cluster') !== undefined
  if (written === undefined && (saysCluster || entryOf(root, 'part') || effect === 'read'))
    return saysCluster || effect !== 'read' ? defined({ cluster }) : {}
  if (written === undefined && cluster !== undefined) return { cluster }
  const range = (written ?? entryOf(root, 'name'))?.keyRange ?? root.range
  const why = saysCluster ? 'also has "cluster"' : whyNeedsCluster(compiler, steps)
  if (why !== undefined && written !== undefined) {
    const message = `"lock" is for runbooks without a cluster, and this one ${why}.`
    complain(compiler, range, { code: 'WRONG_VALUE', message, hint: 'Use "cluster" and remove "lock".' })
  } else if (why !== undefined) {
    const message = `The runbook ${why}, but does not specify which cluster to lock.`
    complain(compiler, range, { code: 'MISSING', message, hint: 'Add "cluster: ${{ inputs.cluster }}".' })
  }
  return defined({ lock: written && lockSpecOf(context, written.value) })
}

/**
 * Explains why a runbook needs a cluster. Ignores custom actions with the effect `change`: their `cluster` input may
 * refer to something outside the inventory, so it is checked at run time instead.
 */
function whyNeedsCluster({ quorum, shared }: Compiler, steps: readonly Step[]): string | undefined {
  if (quorum === 'lost') return 'is for a cluster that has lost quorum'
  for (const step of everyStep(steps)) {
    if (step.kind === 'call' && step.cluster) return `changes a cluster with "${step.call}"`
    if (step.kind !== 'uses' || step.with['cluster'] === undefined) continue
    const { effect = 'read', opaque } = shared.catalogue.get(step.uses) ?? {}
    if (effect !== 'read' && !(effect === 'change' && opaque)) return `changes a cluster with ${step.uses}`
  }
  return undefined
}

function lockSpecOf(context: ScopeContext, node: YamlNode): LockSpec | undefined {
  const hosts = childOf(node, 'hosts')
  if (hosts === undefined && node.kind !== 'scalar') return undefined
  const { template, type } = compileTemplate(context, hosts ?? node)
  const isWritten = template.kind === 'literal'
  if (!isWritten && !(hosts ? isHosts(type) : mayBeText(type))) {
    const message = `${hosts ? '"hosts" must be a list of hosts' : '"lock" must be a name'}, not ${typeText(type)}.`
    const hint = hosts === undefined && isHosts(type) ? 'To lock hosts, use lock: { hosts: … }.' : undefined
    complain(context.compiler, (hosts ?? node).range, { code: 'EXPRESSION_TYPE', message, hint })
  }
  if (!hosts && isWritten && typeof template.value === 'string' && !validLockName.test(template.value))
    complain(context.compiler, node.range, {
      code: 'WRONG_VALUE',
      message: `Invalid lock name: ${lockNameRule}.`,
    })
  return hosts ? { hosts: template } : { name: template }
}

/** Accepts nullable hosts, because an optional host that is unset is skipped. */
const isHosts = (type: Type): boolean =>
  type.kind === 'list' || type.kind === 'nullable' ? isHosts(type.of) : mayBeText(type)
