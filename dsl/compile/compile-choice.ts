import { leaveScope } from './absent.ts'
import { compileExpression, type TypedExpression } from './compile-expression.ts'
import { compileTemplate } from './compile-template.ts'
import { complain, originOf, type Compiler } from './compiler.ts'
import { withGiven } from './given-inputs.ts'
import type { Expression, Step } from '../program/program.ts'
import { ownFields, rejectKey, type CompileContext, type StepBody } from './step-site.ts'
import type { Type } from '../expression/types.ts'
import { didYouMean, listed } from '../util/near.ts'
import { childOf, entriesOf, entryOf, type YamlEntry } from '../yaml/yaml-node.ts'

/** Compiles the control flow steps `switch` and `end`. */

export function endBody(context: CompileContext): StepBody {
  const { compiler, scope, node, block } = context
  const message = '"end" is not allowed in "undo", "always" or parallel steps.'
  if (block.cannotEnd) rejectKey(context, 'end', { code: 'STEP_KEY', message })
  compiler.ends.push(scope)
  const { template } = compileTemplate(context, childOf(node, 'end') ?? node)
  return { fields: { kind: 'end', message: template }, scope, changes: false }
}

const expected = {
  text: 'a string, an integer or a bool',
  accepts: ({ kind }: Type) => kind === 'string' || kind === 'int' || kind === 'bool',
}

/** Compiles a `switch` into a group that contains one conditional group per case. */
export function switchBody(context: CompileContext): StepBody {
  const { compiler, scope, node, key, compileInner } = context
  const block = withGiven(compiler, node, { ...context.block, onFailure: ownFields(context).onFailure })
  const typed = compileExpression(context, childOf(node, 'switch') ?? node, expected)
  const cases = entriesOf(childOf(node, 'cases'))
  const otherwise = entryOf(node, 'else')
  const bodies = [...cases, ...(otherwise ? [otherwise] : [])].map((entry, index) => {
    const own = `${key}/case-${index + 1}`
    return { entry, key: own, ...compileInner(scope, entry.value, { ...block, prefix: `${own}/` }) }
  })
  const after = bodies.reduce(
    (outer, inner) =>
      leaveScope(outer, inner.scope, (path) => ({ message: `${path} can be read only inside its case.` })),
    scope,
  )
  const rest = { scope: after, changes: bodies.some(({ changes }) => changes) }
  if (typed === undefined) return { fields: undefined, ...rest }
  const { value, before } = fixed(context, typed.expression)
  const read = typed.type.kind === 'dyn' ? `string(${value.source})` : inBrackets(value.source)
  const values = cases.map((entry) => caseValue(compiler, entry, typed))
  const groups = bodies.map(({ entry, key: own, steps }, index): Step => {
    const source =
      entry === otherwise ? `!(${read} in [${values.join(', ')}])` : `${read} == ${values[index]}`
    return {
      ...ownFields(context),
      key: own,
      at: originOf(compiler, entry.keyRange.start),
      kind: 'steps',
      name: { kind: 'literal', value: entry === otherwise ? 'in any other case' : `case ${entry.key}` },
      if: { ...value, source },
      steps,
    }
  })
  return { fields: { kind: 'steps', steps: [...before, ...groups] }, ...rest }
}

const inBrackets = (source: string): string => (/^[\w.]+$/.test(source) ? source : `(${source}\n)`)

/** Saves the switch value in a separate variable if the expression reads `vars`, because a case could change `vars`. */
function fixed(
  context: CompileContext,
  expression: Expression,
): { value: Expression; before: readonly Step[] } {
  if (!expression.roots.includes('vars')) return { value: expression, before: [] }
  const own = ownFields(context)
  const name = `_case${own.at.line}_${own.at.column}`
  const set = { [name]: { kind: 'expression', expression } } as const
  return {
    value: { source: `vars.${name}`, at: expression.at, roots: ['vars'] },
    before: [{ ...own, key: `${own.key}/set-0`, kind: 'set', set }],
  }
}

/** Returns a case's value in CEL. Reports a value that the expression can never have. */
function caseValue(
  compiler: Compiler,
  { key, keyRange }: YamlEntry,
  { expression, type }: TypedExpression,
): string {
  const choices = type.kind === 'bool' ? ['true', 'false'] : compiler.choices.get(expression.source)
  const isPossible =
    type.kind === 'int' ? /^(0|-?[1-9]\d{0,14})$/.test(key) : (choices?.includes(key) ?? true)
  if (!isPossible)
    complain(compiler, keyRange, {
      code: 'WRONG_VALUE',
      message: `${expression.source} can never be "${key}": it is ${choices ? `one of ${listed(choices)}` : 'an integer'}.`,
      hint: didYouMean(key, choices ?? []),
    })
  return type.kind === 'int' || type.kind === 'bool' ? key : JSON.stringify(key)
}
