import { Environment, type ASTNode, type EnvironmentOptions, type ParseResult } from '@marcbachmann/cel-js'
import { everyNode, loopDepth } from './cel-tree.ts'
import { makeStrict } from './cel-strict.ts'
import { bytesText, durationText } from '../util/duration.ts'
import { messageOf } from '../util/text.ts'

/** How many loops may be inside each other. Together with the limit on list lengths it bounds the evaluation time. */
const maxLoops = 3

const limits = {
  maxAstNodes: 400,
  maxDepth: 40,
  maxListElements: 100,
  maxMapEntries: 100,
  maxCallArguments: 8,
}

/** CEL with additional functions. Both the compiler and the interpreter use this environment. */
export function celEnvironment(
  options: Pick<EnvironmentOptions, 'unlistedVariablesAreDyn'> = {},
): Environment {
  const environment = new Environment({ ...options, limits })
  const sync = { async: false }
  environment
    .registerOperator('int == double', (left: bigint, right: number) => Number(left) === right)
    .registerFunction('asDuration(int): string', (ms: bigint) => durationText(Number(ms)), sync)
    .registerFunction('asBytes(int): string', (bytes: bigint) => bytesText(Number(bytes)), sync)
    .registerFunction(`string.${boundedMatch}(string): bool`, matchesWhole, sync)
    .registerFunction('list.sortedBy(ast, ast): list<dyn>', sortedBy)
  return environment
}

/** The expression exceeds a limit or uses a part of CEL that is not allowed. */
export class NotAllowed extends Error {
  override readonly name = 'NotAllowed'
  readonly code: 'EXPRESSION_LIMIT' | 'PATTERN'
  /** The part of the expression that is not allowed. Undefined for the whole expression. */
  readonly node: ASTNode | undefined

  constructor(code: NotAllowed['code'], message: string, node?: ASTNode) {
    super(message)
    this.code = code
    this.node = node
  }
}

const maxSourceLength = 4096

/** Parses an expression and checks all restrictions. Throws `NotAllowed` or cel-js' `ParseError`. */
export function parseCel(environment: Environment, source: string): ParseResult {
  if (source.length > maxSourceLength) {
    const message = `An expression may have at most ${maxSourceLength} characters.`
    throw new NotAllowed('EXPRESSION_LIMIT', message)
  }
  const parsed = environment.parse(source)
  for (const node of everyNode(parsed.ast)) {
    restrict(node)
    makeStrict(node)
  }
  if (loopDepth(parsed.ast) > maxLoops) {
    const message = `At most ${maxLoops} loops (filter, map, all, …) may be inside each other.`
    throw new NotAllowed('EXPRESSION_LIMIT', message, parsed.ast)
  }
  return parsed
}

/** Replaces `matches` during parsing, because the version of cel-js accepts any pattern and any length of text. */
const boundedMatch = 'matchesBounded'
const maxMatchedLength = 1000

function restrict(node: ASTNode): void {
  if (node.op !== 'rcall') return
  const [name, receiver, args] = node.args
  if (receiver.op === 'id' && receiver.args === 'cel')
    throw new NotAllowed('EXPRESSION_LIMIT', '"cel.bind" is not available.', node)
  if (/^get[A-Z]/.test(name) && (args.length > 0 || name === 'getDayOfYear')) {
    const message = `"${name}" with a time zone is not available, because its result depends on the machine.`
    throw new NotAllowed('EXPRESSION_LIMIT', message, node)
  }
  if (name !== 'matches') return
  const pattern = args[0]
  if (pattern?.op !== 'value' || typeof pattern.args !== 'string') {
    throw new NotAllowed('PATTERN', 'The pattern of "matches" must be a literal string.', pattern ?? node)
  }
  const problem = patternProblem(pattern.args)
  if (problem !== undefined) throw new NotAllowed('PATTERN', problem, pattern)
  node.args[0] = boundedMatch
}

/** The name of a function as it is written in the source. */
export function writtenName(call: string): string {
  return call.replace(boundedMatch, 'matches')
}

function matchesWhole(text: string, pattern: string): boolean {
  if (text.length > maxMatchedLength)
    throw new Error(`"matches" accepts at most ${maxMatchedLength} characters`)
  return new RegExp(pattern).test(text)
}

const maxUnbounded = 3

/**
 * Explains why a pattern is not allowed. The rules exclude patterns with a very long running time, and some harmless
 * ones too.
 */
