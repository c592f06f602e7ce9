import { unexpectedKey } from './check-with.ts'
import { compileInputsOf, templatesOf } from './compile-call.ts'
import type { CompiledTemplate } from './compile-template.ts'
import {
  complain,
  inputType,
  checkUnit,
  type BlockContext,
  type CompiledFile,
  type Compiler,
} from './compiler.ts'
import { checkValue } from '../program/inputs.ts'
import { type InputSpec, expectedValue } from '../program/input-spec.ts'
import type { CallStep } from '../program/program.ts'
import type { StepSource } from './runbook-schema.ts'
import type { ProblemDetails } from '../yaml/source.ts'
import { ownFields, withOutputs, type StepBody, type CompileContext } from './step-site.ts'
import { dyn, sameType, typeText, type Type, notNull, mayBeTexts } from '../expression/types.ts'
import { own, defined } from '../util/json.ts'
import { childOf, entryOf } from '../yaml/yaml-node.ts'

/** Kept beside the program, whose hash would change with them. Copies of a step share its `outputs`. */
const outputTypes = new WeakMap<CallStep['outputs'], Type>()

/** Returns the type of a call's outputs. It is known only in the process that compiled the call. */
export const outputTypeOfCall = ({ outputs }: CallStep): Type => outputTypes.get(outputs) ?? dyn

/** Compiles a `call` step. The steps of the called runbook become part of the program. */
export function callBody(context: CompileContext, source: StepSource['call']): StepBody {
  const { compiler, scope, node, block, key } = context
  const inner: BlockContext = {
    prefix: `${key}/`,
    inUndo: block.inUndo,
    ignoreUndo: block.inUndo || block.within === 'always',
    onFailure: ownFields(context).onFailure,
    ...defined({ within: block.within }),
  }
  const callee = compiler.shared.compileCallee(compiler, source.call, childOf(node, 'call') ?? node, inner)
  const needed = Object.entries(callee?.inputs ?? {}).flatMap(([name, { required }]) =>
    required ? [name] : [],
  )
  const given = compileInputsOf(context, 'call', needed)
  const after = withOutputs(scope, source.id, callee?.type ?? dyn)
  if (callee === undefined) return { fields: undefined, scope: after, changes: true }
  checkGiven(compiler, given, callee.inputs)
  const { heading, inputs, effect, steps, outputs, output, part, cluster, lock } = callee
  outputTypes.set(outputs, callee.type)
  const changes = effect !== 'read'
  return {
    fields: {
      kind: 'call',
      call: source.call,
      title: heading.title,
      with: templatesOf(given),
      inputs,
      quorum: heading.quorum,
      steps,
      outputs,
      ...defined({ output, part, cluster: changes ? cluster : undefined, lock }),
    },
    scope: after,
    changes,
  }
}

function checkGiven(compiler: Compiler, given: CompiledTemplate, inputs: CompiledFile['inputs']): void {
  const entries = given.entries ?? new Map<string, CompiledTemplate>()
  for (const [name, entry] of entries) {
    const spec = own(inputs, name)
    const at = spec === undefined ? entryOf(given.node, name)?.keyRange : entry.node.range
    const complaint =
      spec === undefined
        ? unexpectedKey(name, Object.keys(inputs))
        : invalidInput(compiler, name, spec, entry)
    if (complaint !== undefined) complain(compiler, at ?? given.node.range, complaint)
    else if (spec?.type === 'duration') checkUnit(compiler, entry.node)
  }
  for (const [name, spec] of Object.entries(inputs)) {
    if (!spec.required || entries.has(name)) continue
    const hint = spec.description === '' ? undefined : `${name}: ${spec.description}`
    complain(compiler, given.node.range, { code: 'MISSING', message: `"${name}" is missing.`, hint })
  }
}

/** Checks an input of a call: a literal by its value and an expression by its type. */
function invalidInput(
  compiler: Compiler,
  name: string,
  spec: InputSpec,
  { template, type, broken }: CompiledTemplate,
): ProblemDetails | undefined {
  if (broken === true) return undefined
  if (template.kind !== 'literal') return wrongType(compiler, name, spec, type)
  if (template.value === null) {
    const message = `"${name}" is required and cannot be null.`
    return spec.required ? { code: 'WRONG_VALUE', message } : undefined
  }
  const checked = checkValue(spec, template.value)
  return checked.ok ? undefined : { code: 'WRONG_VALUE', message: `"${name}" ${checked.message}.` }
}

function wrongType(
  compiler: Compiler,
  name: string,
  spec: InputSpec,
  type: Type,
): ProblemDetails | undefined {
  const code = 'WRONG_TYPE'
  if (type.kind === 'nullable' && spec.required) {
    const hint = 'Use x == null ? … : x, or make the input optional.'
    return { code, message: `"${name}" is required, but this may be null.`, hint }
  }
  const given = notNull(type)
  const isOutput = spec.type === 'output' && sameType(given, inputType(compiler, { ...spec, required: true }))
  if (isOutput || isAssignable(spec, given)) return undefined
  return { code, message: `"${name}" must be ${expectedValue(spec)}, not ${typeText(type)}.` }
}

function isAssignable({ type: wanted, required }: InputSpec, type: Type): boolean {
  if (type.kind === 'dyn') return true
  if (type.kind === 'null') return !required
  if (wanted === 'output') return false
  if (wanted === 'integer') return type.kind === 'int'
  if (wanted === 'map') return type.kind === 'map' || type.kind === 'object'
  if (wanted === 'boolean') return type.kind === 'bool'
  if (wanted === 'list') return mayBeTexts(type)
  if (wanted === 'hosts') return mayBeTexts(type) || type.kind === 'string'
  const isAmount = wanted === 'duration' || wanted === 'bytes'
  return type.kind === 'string' || (isAmount && type.kind === 'int')
}
