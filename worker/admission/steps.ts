import { render } from '../../dsl/expression/expression.ts'
import type { GateStep, Json, Program, Quorum, Step, Template, UsesStep } from '../../dsl/program/program.ts'
import { hooksOf } from '../../dsl/program/hooks.ts'
import { cached } from '../../dsl/util/cached.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { isJsonList, isJsonMap, own } from '../../dsl/util/json.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'

/** A program step that calls an action. */
export interface CallSite {
  readonly step: UsesStep | GateStep
  readonly quorum: Quorum
  /** True if the step is inside an `undo` or `always` block, or a hook. */
  readonly isRepair: boolean
  /** The runbook, and those that it calls on the way to the step. */
  readonly runbooks: readonly string[]
}

const sitesOf = cached((program: Program): ReadonlyMap<string, CallSite> => {
  const visit = (some: readonly Step[] = [], around: Omit<CallSite, 'step'>): readonly CallSite[] =>
    some.flatMap((step) => [
      ...(step.kind === 'uses' || step.kind === 'gate' ? [{ ...around, step }] : []),
      ...('steps' in step
        ? visit(step.steps, {
            ...around,
            ...(step.kind === 'call' && { quorum: step.quorum, runbooks: [...around.runbooks, step.call] }),
          })
        : []),
      ...visit(step.rescue, around),
      ...visit([...(step.undo ?? []), ...(step.always ?? [])], { ...around, isRepair: true }),
    ])
  const { name, steps, quorum } = program
  const ofHooks = hooksOf(program).flatMap((hook) =>
    visit(hook.program?.steps, { quorum: 'kept', isRepair: true, runbooks: [hook.name] }).map(
      (site) => [`${hook.key}/${site.step.key}`, site] as const,
    ),
  )
  const own = visit(steps, { quorum, isRepair: false, runbooks: [name] })
  return new Map([...own.map((site) => [site.step.key, site] as const), ...ofHooks])
})

/**
 * Finds the step that a request claims to come from. Returns undefined unless the action, the quorum and all literal
 * inputs match the program. The inputs listed in `unknown` can be missing.
 */
export function findCallSite(
  program: Program,
  action: string,
  request: Pick<ActionRequest, 'step' | 'with' | 'quorum'>,
  unknown: readonly string[] = [],
): CallSite | undefined {
  const site = sitesOf(program).get(request.step.replaceAll(/\[[^\]]*\]/g, ''))
  if (site === undefined) return undefined
  const { step, quorum } = site
  const entries = Object.fromEntries(Object.entries(step.with).filter(([name]) => !unknown.includes(name)))
  const isSame =
    (step.kind === 'uses' ? step.uses : step.gate) === action && (request.quorum ?? 'kept') === quorum
  return isSame && mayRender({ kind: 'map', entries }, request.with) ? site : undefined
}

/** True if the template could evaluate to this value. */
function mayRender(template: Template, value: Json | undefined): boolean {
  if (value === undefined) return false
  switch (template.kind) {
    case 'literal':
      return canonicalText([template.value]) === canonicalText([value])
    case 'expression':
      return true
    case 'file':
    case 'text': {
      if (template.parts.every((part) => typeof part === 'string')) return value === render(template, {})
      const [first, last] = [template.parts[0], template.parts.at(-1)].map((part) =>
        typeof part === 'string' ? part : '',
      )
      return typeof value === 'string' && value.startsWith(first ?? '') && value.endsWith(last ?? '')
    }
    case 'list':
      return (
        isJsonList(value) &&
        value.length === template.items.length &&
        template.items.every((item, at) => mayRender(item, value[at]))
      )
    case 'map': {
      const entries = Object.entries(template.entries)
      return (
        isJsonMap(value) &&
        Object.keys(value).length === entries.length &&
        entries.every(([name, entry]) => mayRender(entry, own(value, name)))
      )
    }
  }
}
