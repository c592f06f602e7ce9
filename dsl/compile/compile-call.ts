import { type ActionSpec, requiredKeys } from '../program/action-spec.ts'
import { findingsIn } from './check-with.ts'
import { effectNotAllowed } from './compile-around.ts'
import { compileCondition } from './compile-expression.ts'
import { compileTemplate, type CompiledTemplate, templateIn } from './compile-template.ts'
import { compileDuration } from './compile-wait.ts'
import { complain, outputType, pin, type Compiler, type TypeScope, warnOfInternal } from './compiler.ts'
import { inheritInputs } from './given-inputs.ts'
import { isRemovedAction } from '../removed-actions.ts'
import { removedActionsAdvice } from '../program/outdated.ts'
import { parseDuration } from '../util/duration.ts'
import { suggest } from '../util/near.ts'
import type { Template } from '../program/program.ts'
import type { StepSource } from './runbook-schema.ts'
import { durationOf, rejectKey, withOutputs, type StepBody, type CompileContext } from './step-site.ts'
import { dyn, typeOfSchema, type Type } from '../expression/types.ts'
import { isReturns, schemaOfReturns } from '../program/returned.ts'
import { recordOf, defined } from '../util/json.ts'
import { childOf, entriesOf, entryOf, type YamlNode } from '../yaml/yaml-node.ts'

/** Compiles the steps that run an action: `uses` and `gate`. */

export function usesBody(context: CompileContext, source: StepSource['uses']): StepBody {
  const { compiler, scope, node } = context
  const name = childOf(node, 'uses') ?? node
  const action = actionNamed(compiler, name, source.uses)
  const notAllowed = action && effectNotAllowed(context, action)
  if (notAllowed !== undefined) complain(compiler, name.range, notAllowed)
  const given = compileWith(context, 'uses', action)
  return {
    fields: {
      kind: 'uses',
      uses: source.uses,
      with: templatesOf(given),
      ...problemFields(context, source, action),
    },
    scope: withOutputs(scope, source.id, outputOf(context, action, given)),
    changes: action?.effect !== 'read',
  }
}

/** Returns the fields that make a step in `checks` fail if its action finds problems. */
function problemFields(
  context: CompileContext,
  { allowProblems }: StepSource['uses'],
  action: ActionSpec | undefined,
) {
  if (action === undefined) return {}
  const findsProblems = 'problems' in recordOf(action.output['properties'])
  const message = findsProblems
    ? 'A step fails on the problems that it finds only inside "checks".'
    : `"${action.name}" has no "problems" output.`
  if (context.block.inChecks && findsProblems)
    return allowProblems === true ? {} : { failsOnProblems: elseOf(context) }
  for (const key of ['else', 'allowProblems'])
    rejectKey(context, key, {
      code: 'STEP_KEY',
      message,
      hint: 'Use an "assert", or a "switch" with "else".',
    })
  return {}
}

const elseOf = (context: CompileContext) => defined({ else: templateIn(context, context.node, 'else') })

const defaultGateTimeoutMs = 300_000
const defaultGateIntervalMs = 1000

export function gateBody(context: CompileContext, source: StepSource['gate']): StepBody {
  const { compiler, scope, node } = context
  const name = childOf(node, 'gate') ?? node
  const action = actionNamed(compiler, name, source.gate)
  if (action !== undefined && action.effect !== 'read') {
    const message = `A gate repeats its action, so the action must be read-only, but "${action.name}" has the effect "${action.effect}".`
    const hint = 'Run it in a "uses" step, then add a gate with a read-only action.'
    complain(compiler, name.range, { code: 'GATE_EFFECT', message, hint })
  }
  const given = compileWith(context, 'gate', action)
  const output = outputOf(context, action, given)
  const until = childOf(node, 'until')
  const withGate: TypeScope = { ...scope, locals: { ...scope.locals, gate: output } }
  const condition = until && compileCondition({ compiler, scope: withGate }, until)
  const gateTimeoutMs = durationOf(context, 'timeout', source.timeout) ?? defaultGateTimeoutMs
  const stableMs = compileStable(context, source.timeout?.includes('${{') ? Infinity : gateTimeoutMs)
  const everyMs = durationOf(context, 'every', source.every) ?? defaultGateIntervalMs
  const fields = condition && {
    kind: 'gate' as const,
    gate: source.gate,
    with: templatesOf(given),
    until: condition,
    everyMs,
    stableMs,
    gateTimeoutMs,
    ...elseOf(context),
  }
  return { fields, scope: withOutputs(scope, source.id, output), changes: false }
}

