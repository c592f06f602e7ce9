import { variablesOf, type ScopeContext, warn } from './compiler.ts'
import type { StepKind } from './runbook-schema.ts'
import { type Type, notNull } from '../expression/types.ts'
import { own } from '../util/json.ts'
import type { Range } from '../yaml/source.ts'
import { entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'

/** Warnings about constructs that are valid but do not do what the author expects. */

export function warnOfOnFailure({ compiler }: ScopeContext, node: YamlNode, kind: StepKind): void {
  const entry = entryOf(node, 'onFailure')
  if (entry === undefined || stringIn(node, 'onFailure') === 'pause') return
  // A step with `rescue` gets no warning, because `onFailure` applies to the steps in `rescue`.
  if (!['steps', 'forEach', 'parallel'].includes(kind) || entryOf(node, 'rescue') !== undefined) return
  const message =
    'This "onFailure" does not apply to the nested steps, only to errors in the "if" or list of this step.'
  const hint = 'Set it on the nested steps or their phase, or use "rescue".'
  warn(compiler, entry.keyRange, { code: 'NO_EFFECT', message, hint })
}

export function warnOfHas(context: ScopeContext, source: string, range: Range): void {
  for (const [, path = ''] of source.matchAll(/\bhas\(\s*([\w.]+)\s*\)/g)) {
    const [root = '', ...fields] = path.split('.')
    const type = fields.reduce(fieldOf, own(variablesOf(context.scope), root))
    if (type?.kind !== 'nullable') continue
    const message = `has(${path}) is true even if the value is null.`
    warn(context.compiler, range, { code: 'NO_EFFECT', message, hint: `Use ${path} != null instead.` })
  }
}

function fieldOf(owner: Type | undefined, name: string): Type | undefined {
  const type = owner && notNull(owner)
  return type?.kind === 'object' ? own(type.fields, name) : undefined
}
