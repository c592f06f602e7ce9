import { ParseError, TypeError as CelTypeError, type ASTNode } from '@marcbachmann/cel-js'
import { everyNode, readsOf } from './cel-tree.ts'
import { readableNames, typeNamed, type TypedEnvironment } from './cel-types.ts'
import { NotAllowed, parseCel } from './cel.ts'
import { allFunctions, functionsByName } from './functions/all.ts'
import { nameIn, shownSignatures } from './functions/function-spec.ts'
import { hintForField, hintForFunction, hintForSyntax, hintForVariable } from './other-languages.ts'
import { own } from '../util/json.ts'
import { didYouMean, suggest } from '../util/near.ts'
import { uncapitalized } from '../util/text.ts'
import type { ProblemDetails, Range } from '../yaml/source.ts'
import { doublePaths, dyn, type Type, isScalar, notNull } from './types.ts'

export type CheckedExpression =
  | {
      readonly ok: true
      readonly type: Type
      readonly roots: readonly string[]
      readonly doubles: readonly string[]
    }
  /** `range` holds offsets into the expression source. */
  | { readonly ok: false; readonly range: Range; readonly complaint: ProblemDetails }

/** Explains why a field is unknown, if there is a more specific reason than "not found". */
export type Explain = (owner: Type | undefined, name: string) => ProblemDetails | undefined

/** Matches an expression that only reads a value: `inputs.cluster`, `steps.before.version`. */
const plainRead = /^[A-Za-z_]\w*(?:\.(?!(?:true|false|null|in)\b)[A-Za-z_]\w*)*$/

/**
 * Checks an expression that only reads a value, which is the most common case. Gives the same result as cel-js, but is
 * much faster. Returns undefined for other expressions, unknown names, and types that cel-js might name differently.
 */
export function checkRead(
  source: string,
  variables: Readonly<Record<string, Type>>,
): CheckedExpression | undefined {
  if (!plainRead.test(source)) return undefined
  const [root = '', ...names] = source.split('.')
  const type = names.reduce<Type | undefined>(
    (owner, name) => (owner?.kind === 'object' ? own(owner.fields, name) : undefined),
    own(variables, root),
  )
  if (type === undefined || !isScalar('of' in type && type.kind !== 'map' ? type.of : type)) return undefined
  return { ok: true, type, roots: [root], doubles: doublePaths(type, source) }
}

/** Parses an expression and infers its type from the types of the variables. Never throws. */
export function checkExpression(
  source: string,
  typed: TypedEnvironment,
  explain: Explain,
): CheckedExpression {
  try {
    return typeOf(source, typed, explain)
  } catch (error) {
    const complaint = syntaxComplaint(error)
    const hint = complaint.code === 'EXPRESSION_SYNTAX' ? hintForSyntax(source) : undefined
    return { ok: false, range: rangeOfError(error, source), complaint: { ...complaint, hint } }
  }
}

function typeOf(source: string, typed: TypedEnvironment, explain: Explain): CheckedExpression {
  const parsed = parseCel(typed.environment, source)
  for (const node of everyNode(parsed.ast)) checkArgumentOfHas(node)
  const { valid, type, error } = parsed.check()
  if (!valid || type === undefined) {
    return { ok: false, range: rangeOfError(error, source), complaint: typeComplaint(error, typed, explain) }
  }
  const reads = readsOf(parsed.ast).filter(([root = '']) => Object.hasOwn(typed.variables, root))
  return {
    ok: true,
    type: typeNamed(typed.objects, type),
    roots: [...new Set(reads.flatMap(([root]) => root ?? []))].toSorted(),
    doubles: [...new Set(reads.flatMap((path) => doublesUnder(typed, path)))].toSorted(),
  }
}

/** Makes the checker reject misspelt fields in `has(a.b.c)`. cel-js checks only the variable `a`. */
function checkArgumentOfHas(node: ASTNode): void {
  if (node.op !== 'call' || node.args[0] !== 'has') return
  const macro: unknown = 'meta' in node ? Reflect.get(Object(node.meta), 'macro') : undefined
  if (!isMacro(macro)) return
  const original = macro.typeCheck
  macro.typeCheck = (checker, self, context) => {
    const argument = self.args[0]
    const type = original(checker, self, context)
    if (argument !== undefined) checker.check(argument, context)
    return type
  }
}

