import { scopeAfter } from './absent.ts'
import { compileAround } from './compile-around.ts'
import { approveBody, manualBody } from './compile-asking.ts'
import { gateBody, usesBody } from './compile-call.ts'
import { callBody } from './compile-callee.ts'
import { compileCondition } from './compile-expression.ts'
import { notifyBody } from './compile-notify.ts'
import { parallelBody } from './compile-parallel.ts'
import { assertBody, forEachBody, groupBody, setBody } from './compile-plain.ts'
import { waitBody } from './compile-wait.ts'
import { complain, originOf, type BlockContext, type Compiler, type TypeScope } from './compiler.ts'
import { parseDuration } from '../util/duration.ts'
import type { RetrySpec, Step } from '../program/program.ts'
import type { StepKind, StepSource } from './runbook-schema.ts'
import { placeAt, type Range } from '../yaml/source.ts'
import { readStep, type ReadStep } from './step-kind.ts'
import {
  durationOf,
  optionalText,
  rejectKey,
  type CommonFields,
  type CompiledSteps,
  type StepBody,
  type CompileContext,
} from './step-site.ts'
import { dyn } from '../expression/types.ts'
import { childOf, entryOf, itemsOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

/** Collects the ids of all steps in a list, including nested ones, and reports duplicates. */
export function collectIds(compiler: Compiler, list: YamlNode | undefined): void {
  for (const step of itemsOf(list)) {
    const id = stringIn(step, 'id')
    if (id !== undefined) collectId(compiler, id, childOf(step, 'id')?.range ?? step.range)
    for (const inner of ['steps', 'parallel', 'undo', 'rescue', 'always'])
      collectIds(compiler, childOf(step, inner))
  }
}

function collectId(compiler: Compiler, id: string, range: Range): void {
  const first = compiler.ids.get(id)
  if (first === undefined) {
    compiler.ids.set(id, range)
    return
  }
  const { line } = placeAt(compiler.source, first.start)
  const message = `The step in line ${line} already has the id "${id}".`
  complain(compiler, range, { code: 'DUPLICATE_ID', message })
}

/** Compiles a list of steps. Each step can read the outputs of those before it. */
export function compileSteps(
  compiler: Compiler,
  scope: TypeScope,
  list: YamlNode | undefined,
  block: BlockContext,
  first = 0,
): CompiledSteps {
  let after = scope
  let changes = false
  const steps = itemsOf(list).flatMap((node, index) => {
    const read = readStep(compiler, node)
    if (read === undefined) {
      after = withUnknownOutputs(after, node)
      return []
    }
    if (compiler.path.length > 1) compiler.shared.calledSteps++
    const key = `${block.prefix}${read.source.id ?? `${read.kind}-${first + index + 1}`}`
    const compileInner: CompileContext['compileInner'] = (...inner) => compileSteps(compiler, ...inner)
    const compiled = compileStep({ compiler, scope: after, block, node, key, compileInner }, read)
    after = compiled.scope
    changes ||= compiled.changes
    return compiled.step === undefined ? [] : [compiled.step]
  })
  return { steps, scope: after, changes }
}

/** Allows any use of the outputs of an invalid step, so that its errors do not cause others. */
function withUnknownOutputs(scope: TypeScope, node: YamlNode): TypeScope {
  const id = stringIn(node, 'id')
  return id === undefined ? scope : { ...scope, steps: { ...scope.steps, [id]: dyn } }
}

interface CompiledStep {
  readonly step: Step | undefined
  readonly scope: TypeScope
  readonly changes: boolean
}

function compileStep(context: CompileContext, read: ReadStep): CompiledStep {
  const { compiler, scope, block, node, key } = context
  const ifNode = childOf(node, 'if')
  const condition = ifNode && compileCondition(context, ifNode)
  const body = compileBody(context, read)
  const { changes: rescueChanges, ...around } = compileAround(context, body)
  const changes = body.changes || rescueChanges
  const undo = compileUndo(context, { ...body, changes })
  checkNoReturn(context)
  const common: CommonFields = {
    key,
    at: originOf(compiler, node.range.start),
    onFailure: read.source.onFailure,
    skippable: read.source.skippable,
    ...(read.source.id !== undefined && { id: read.source.id }),
    ...optionalText(context, 'name'),
    ...(block.ignoreUndo ? {} : optionalText(context, 'noReturn')),
    ...(condition !== undefined && { if: condition }),
    ...timing(context, read),
    ...(undo !== undefined && { undo }),
    ...around,
  }
  const step: Step | undefined = body.fields === undefined ? undefined : { ...common, ...body.fields }
  return { step, scope: scopeAfter(scope, body.scope, read), changes }
}

function timing(
  context: CompileContext,
  read: ReadStep,
): { readonly timeoutMs?: number; readonly retry?: RetrySpec } {
  if (read.kind !== 'uses' && read.kind !== 'gate') return {}
  const { timeout, retry } = read.source
  // The timeout of a gate limits the gate as a whole, and is compiled with it.
  const timeoutMs = read.kind === 'gate' ? undefined : durationOf(context, 'timeout', timeout)
  return {
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(retry === undefined
      ? {}
      : {
          retry: {
            attempts: retry.attempts,
            intervalMs: parseDuration(retry.interval) ?? 0,
            backoff: retry.backoff,
          },
        }),
  }
}

const bodies: {
  readonly [Kind in StepKind]: (context: CompileContext, source: StepSource[Kind]) => StepBody
} = {
  uses: usesBody,
  gate: gateBody,
  assert: assertBody,
  forEach: forEachBody,
  steps: groupBody,
  parallel: parallelBody,
  set: setBody,
  approve: approveBody,
  manual: manualBody,
  call: callBody,
  wait: waitBody,
  notify: notifyBody,
}

const compileBody = <Kind extends StepKind>(context: CompileContext, read: ReadStep<Kind>): StepBody =>
  bodies[read.kind](context, read.source)

function compileUndo(context: CompileContext, body: StepBody): readonly Step[] | undefined {
  const { node, block, key, compileInner } = context
  const undo = childOf(node, 'undo')
  if (undo === undefined || block.ignoreUndo) return undefined
  if (block.inUndo) {
    const message = 'Steps inside "undo" cannot have "undo" themselves.'
    rejectKey(context, 'undo', { code: 'STEP_KEY', message })
  } else if (!body.changes) {
    const message = 'This step changes nothing, so there is nothing to undo.'
    rejectKey(context, 'undo', { code: 'NOTHING_TO_UNDO', message })
  }
  const inner: BlockContext = { prefix: `${key}/undo/`, inUndo: true, ignoreUndo: false }
  return compileInner(body.scope, undo, inner).steps
}

function checkNoReturn(context: CompileContext): void {
  const { block, node } = context
  if (block.ignoreUndo) return
  const code = 'NO_RETURN'
  if (block.inUndo)
    rejectKey(context, 'noReturn', { code, message: 'Steps inside "undo" cannot have "noReturn".' })
  else if (entryOf(node, 'undo') !== undefined)
    rejectKey(context, 'noReturn', { code, message: 'A step cannot have both "undo" and "noReturn".' })
}