function compileStable(context: CompileContext, gateTimeoutMs: number): Template {
  const stable = childOf(context.node, 'stable')
  const ms = stable?.kind === 'scalar' ? parseDuration(String(stable.value)) : undefined
  if (stable !== undefined && ms !== undefined && ms >= gateTimeoutMs) {
    const message = '"stable" must be shorter than the gate timeout.'
    complain(context.compiler, stable.range, { code: 'WRONG_VALUE', message, hint: 'Increase "timeout".' })
  }
  return compileDuration(context, stable, 'stable') ?? { kind: 'literal', value: 0 }
}

function actionNamed(compiler: Compiler, node: YamlNode, name: string): ActionSpec | undefined {
  const { catalogue } = compiler.shared
  const action = catalogue.get(name)
  if (action !== undefined) {
    pin(compiler, action)
    if (action.internal) warnOfInternal(compiler, node.range, `Action "${name}"`)
    return action
  }
  const file = catalogue.broken?.get(name)
  if (file !== undefined) {
    const message = `Action "${name}" cannot be used because ${file} has errors.`
    const hint = `Run \`quorate lint ${file}\` to list them.`
    return complain(compiler, node.range, { code: 'UNKNOWN_ACTION', message, hint })
  }
  if (isRemovedAction(name)) {
    const message = `Action "${name}" has been removed.`
    return complain(compiler, node.range, { code: 'UNKNOWN_ACTION', message, hint: removedActionsAdvice })
  }
  const message = `Unknown action "${name}".`
  const hint = `${suggest(name, catalogue.keys()) ?? ''} \`quorate actions\` lists the actions. Custom actions are loaded from QUORATE_ACTIONS.`
  return complain(compiler, node.range, { code: 'UNKNOWN_ACTION', message, hint: hint.trim() })
}

/** Compiles `with`. If the step has no `with`, problems are reported at the key that sets its kind, such as `uses`. */
export function compileInputsOf(
  context: CompileContext,
  kind: 'uses' | 'gate' | 'call',
  needed: readonly string[],
): CompiledTemplate {
  const { compiler, block, node } = context
  const given = childOf(node, 'with')
  const head = entryOf(node, given === undefined ? kind : 'with')?.keyRange ?? node.range
  const missing = needed.filter((name) => entryOf(given, name) === undefined)
  const entries = [...inheritInputs(compiler, block, missing), ...entriesOf(given)]
  return compileTemplate(context, { kind: 'map', range: head, entries })
}

export function templatesOf({ entries = new Map() }: CompiledTemplate): Readonly<Record<string, Template>> {
  return Object.fromEntries([...entries].map(([key, { template }]) => [key, template]))
}

function compileWith(
  context: CompileContext,
  kind: 'uses' | 'gate',
  action: ActionSpec | undefined,
): CompiledTemplate {
  const given = compileInputsOf(context, kind, action === undefined ? [] : neededBy(action))
  if (action !== undefined) {
    for (const { range, complaint } of findingsIn(given, action.input))
      complain(context.compiler, range, complaint)
  }
  return given
}

/** Lists the inputs that an action needs. The guard of a disruptive action also needs the runbook's cluster, if any. */
function neededBy({ input, effect }: ActionSpec): readonly string[] {
  const guarded = effect === 'disrupt' && 'cluster' in recordOf(input['properties']) ? ['cluster'] : []
  return [...guarded, ...requiredKeys(input)]
}

/** Returns the type of an action's output. A step can declare part of it in `returns`. */
function outputOf(context: CompileContext, action: ActionSpec | undefined, given: CompiledTemplate): Type {
  if (action === undefined) return dyn
  const returns = given.entries?.get('returns')
  const type = declaredOutput(action, returns?.template)
  if (typeof type !== 'string') return type
  complain(context.compiler, (returns?.node ?? context.node).range, { code: 'WRONG_VALUE', message: type })
  return dyn
}

/** Returns the type of the output for a step's `returns`, or why that is invalid. */
export function declaredOutput(action: ActionSpec, returns: Template | undefined): Type | string {
  if (action.typedByStep !== true) return outputType(action)
  const declared = returns === undefined ? 'text' : returns.kind === 'literal' && returns.value
  // `findingsIn` reports any other value.
  if (!isReturns(declared)) return outputType(action)
  const schema = schemaOfReturns(declared)
  if (typeof schema === 'string') return schema
  const properties = { ...recordOf(action.output['properties']), returned: schema }
  return typeOfSchema({ ...action.output, properties }, action.name)
}