interface Macro {
  readonly args: readonly ASTNode[]
  typeCheck: (checker: MacroChecker, macro: Macro, context: unknown) => unknown
}

interface MacroChecker {
  check(node: ASTNode, context: unknown): unknown
}

function isMacro(value: unknown): value is Macro {
  return typeof value === 'object' && value !== null && 'typeCheck' in value && 'args' in value
}

/** Returns the paths of all floating-point numbers at or under a path. */
function doublesUnder(
  { variables }: TypedEnvironment,
  [root = '', ...names]: readonly string[],
): readonly string[] {
  let type = variables[root] ?? dyn
  let path = root
  for (const name of names) {
    const object = notNull(type)
    const field = object.kind === 'object' ? object.fields[name] : undefined
    if (field === undefined) break
    type = field
    path += `.${name}`
  }
  return doublePaths(type, path)
}

function rangeOfError(error: unknown, source: string): Range {
  const range = rangeWithin(error)
  const start = Math.max(0, Math.min(range?.start ?? 0, source.length - 1))
  const end = Math.min(range?.end ?? source.length, source.length)
  return { start, end: Math.max(end, start + 1) }
}

function rangeWithin(error: unknown): Range | undefined {
  if (error instanceof NotAllowed) return error.node?.range
  return error instanceof ParseError || error instanceof CelTypeError ? error.range : undefined
}

function syntaxComplaint(error: unknown): ProblemDetails {
  if (error instanceof NotAllowed) return { code: error.code, message: error.message }
  if (!(error instanceof ParseError))
    return { code: 'EXPRESSION_SYNTAX', message: `Invalid expression: ${String(error)}.` }
  if (error.code === 'limit_exceeded')
    return {
      code: 'EXPRESSION_LIMIT',
      message: `The expression is too large: ${uncapitalized(error.summary)}.`,
    }
  const reason = uncapitalized(withSymbols(error.summary))
  return { code: 'EXPRESSION_SYNTAX', message: `Invalid expression: ${reason}.` }
}

/** Readable names for the tokens in cel-js messages. */
const symbols: Readonly<Record<string, string>> = {
  EOF: 'the end',
  NUMBER: 'a number',
  STRING: 'a string',
  IDENTIFIER: 'a name',
  PLUS: '"+"',
  MINUS: '"-"',
  MULTIPLY: '"*"',
  DIVIDE: '"/"',
  MODULO: '"%"',
  EQ: '"=="',
  NE: '"!="',
  LT: '"<"',
  LE: '"<="',
  GT: '">"',
  GE: '">="',
  AND: '"&&"',
  OR: '"||"',
  NOT: '"!"',
  IN: '"in"',
  LPAREN: '"("',
  RPAREN: '")"',
  LBRACKET: '"["',
  RBRACKET: '"]"',
  LBRACE: '"{"',
  RBRACE: '"}"',
  DOT: '"."',
  COMMA: '","',
  COLON: '":"',
  QUESTION: '"?"',
}

function withSymbols(text: string): string {
  return text.replace(/\b[A-Z]{2,}\b/g, (token) => symbols[token] ?? token)
}

function typeComplaint(error: unknown, typed: TypedEnvironment, explain: Explain): ProblemDetails {
  if (!(error instanceof CelTypeError)) return syntaxComplaint(error)
  const known = error.node
  switch (error.code) {
    case 'unknown_variable':
      return unknownVariable(known?.op === 'id' ? known.args : '', typed)
    case 'no_such_key':
      return unknownField(known, typed, explain)
    case 'no_matching_overload':
      return unknownCall(known, error.summary)
    case 'no_such_overload':
      return { code: 'EXPRESSION_TYPE', ...operatorComplaint(readableNames(error.summary)) }
    default: {
      if (error.summary.startsWith('has() invalid argument'))
        return {
          code: 'EXPRESSION_TYPE',
          message: 'has() only accepts a dotted path, such as has(a.b.c).',
          hint: `After an index or a call, use 'NAME' in MAP instead, such as 'port' in inventory.hosts[server].vars.`,
        }
      const isLength = known?.op === '.' && known.args[1] === 'length'
      const message = `${readableNames(error.summary).replace(/\.$/, '')}.`
      return { code: 'EXPRESSION_TYPE', message, hint: isLength ? hintForFunction('length') : undefined }
    }
  }
}

