import { scopeAfter } from './absent.ts'
import { compileAround } from './compile-around.ts'
import { approveBody, askBody, manualBody, withAdvance } from './compile-asking.ts'
import { gateBody, usesBody } from './compile-call.ts'
import { callBody } from './compile-callee.ts'
import { compileCondition } from './compile-expression.ts'
import { parallelBody } from './compile-parallel.ts'
import { endBody, switchBody } from './compile-choice.ts'
import { forEachBody, repeatBody } from './compile-loop.ts'
import { assertBody, groupBody, setBody, notifyBody } from './compile-plain.ts'
import { compileDuration, waitBody } from './compile-wait.ts'
import { complain, type BlockContext, type Compiler, type TypeScope } from './compiler.ts'
import { warnOfOnFailure } from './no-effect.ts'
import { checkScripts } from './script-problems.ts'
import { warnOfRejection } from './rejections.ts'
import { parseDuration } from '../util/duration.ts'
import type { Step } from '../program/program.ts'
import type { StepKind, StepSource } from './runbook-schema.ts'
import { placeAt, type Range } from '../yaml/source.ts'
import { readStep, type ReadStep } from './step-kind.ts'
import {
  durationOf,
  listsIn,
  ownFields,
  rejectKey,
  type CommonFields,
  type CompiledSteps,
  type StepBody,
  type CompileContext,
  withOutputs,
} from './step-site.ts'
import { dyn } from '../expression/types.ts'
import { childOf, entriesOf, entryOf, itemsOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'
import { templateIn } from './compile-template.ts'

/** Collects the ids of all steps in a list, including nested ones, and reports duplicates. */
export function collectIds(compiler: Compiler, list: YamlNode | undefined): void {
  for (const step of itemsOf(list)) {
    const id = stringIn(step, 'id')
    if (id !== undefined) collectId(compiler, id, childOf(step, 'id')?.range ?? step.range)
    for (const inner of [...listsIn(step), childOf(step, 'undo')]) collectIds(compiler, inner)
  }
}

function collectId(compiler: Compiler, id: string, range: Range): void {
  const first = compiler.ids.get(id)
  if (first === undefined) {
    compiler.ids.set(id, range)
    return
  }
  const { line } = placeAt(compiler.source, first.start)
  const message = `The step on line ${line} already has the id "${id}".`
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
      // Allow any use of the outputs of an invalid step, so that its errors do not cascade.
      after = withOutputs(after, stringIn(node, 'id'), dyn)
      return []
    }
    if (compiler.path.length > 1) compiler.shared.calledSteps++
    const key = `${block.prefix}${stringIn(node, 'id') ?? `${read.kind}-${first + index + 1}`}`
    const compileInner: CompileContext['compileInner'] = (...inner) => compileSteps(compiler, ...inner)
    const compiled = compileStep({ compiler, scope: after, block, node, key, compileInner }, read)
    after = compiled.scope
    changes ||= compiled.changes
    return compiled.steps
  })
  return { steps, scope: after, changes }
}

function compileStep(context: CompileContext, read: ReadStep): CompiledSteps {
  const { block, node } = context
  const ifNode = childOf(node, 'if')
  const condition = ifNode && compileCondition(context, ifNode)
  const body = compileBody(context, read)
  const { rescue, always } = compileAround(context, body)
  const changes = body.changes || rescue?.changes === true
  const undo = compileUndo(context, { ...body, changes })
  checkNoReturn(context)
  warnOfOnFailure(context, node, read.kind)
  const isSingle = ['uses', 'call', 'manual'].includes(read.kind)
  if (block.inChecks && isSingle && body.changes && context.compiler.problems.length === 0)
    complainOfChange(context)
  const common: CommonFields = {
    ...ownFields(context),
    ...defined({
      id: stringIn(node, 'id'),
      name: templateIn(context, node, 'name'),
      noReturn: block.ignoreUndo ? undefined : templateIn(context, node, 'noReturn'),
      if: condition,
    }),
    ...timing(context, read),
    ...defined({ undo, rescue: rescue?.steps, always: always?.steps }),
  }
  const step = body.fields && withAdvance(context, { ...common, ...body.fields })
  if (step !== undefined) warnOfRejection(context, step)
  if (step !== undefined) checkScripts(context, node, step)
  return { steps: step ? [step] : [], scope: scopeAfter(context, body.scope, read.kind), changes }
}

