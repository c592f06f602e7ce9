import { compileItems } from './compile-items.ts'
import { leaveScope } from './absent.ts'
import { compileCondition } from './compile-expression.ts'
import { parallelBlock } from './compile-parallel.ts'
import { compileTemplate, templateIn } from './compile-template.ts'
import { complain, isNameTaken, type BlockContext, type TypeScope } from './compiler.ts'
import { withGiven } from './given-inputs.ts'
import type { Expression, Step, Template } from '../program/program.ts'
import { maxParallelSteps, type StepSource } from './runbook-schema.ts'
import { durationOf, ownFields, rejectKey, type CompileContext, type StepBody } from './step-site.ts'
import { dyn, typeText, type Type } from '../expression/types.ts'
import { childOf, entryOf } from '../yaml/yaml-node.ts'

/** Compiles `forEach` and `repeat`. Both compile to a `forEach`. */

export function forEachBody(context: CompileContext, source: StepSource['forEach']): StepBody {
  const { scope, node, key } = context
  const list = compileItems(context, childOf(node, 'forEach') ?? node)
  const atOnce = compileAtOnce(context, source)
  const batch = source.batch === undefined ? undefined : atOnce
  // A batched loop compiles to an outer loop over the batches and an inner parallel loop with the same name.
  const innerKey = batch === undefined ? key : `${key}/${key.slice(key.lastIndexOf('/') + 1)}`
  const prefix = `${innerKey}/`
  const block =
    atOnce === undefined ? { ...context.block, prefix } : parallelBlock(context.block, scope, prefix)
  const item = list?.type.kind === 'list' ? list.type.of : dyn
  const { steps, changes, scope: inner } = compileRound(context, source.as, item, block)
  const after = leaveScope(scope, inner, (path) => ({
    message: `${path} can be read only inside its forEach.`,
  }))
  if (list === undefined) return { fields: undefined, scope: after, changes }
  const loop = { kind: 'forEach', forEach: list.expression, as: source.as, steps } as const
  if (batch === undefined) return { fields: { ...loop, ...parallelFields(atOnce) }, scope: after, changes }
  const as = `_${source.as}`
  const forEach = { source: as, at: list.expression.at, roots: [as] }
  const ofBatch: Step = {
    ...ownFields(context),
    ...loop,
    key: innerKey,
    forEach,
    maxParallel: maxParallelSteps,
    ofBatch: true,
  }
  return { fields: { ...loop, as, batch, steps: [ofBatch] }, scope: after, changes }
}

function parallelFields(atOnce: Template | undefined) {
  if (atOnce === undefined) return {}
  return atOnce.kind === 'literal'
    ? { maxParallel: Number(atOnce.value) }
    : { maxParallel: maxParallelSteps, atMost: atOnce }
}

/** Compiles a loop's `batch` or `maxParallel`. Returns undefined if its items are processed sequentially. */
function compileAtOnce(context: CompileContext, { batch }: StepSource['forEach']): Template | undefined {
  const message = 'A loop cannot have both "batch" and "maxParallel".'
  if (batch !== undefined) rejectKey(context, 'maxParallel', { code: 'STEP_KEY', message })
  const entry = entryOf(context.node, 'batch') ?? entryOf(context.node, 'maxParallel')
  if (entry === undefined) return undefined
  const { template, type } = compileTemplate(context, entry.value)
  if (entry.value.kind === 'scalar' && type.kind === 'string')
    complain(context.compiler, entry.value.range, {
      code: 'WRONG_TYPE',
      message: `"${entry.key}" must be a number, not ${typeText(type)}.`,
      hint: 'Use a number or an expression such as ${{ inputs.serial }}.',
    })
  return template.kind === 'literal' && template.value === 1 ? undefined : template
}

export function repeatBody(context: CompileContext, source: StepSource['repeat']): StepBody {
  const { compiler, scope, node, key } = context
  const { repeat: most, as } = source
  const own = ownFields(context)
  const block = { ...context.block, prefix: `${key}/`, onFailure: own.onFailure }
  const inner = compileRound(context, as, { kind: 'int' }, block)
  const after = { scope: { ...inner.scope, locals: scope.locals }, changes: inner.changes }
  const untilNode = childOf(node, 'until')
  const afterRound = { compiler, scope: inner.scope }
  const until = untilNode && compileCondition(afterRound, untilNode)
  if (until === undefined) return { fields: undefined, ...after }
  const ofRound = (test: string): Expression => ({ source: `${as} ${test}`, at: own.at, roots: [as] })
  const everyMs = durationOf(context, 'every', source.every)
  const pause: readonly Step[] =
    everyMs === undefined
      ? []
      : [{ ...own, key: `${key}/wait-0`, kind: 'wait', if: ofRound('> 1'), waitMs: literal(everyMs) }]
  const otherwise =
    templateIn(afterRound, node, 'else') ?? literal(`After ${most} rounds, this is not true: ${until.source}`)
  const last: Step = {
    ...own,
    key: `${key}/assert-0`,
    kind: 'assert',
    name: literal('the last round has succeeded'),
    if: ofRound(`== ${most}`),
    assert: [{ that: until, else: otherwise }],
  }
  const rounds = Array.from({ length: most }, (_, index) => index + 1)
  const forEach = { source: JSON.stringify(rounds), at: own.at, roots: [] }
  return {
    fields: { kind: 'forEach', forEach, as, until, steps: [...pause, ...inner.steps, last] },
    ...after,
  }
}

const literal = (value: string | number): Template => ({ kind: 'literal', value })

/** Compiles a loop's steps, with the current item bound to `name`. */
function compileRound(context: CompileContext, name: string, item: Type, block: BlockContext) {
  const { compiler, node, compileInner } = context
  checkLoopName(context, name)
  const scope: TypeScope = { ...context.scope, locals: { ...context.scope.locals, [name]: item } }
  return compileInner(scope, childOf(node, 'steps'), withGiven(compiler, node, block))
}

function checkLoopName({ compiler, scope, node }: CompileContext, name: string): void {
  if (!isNameTaken(scope, name)) return
  const at = childOf(node, 'as') ?? childOf(node, 'forEach') ?? node
  const message = `The name "${name}" is already in use.`
  complain(compiler, at.range, { code: 'NAME_TAKEN', message, hint: 'Choose another name with "as".' })
}
