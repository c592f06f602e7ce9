import { leaveScope, mayBeMissing } from './absent.ts'
import type { ActionSpec } from '../program/action-spec.ts'
import type { BlockContext, TypeScope } from './compiler.ts'
import type { ProblemDetails } from '../yaml/source.ts'
import { rejectKey, type StepBody, type CompileContext } from './step-site.ts'
import { objectType, text, type Type } from '../expression/types.ts'
import { childOf, stringIn } from '../yaml/yaml-node.ts'

/** Compiles `rescue` and `always`, and reports what is not allowed inside them and in parallel steps. */

/** The type of the `failure` variable in `rescue`. */
const failure = objectType('failure', { message: text, step: text, summary: text, kind: text, code: text })

export function compileAround(context: CompileContext, body: StepBody) {
  const { node, block, key, compileInner } = context
  if (block.within === 'parallel') checkParallel(context)
  if (block.within === 'always') checkAlways(context)
  for (const name of ['rescue', 'always']) checkAround(context, name)
  const [rescue, always] = [childOf(node, 'rescue'), childOf(node, 'always')]
  const inner = (name: string): BlockContext => ({ ...block, prefix: `${key}/${name}/` })
  const failed = 'the rescued step failed'
  const ended = 'the step may have ended early'
  const rescuing =
    rescue && compileInner(withLocal(context, body, { failure }, failed), rescue, inner('rescue'))
  const closing =
    always &&
    compileInner(withLocal(context, body, { outcome: text }, ended), always, {
      ...inner('always'),
      within: 'always',
      cannotEnd: true,
    })
  return { rescue: rescuing, always: closing }
}

/** Returns the scope of `rescue` or `always`: the scope before the step, plus one variable. */
function withLocal(
  { scope }: CompileContext,
  body: StepBody,
  local: Readonly<Record<string, Type>>,
  reason: string,
): TypeScope {
  const outer = leaveScope(scope, body.scope, mayBeMissing(reason))
  return { ...outer, locals: { ...outer.locals, ...local } }
}

/** Checks whether a step can have `rescue` or `always`. */
function checkAround(context: CompileContext, key: string): void {
  const { block, node } = context
  const ignoresFailure = key === 'rescue' && stringIn(node, 'onFailure') === 'continue'
  const message = block.inUndo
    ? `Steps inside "undo" cannot have "${key}". If one fails, an operator decides what to do.`
    : block.within === 'always'
      ? `Steps inside "always" cannot have "${key}". If one fails, the run records the error and continues.`
      : ignoresFailure
        ? '"rescue" has no effect here, because "onFailure: continue" ignores the failure.'
        : undefined
  if (message !== undefined) rejectKey(context, key, { code: 'STEP_KEY', message })
}

/**
 * Reports keys that parallel steps cannot have. A run asks one question at a time, and rollback needs a fixed order.
 */
function checkParallel(context: CompileContext): void {
  for (const key of ['approve', 'manual', 'ask'])
    rejectKey(context, key, {
      code: 'STEP_KEY',
      message: 'Parallel steps cannot prompt a user, because a run asks only one question at a time.',
      hint: 'Move the step before or after the parallel steps.',
    })
  rejectKey(context, 'always', {
    code: 'STEP_KEY',
    message:
      'Parallel steps cannot have "always": it would run while another branch is waiting for a decision.',
    hint: 'Put "always" on the step that contains all of them.',
  })
  if (context.block.ignoreUndo) return
  rejectKey(context, 'noReturn', {
    code: 'NO_RETURN',
    message: 'Parallel steps cannot have "noReturn", because they have no order.',
    hint: 'Move the step before or after the parallel steps, or put "noReturn" on the step that contains all of them.',
  })
}

/** Reports keys that are not allowed in `always`. Steps in `always` are never undone and never wait for a decision. */
function checkAlways(context: CompileContext): void {
  for (const key of ['approve', 'manual', 'ask']) {
    const message = 'Steps inside "always" cannot prompt a user, because the run may already have finished.'
    rejectKey(context, key, { code: 'STEP_KEY', message })
  }
  // A called runbook may have these keys. They are ignored.
  if (context.block.ignoreUndo) return
  for (const key of ['undo', 'noReturn', 'onFailure', 'skippable']) {
    const message = `Steps inside "always" cannot have "${key}": they are never undone, and their failures never wait for a decision.`
    rejectKey(context, key, { code: 'STEP_KEY', message })
  }
}

/** Explains why a disruptive or destructive action is not allowed in `always` or in parallel steps. */
export function effectNotAllowed(
  { block, compiler }: CompileContext,
  { name, effect }: ActionSpec,
): ProblemDetails | undefined {
  if (block.within === undefined || (effect !== 'disrupt' && effect !== 'destroy')) return undefined
  // Without quorum the cluster is not serving, so disrupting a second member interrupts nothing.
  if (block.within === 'parallel' && effect === 'disrupt' && compiler.quorum === 'lost') return undefined
  // A run without a cluster cannot disrupt a member. A called runbook, however, may inherit its caller's cluster.
  const isWithoutCluster =
    compiler.path.length === 1 && block.given?.some(({ key }) => key === 'cluster') !== true
  if (block.within === 'parallel' && effect === 'disrupt' && isWithoutCluster) return undefined
  const code = 'EFFECT_HERE'
  const start = `"${name}" has the effect "${effect}", which is not allowed in`
  if (block.within === 'always') {
    const reason = 'it would run after a cancellation or failure without an operator decision'
    return { code, message: `${start} "always": ${reason}.` }
  }
  const hint = 'Run it before or after the parallel steps, or in a forEach without "maxParallel".'
  return { code, message: `${start} parallel steps: two members could be down at once.`, hint }
}
