import type { Absence, TypeScope } from './compiler.ts'
import type { StepKind } from './runbook-schema.ts'
import { ownFields, type CompileContext } from './step-site.ts'
import { childOf, entryOf } from '../yaml/yaml-node.ts'

/** The scope after a step. Values from inside a step that may not have run cannot be read. */
export function scopeAfter(context: CompileContext, inner: TypeScope, kind: StepKind): TypeScope {
  const reason = whyAbsent(context, kind)
  return reason === undefined ? inner : leaveScope(context.scope, inner, mayBeMissing(reason))
}

export const mayBeMissing =
  (reason: string) =>
  (path: string): Absence => ({
    message: `${path} may be missing: ${reason}.`,
    hint: 'Read it where the step surely ran, or "set" a variable before it and again beside it.',
  })

function whyAbsent(context: CompileContext, kind: StepKind): string | undefined {
  const step = kind === 'steps' || kind === 'forEach' || kind === 'parallel' ? 'the group' : 'the step'
  const { skippable, onFailure } = ownFields(context)
  if (entryOf(context.node, 'if')) return `${step} has an "if"`
  if (entryOf(childOf(context.node, 'approve'), 'inAdvance')) return `${step} may be approved in advance`
  if (entryOf(context.node, 'rescue')) return `${step} may fail and be rescued`
  if (skippable) return `${step} may be skipped`
  return onFailure === 'continue' ? `${step} may fail while the run continues` : undefined
}

/** The outer scope, with a reason for each value of the inner scope that cannot be read any more. */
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
