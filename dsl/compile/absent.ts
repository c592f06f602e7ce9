import type { Absence, TypeScope } from './compiler.ts'
import type { StepKind } from './runbook-schema.ts'
import { ownFields, type CompileContext } from './step-site.ts'
import { childOf, entryOf } from '../yaml/yaml-node.ts'

/** Returns the scope after a step. If the step might not have run, the values defined inside it cannot be read. */
export function scopeAfter(context: CompileContext, inner: TypeScope, kind: StepKind): TypeScope {
  const reason = whyAbsent(context, kind)
  return reason === undefined ? inner : leaveScope(context.scope, inner, mayBeMissing(reason))
}

export const mayBeMissing =
  (reason: string) =>
  (path: string): Absence => ({
    message: `${path} may be missing: ${reason}.`,
    hint: 'Read it only where the step is certain to have run, or "set" a default before the step and update that variable where the step runs.',
  })

function whyAbsent(context: CompileContext, kind: StepKind): string | undefined {
  const step = kind === 'steps' || kind === 'forEach' || kind === 'parallel' ? 'the group' : 'the step'
  const { skippable, onFailure } = ownFields(context)
  if (entryOf(context.node, 'if')) return `${step} has an "if"`
  if (entryOf(childOf(context.node, 'approve'), 'inAdvance')) return `${step} may be approved in advance`
  const approve = childOf(context.node, 'approve')
  if (entryOf(approve, 'whenRequired') ?? (entryOf(approve, 'covers') && entryOf(approve, 'consequences')))
    return `${step} may not need to ask`
  if (entryOf(context.node, 'rescue')) return `${step} may fail and be rescued`
  if (skippable) return `${step} may be skipped`
  return onFailure === 'continue' ? `${step} may fail while the run continues` : undefined
}

/** Returns the outer scope, with a reason for each inner value that can no longer be read. */
export function leaveScope(
  before: TypeScope,
  inner: TypeScope,
  reason: (path: string) => Absence,
): TypeScope {
  const paths = [
    ...Object.keys(inner.steps).flatMap((id) => (Object.hasOwn(before.steps, id) ? [] : [`steps.${id}`])),
    ...Object.keys(inner.vars).flatMap((name) => (Object.hasOwn(before.vars, name) ? [] : [`vars.${name}`])),
  ]
  const absent = Object.fromEntries(paths.map((path) => [path, reason(path)]))
  return { ...before, absent: { ...before.absent, ...inner.absent, ...absent } }
}