function complainOfChange({ compiler, node }: CompileContext): void {
  const message = 'This step may make changes, but "checks" must be read-only.'
  complain(compiler, node.range, { code: 'EFFECT_HERE', message, hint: 'Move it to "steps".' })
}

function timing(context: CompileContext, read: ReadStep): Pick<Step, 'timeoutMs' | 'timeout' | 'retry'> {
  if (read.kind !== 'uses' && read.kind !== 'gate') return {}
  const { timeout, retry } = read.source
  // A gate's timeout applies to the whole gate and is compiled with it.
  const timeoutMs = read.kind === 'gate' ? undefined : durationOf(context, 'timeout', timeout)
  const isComputed = timeout?.includes('${{') === true
  return defined({
    timeoutMs,
    timeout: isComputed ? compileDuration(context, childOf(context.node, 'timeout'), 'timeout') : undefined,
    retry: retry && {
      attempts: retry.attempts,
      intervalMs: parseDuration(retry.interval) ?? 0,
      backoff: retry.backoff,
    },
  })
}

const bodies: {
  readonly [Kind in StepKind]: (context: CompileContext, source: StepSource[Kind]) => StepBody
} = {
  uses: usesBody,
  gate: gateBody,
  assert: assertBody,
  forEach: forEachBody,
  repeat: repeatBody,
  switch: switchBody,
  end: endBody,
  phase: misplacedPhase,
  steps: groupBody,
  parallel: parallelBody,
  set: setBody,
  approve: approveBody,
  manual: manualBody,
  ask: askBody,
  call: callBody,
  wait: waitBody,
  notify: notifyBody,
}

function misplacedPhase(context: CompileContext): StepBody {
  const message = 'Phases are allowed only in the top-level "steps" list.'
  rejectKey(context, 'phase', {
    code: 'STEP_KEY',
    message,
    hint: 'Use a group with "name" and "steps" instead.',
  })
  return { fields: undefined, scope: context.scope, changes: false }
}

const compileBody = <Kind extends StepKind>(context: CompileContext, read: ReadStep<Kind>): StepBody =>
  bodies[read.kind](context, read.source)

function compileUndo(context: CompileContext, body: StepBody): readonly Step[] | undefined {
  const { node, block, key, compileInner } = context
  const undo = childOf(node, 'undo')
  if (undo === undefined) return undefined
  if (block.ignoreUndo) {
    // The ignored steps may be the only ones that use an input.
    context.compiler.unusedInputs.clear()
    return undefined
  }
  if (block.inUndo) {
    const message = 'Steps inside "undo" cannot have "undo" themselves.'
    rejectKey(context, 'undo', { code: 'STEP_KEY', message })
  } else if (!body.changes) {
    const message = 'This step changes nothing, so there is nothing to undo.'
    rejectKey(context, 'undo', { code: 'NOTHING_TO_UNDO', message })
  }
  const given = [...entriesOf(childOf(node, 'with')), ...(block.given ?? [])]
  const inner: BlockContext = {
    prefix: `${key}/undo/`,
    inUndo: true,
    ignoreUndo: false,
    cannotEnd: true,
    given,
  }
  return compileInner(body.scope, undo.kind === 'scalar' ? usesOnly(undo) : undo, inner).steps
}

/** Returns a list with a single step that runs the named action. */
function usesOnly(value: YamlNode): YamlNode {
  const { range } = value
  return {
    kind: 'list',
    range,
    items: [{ kind: 'map', range, entries: [{ key: 'uses', keyRange: range, value }] }],
  }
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