export function patternProblem(pattern: string): string | undefined {
  if (pattern.length > 200) return 'A pattern may have at most 200 characters.'
  const invalid = syntaxProblem(pattern)
  if (invalid !== undefined) return invalid
  const bare = pattern.replace(/\\[^1-9k]/g, 'x').replace(/\[(?:\\.|[^\]\\])*\]/g, 'x')
  if (/\\[1-9k]/.test(bare)) return 'A pattern may not contain back-references.'
  if (/\(\?(?!:)/.test(bare)) return 'A pattern may not contain look-around or named groups.'
  if (repeatsARepetition(bare)) return 'A pattern may not repeat a group that contains *, +, { or |.'
  const unbounded = bare.match(/[*+]|\{\d+,\}/g)?.length ?? 0
  if (unbounded > maxUnbounded)
    return `A pattern may have at most ${maxUnbounded} unbounded repetitions (*, +, {n,}).`
  const bounds = [...bare.matchAll(/\{(\d+)(?:,(\d+))?\}/g)].map(([, least, most]) => Number(most ?? least))
  return bounds.some((bound) => bound > 200) ? 'A repetition may have a bound of at most 200.' : undefined
}

function syntaxProblem(pattern: string): string | undefined {
  try {
    return RegExp(pattern) ? undefined : 'This is not a regular expression.'
  } catch (error) {
    return `This is not a regular expression: ${messageOf(error)}.`
  }
}

function repeatsARepetition(bare: string): boolean {
  const open: boolean[] = []
  for (let at = 0; at < bare.length; at++) {
    const character = bare[at] ?? ''
    if (character === '(') open.push(false)
    else if (character === ')') {
      const risky = open.pop() === true
      const repeated = /^[*+{]/.test(bare.slice(at + 1))
      if (risky && repeated) return true
      if (risky || repeated) mark(open)
    } else if ('*+{|'.includes(character)) mark(open)
  }
  return false
}

function mark(open: boolean[]): void {
  if (open.length > 0) open[open.length - 1] = true
}

interface MacroCall {
  readonly args: readonly ASTNode[]
  readonly receiver: ASTNode
}

/** The arguments that cel-js 8.0.0 passes to a macro. Its types do not declare this. */
interface MacroContext {
  forkWithVariable(name: string, type: unknown): MacroContext
  reuse(parent: MacroContext): MacroContext
  setIterValue(value: unknown, evaluator: unknown): MacroContext
}
interface Checker {
  check(node: ASTNode, context: MacroContext): { readonly kind: string; readonly valueType?: unknown }
  createError(code: string, message: string, node: ASTNode): Error
}
interface Evaluator {
  run(node: ASTNode, context: MacroContext): unknown
}

/** `list.sortedBy(m, m.name)` sorts in ascending order, false before true. Items with equal keys keep their order. */
function sortedBy({ args, receiver }: MacroCall) {
  const [item, key] = args
  let inner: MacroContext | undefined
  return {
    typeCheck(checker: Checker, _macro: unknown, context: MacroContext) {
      const list = checker.check(receiver, context)
      if (item?.op !== 'id' || key === undefined) {
        throw checker.createError(
          'invalid_macro_argument',
          'sortedBy(name, key) needs a name first',
          item ?? receiver,
        )
      }
      if (list.kind !== 'list' && list.kind !== 'dyn') {
        throw checker.createError('invalid_comprehension_range', 'sortedBy needs a list', receiver)
      }
      inner = context.forkWithVariable(item.args, list.kind === 'list' ? list.valueType : list)
      checker.check(key, inner)
      return list
    },
    evaluate(evaluator: Evaluator, _macro: unknown, context: MacroContext) {
      const list = evaluator.run(receiver, context)
      if (!Array.isArray(list) || inner === undefined || key === undefined)
        throw new Error('sortedBy needs a list')
      const scope = inner.reuse(context)
      const keyed = list.map((value: unknown) => ({
        value,
        key: evaluator.run(key, scope.setIterValue(value, evaluator)),
      }))
      return keyed.toSorted((a, b) => compareKeys(a.key, b.key)).map(({ value }) => value)
    },
  }
}

function compareKeys(a: unknown, b: unknown): number {
  if (isOrdered(a) && isOrdered(b) && isText(a) === isText(b)) return a < b ? -1 : a > b ? 1 : 0
  throw new Error('sortedBy needs keys that are all strings, all numbers or all bools')
}

type Ordered = string | number | bigint | boolean

function isOrdered(value: unknown): value is Ordered {
  return ['string', 'number', 'bigint', 'boolean'].includes(typeof value)
}

function isText(value: Ordered): boolean {
  return typeof value === 'string'
}

/** All functions that an expression may call. */
export function functionNames(environment: Environment): readonly string[] {
  const names = environment.getDefinitions().functions.map(({ name }) => name)
  return [...new Set(names.filter((name) => name !== boundedMatch && name !== 'bind')), 'matches']
}