function unknownVariable(name: string, { variables }: TypedEnvironment): ProblemDetails {
  return {
    code: 'UNKNOWN_NAME',
    message: `Unknown variable "${name}".`,
    hint: fullName(name, variables) ?? hintForVariable(name) ?? suggest(name, Object.keys(variables)),
  }
}

/** Suggests the qualified name. Other tools refer to inputs, variables and results by their bare names. */
export function fullName(name: string, variables: Readonly<Record<string, Type>>): string | undefined {
  const root = ['inputs', 'vars', 'steps'].find((one) => {
    const type = variables[one]
    return type?.kind === 'object' && Object.hasOwn(type.fields, name)
  })
  return root && `Use ${root}.${name}.`
}

function unknownField(node: ASTNode | undefined, typed: TypedEnvironment, explain: Explain): ProblemDetails {
  const [left, field] = node?.op === '.' || node?.op === '[]' ? node.args : []
  const name = typeof field === 'string' ? field : literalText(field)
  const owner = left === undefined ? undefined : ownerType(left, typed)
  const explained = explain(owner, name)
  if (explained !== undefined) return explained
  const fields = owner?.kind === 'object' ? Object.keys(owner.fields) : []
  const kind = owner?.kind === 'object' ? kindsOfFields[owner.name] : undefined
  const source = left?.input.slice(left.start, left.end)
  const message = kind ? `Unknown ${kind} "${name}".` : `"${source}" has no field "${name}".`
  const usual = fields.length > 0 ? suggest(name, fields) : kind ? undefined : 'It has no fields.'
  const hint = kind === undefined && source?.startsWith('steps.') ? (hintForField(name) ?? usual) : usual
  return { code: 'UNKNOWN_NAME', message, hint }
}

/** What messages call the fields of each root variable. */
const kindsOfFields: Readonly<Record<string, string>> = { inputs: 'input', steps: 'step', vars: 'variable' }

function literalText(node: ASTNode | undefined): string {
  return node?.op === 'value' && typeof node.args === 'string' ? node.args : ''
}

/** Returns the type that cel-js 8.0.0 stores on the node. The property is missing from cel-js' type declarations. */
function ownerType(node: ASTNode, { objects }: TypedEnvironment): Type | undefined {
  const type: unknown = 'checkedType' in node ? node.checkedType : undefined
  if (typeof type !== 'object' || type === null || !('name' in type)) return undefined
  return notNull(typeNamed(objects, String(type.name)))
}

function unknownCall(node: ASTNode | undefined, summary: string): ProblemDetails {
  const name = node?.op === 'call' || node?.op === 'rcall' ? node.args[0] : ''
  const call = /'(.*)'/.exec(readableNames(summary))?.[1] ?? name
  if (functionsByName.has(name)) {
    const forms = allFunctions.flatMap(shownSignatures).filter((one) => nameIn(one) === name)
    const hint = /^list\b.*\.contains\(|^contains\(list/.test(call)
      ? 'Use x in list.'
      : `Use ${forms.map((form) => form.replace(/: [^:]*$/, '')).join(' or ')}.`
    return { code: 'EXPRESSION_TYPE', message: `"${name}" does not accept these types: ${call}.`, hint }
  }
  const hint =
    hintForFunction(name) ??
    didYouMean(name, functionsByName.keys()) ??
    'See docs/reference/functions.md for all functions.'
  return { code: 'UNKNOWN_NAME', message: `Unknown function "${name}".`, hint }
}

function operatorComplaint(summary: string): { readonly message: string; readonly hint?: string } {
  const [, left, operator, right] =
    /^no such overload: (.+?) (==|!=|<=|>=|<|>|\+|-|\*|\/|%|in) (.+)$/.exec(summary) ?? []
  if (left === undefined || right === undefined) return { message: `The types do not match: ${summary}.` }
  const message = `"${operator}" does not accept ${left} on the left and ${right} on the right.`
  const kinds = [left, right].toSorted().join()
  if (left === 'null') return { message, hint: 'Put null on the right: x == null.' }
  if (kinds === 'double,int')
    return { message, hint: 'Convert the int with double(…), or write 2.0 instead of 2.' }
  if (operator === '+' && kinds.includes('string'))
    return { message, hint: 'Convert the other side with string(…).' }
  if (operator === 'in' && kinds === 'string,string') return { message, hint: 'Use text.contains(part).' }
  if (kinds === 'int,string') return { message, hint: 'Convert one side with int(…) or string(…).' }
  return { message }
}
