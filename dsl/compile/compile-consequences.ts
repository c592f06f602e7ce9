import { consequenceKinds } from '../program/consequence.ts'
import type { ConsequenceTemplate } from '../program/program.ts'
import { defined } from '../util/json.ts'
import { childOf, type MapNode, type YamlNode } from '../yaml/yaml-node.ts'
import { compileCondition } from './compile-expression.ts'
import { compileTemplate } from './compile-template.ts'
import { complain } from './compiler.ts'
import type { CompileContext } from './step-site.ts'

/** Compiles the `consequences` of an `approve` step. Each is a map, or an expression that returns one or a list. */
export function compileConsequences(
  context: CompileContext,
  node: YamlNode | undefined,
): readonly ConsequenceTemplate[] | undefined {
  if (node === undefined) return undefined
  return (node.kind === 'list' ? node.items : [node]).map((item) =>
    item.kind === 'map' ? written(context, item) : computed(context, item),
  )
}

function written(context: CompileContext, node: MapNode): ConsequenceTemplate {
  const entries = node.entries
    .filter(({ key }) => key !== 'if')
    .map(({ key, value }) => {
      const { template, type } = compileTemplate(context, value)
      const isWrongKind =
        key === 'kind' &&
        template.kind === 'literal' &&
        !consequenceKinds.some((one) => one === template.value)
      if (isWrongKind || (type.kind !== 'string' && type.kind !== 'dyn')) {
        const rule = key === 'kind' ? `one of ${consequenceKinds.join(', ')}` : 'a string'
        complain(context.compiler, value.range, { code: 'WRONG_VALUE', message: `"${key}" must be ${rule}.` })
      }
      return [key, template] as const
    })
  const condition = childOf(node, 'if')
  return {
    ...defined({ if: condition && compileCondition(context, condition) }),
    value: { kind: 'map', entries: Object.fromEntries(entries) },
  }
}

function computed(context: CompileContext, node: YamlNode): ConsequenceTemplate {
  const { template, type } = compileTemplate(context, node)
  const { kind } = type.kind === 'list' ? type.of : type
  if (kind !== 'object' && kind !== 'map' && kind !== 'dyn')
    complain(context.compiler, node.range, {
      code: 'WRONG_TYPE',
      message: 'A consequence must be a map with "kind" and "text", or an expression that returns such maps.',
      hint: 'For example, { kind: warning, text: the shop will be closed. }',
    })
  return { value: template }
}
