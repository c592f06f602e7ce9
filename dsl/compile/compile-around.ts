import { leaveScope, mayBeMissing } from './absent.ts'
import type { ActionSpec } from '../program/action-spec.ts'
import type { BlockContext, TypeScope } from './compiler.ts'
import type { Step } from '../program/program.ts'
import type { ProblemDetails } from '../yaml/source.ts'
import { rejectKey, type StepBody, type CompileContext } from './step-site.ts'
import { objectType, text, type Type } from '../expression/types.ts'
import { childOf, stringIn } from '../yaml/yaml-node.ts'

/** Compiles `rescue` and `always`, and reports what is not allowed inside them and in parallel steps. */

interface Around {
  readonly rescue?: readonly Step[]
  readonly always?: readonly Step[]
  /** True if a step in `rescue` has an effect. */
  readonly changes: boolean
}

/** The type of the variable `failure` in `rescue`. */
const failure = objectType('failure', { message: text, step: text, summary: text, kind: text, code: text })

export function compileAround(context: CompileContext, body: StepBody): Around {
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
  return {
    ...(rescuing !== undefined && { rescue: rescuing.steps }),
    ...(closing !== undefined && { always: closing.steps }),
    changes: rescuing?.changes === true,
  }
}

/** The scope of `rescue` or `always`: that before the step, with one more variable. */
function withLocal(
  { scope }: CompileContext,
  body: StepBody,
  local: Readonly<Record<string, Type>>,
  reason: string,
): TypeScope {
  const outer = leaveScope(scope, body.scope, mayBeMissing(reason))
  return { ...outer, locals: { ...outer.locals, ...local } }
}

/** Checks whether a step may have `rescue` or `always`. */
function checkAround(context: CompileContext, key: string): void {
  const { block, node } = context
  const ignoresFailure = key === 'rescue' && stringIn(node, 'onFailure') === 'continue'
  const message = block.inUndo
    ? `Steps inside "undo" cannot have "${key}". When one fails, a person decides.`
    : block.within === 'always'
      ? `Steps inside "always" cannot have "${key}". When one fails, the run notes the error and continues.`
      : ignoresFailure
        ? '"rescue" has no effect here, because "onFailure: continue" ignores the failure.'
        : undefined
  if (message !== undefined) rejectKey(context, key, { code: 'STEP_KEY', message })
}

/** A run asks one question at a time, and its steps are undone in the order in which they ran. */
function checkParallel(context: CompileContext): void {
  for (const key of ['approve', 'manual', 'ask'])
    rejectKey(context, key, {
      code: 'STEP_KEY',
      message: 'Parallel steps cannot ask a person, because a run asks only one question at a time.',
      hint: 'Move the step before or after the parallel steps.',
    })
  rejectKey(context, 'always', {
    code: 'STEP_KEY',
    message: 'Parallel steps cannot have "always": it would run while a person decides about another branch.',
    hint: 'Put "always" on the step that contains all of them.',
  })
  if (context.block.ignoreUndo) return
  rejectKey(context, 'noReturn', {
    code: 'NO_RETURN',
    message: 'Parallel steps cannot have "noReturn", because they have no order.',
    hint: 'Move the step before or after the parallel steps, or put "noReturn" on the step that contains all of them.',
  })
}

/** Steps in `always` are not undone, and nobody decides about them. */
function checkAlways(context: CompileContext): void {
  for (const key of ['approve', 'manual', 'ask']) {
    const message = 'Steps inside "always" cannot ask a person, because the run may have ended.'
    rejectKey(context, key, { code: 'STEP_KEY', message })
  }
  // A called runbook may have these keys. They are ignored.
  if (context.block.ignoreUndo) return
  for (const key of ['undo', 'noReturn', 'onFailure', 'skippable']) {
    const message = `Steps inside "always" cannot have "${key}": they are not undone, and nobody decides about their failures.`
    rejectKey(context, key, { code: 'STEP_KEY', message })
  }
}

/** Explains why an action with a harmful effect is not allowed in this place. */
export function effectNotAllowed(
  { block, compiler }: CompileContext,
  { name, effect }: ActionSpec,
): ProblemDetails | undefined {
  if (block.within === undefined || (effect !== 'disrupt' && effect !== 'destroy')) return undefined
  // Without a quorum, nothing serves that a second member could interrupt.
  if (block.within === 'parallel' && effect === 'disrupt' && compiler.quorum === 'lost') return undefined
  // A run without a cluster disrupts no member. A called runbook may be part of a run with one.
  const isWithoutCluster =
    compiler.path.length === 1 && block.given?.some(({ key }) => key === 'cluster') !== true
  if (block.within === 'parallel' && effect === 'disrupt' && isWithoutCluster) return undefined
  const code = 'EFFECT_HERE'
  const start = `"${name}" may ${effect} something, which is not allowed in`
  if (block.within === 'always') {
    const reason = 'it would run after a cancel or a failure, without a decision by a person'
    return { code, message: `${start} "always": ${reason}.` }
  }
  const hint = 'Run it before or after the parallel steps, or in a forEach without "maxParallel".'
  return { code, message: `${start} parallel steps: two members could be down at once.`, hint }
}
