import { readsOf } from '../expression/cel-tree.ts'
import { parseCel } from '../expression/cel.ts'
import { checkExpression, fullName } from '../expression/check-expression.ts'
import { notNull } from '../expression/types.ts'
import { orElse } from '../util/attempt.ts'
import { own } from '../util/json.ts'
import { shortened } from '../util/text.ts'
import { rangeInside } from '../yaml/scalar-positions.ts'
import type { ScalarNode } from '../yaml/yaml-node.ts'
import { type ScopeContext, variablesOf, warn } from './compiler.ts'

/** Warns about text that its author probably expects to be evaluated. */
export function warnOfPlainText(context: ScopeContext, node: ScalarNode, value: string): void {
  if (!isBareExpression(context, value)) return warnOfOtherTemplate(context, node, value)
  const hint = `To evaluate it, write \${{ ${shortened(value.trim().replace(/\s+/g, ' '), 80)} }}. If you mean the text, write it as a string inside \${{ }}.`
  warn(context.compiler, node.range, { code: 'TEMPLATE', message: 'This is treated as plain text.', hint })
}

/** The start of a path such as `inputs.n`. */
const dotted = /\b([A-Za-z_]\w*)\.([A-Za-z_]\w*)/g
/** An index, a call or an operator between spaces. `round-1` and `item.txt` have none of them. */
const computation = /\w[[(]| (?:[-+*/%<>?]|[=!<>]=|&&|\|\|) /

/**
 * True if the whole text is an expression that reads a value which exists here. File names such as `vars.yml` and
 * `run.sh` name no such value, and sentences do not parse. A loop variable alone is an ordinary word.
 */
function isBareExpression({ compiler, scope }: ScopeContext, value: string): boolean {
  if (value.includes('${{')) return false
  const isField = ([root = '', name = '']: readonly string[]): boolean => {
    const type = own(variablesOf(scope), root)
    const owner = type && notNull(type)
    return owner?.kind === 'object' && Object.hasOwn(owner.fields, name)
  }
  // Parsing every text would slow down each compilation.
  if ([...value.matchAll(dotted)].some((match) => isField(match.slice(1)))) {
    const { environment } = compiler.environmentOf(scope)
    return orElse(() => readsOf(parseCel(environment, value).ast).some(isField), false)
  }
  if (!computation.test(value) || !Object.keys(scope.locals).some((name) => value.includes(name)))
    return false
  const checked = checkExpression(value, compiler.environmentOf(scope), () => undefined)
  return checked.ok && checked.roots.length > 0
}

/**
 * Warns about `{{ host }}` and `${inputs.host}`, which Quorate treats as plain text. Warns only if the name is a known
 * value, because the placeholder may be meant for another program.
 */
export function warnOfOtherTemplate(
  { compiler, scope }: ScopeContext,
  node: ScalarNode,
  value: string,
): void {
  if (!value.includes('{')) return
  for (const { index, 0: start, 1: name, 2: root } of value.matchAll(
    /(?<!\$)\{\{ *(\w+)|\$\{ *(inputs|vars|steps)\./g,
  )) {
    const variables = variablesOf(scope)
    if (root === undefined && !Object.hasOwn(variables, name ?? '') && !fullName(name ?? '', variables))
      continue
    const range = rangeInside(compiler.source, node, { start: index, end: index + start.length })
    const hint = `Write expressions as \${{ … }}. ${fullName(name ?? '', variables) ?? ''}`.trim()
    return warn(compiler, range, { code: 'TEMPLATE', message: 'This is treated as plain text.', hint })
  }
}
