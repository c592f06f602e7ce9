import type { Type } from '../expression/types.ts'
import type { Template } from '../program/program.ts'
import type { Checked } from '../yaml/problem.ts'
import { sourceOf } from '../yaml/source.ts'
import type { ScalarNode } from '../yaml/yaml-node.ts'
import { compileExpression } from './compile-expression.ts'
import { compileTemplate } from './compile-template.ts'
import { Compiler, type Shared, type TypeScope } from './compiler.ts'

/** Compiles a bare expression, or a text with `${{ }}`, outside a runbook. `name` stands for the file in problems. */
export function compileSnippet(
  name: string,
  text: string,
  scope: TypeScope,
): Checked<{ readonly template: Template; readonly type: Type }> {
  const shared: Shared = {
    catalogue: new Map(),
    library: new Map(),
    warnings: [],
    checked: new WeakMap(),
    callees: new Map(),
    calledSteps: 0,
    compileCallee: () => undefined,
  }
  const context = { compiler: new Compiler(sourceOf(name, text), shared, [], 'kept'), scope }
  const node: ScalarNode = {
    kind: 'scalar',
    style: 'plain',
    value: text,
    range: { start: 0, end: text.length },
  }
  const compiled = text.includes('${{')
    ? compileTemplate(context, node)
    : compileExpression(context, node, { text: 'a value', accepts: () => true })
  const { problems } = context.compiler
  if (compiled === undefined || problems.length > 0) return { ok: false, problems }
  const template: Template =
    'template' in compiled ? compiled.template : { kind: 'expression', expression: compiled.expression }
  return { ok: true, value: { template, type: compiled.type }, warnings: shared.warnings }
}
