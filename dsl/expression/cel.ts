import { Environment, type ASTNode, type EnvironmentOptions, type ParseResult } from '@marcbachmann/cel-js'
import { everyNode, loopDepth } from './cel-tree.ts'
import { makeStrict } from './cel-strict.ts'
import { allFunctions } from './functions/all.ts'
import { nameIn } from './functions/function-spec.ts'
import { sortedBy } from './sorted-by.ts'
import { patternProblem } from '../util/pattern.ts'

/** The maximum loop nesting depth. */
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
  const environment = new Environment({ ...options, limits, homogeneousAggregateLiterals: false })
  environment
    .registerOperator('int == double', (left: bigint, right: number) => Number(left) === right)
    .registerFunction('list.sortedBy(ast, ast): list<dyn>', sortedBy)
    .registerFunction('list.sortBy(ast, ast): list<dyn>', sortedBy)
  for (const { signatures, run } of allFunctions) {
    if (run === undefined) continue
    for (const signature of signatures) register(environment, signature, run)
    const [first = ''] = signatures
    if (/\b[TKV]\b[>]*$/.test(first)) register(environment, forAnyValue(first), refuse)
  }
  return environment
}

/** Registers a function. The receiver is passed separately, because cel-js cannot parse `map<K, V>` before a name. */
function register(environment: Environment, signature: string, run: (...values: never[]) => unknown): void {
  const at = signature.indexOf(`${nameIn(signature)}(`)
  const options = { async: false, ...(at > 0 && { receiverType: signature.slice(0, at - 1) }) }
  environment.registerFunction(
    signature.slice(at),
    (...values: unknown[]) => Reflect.apply(run, undefined, values),
    options,
  )
}

/**
 * For a receiver of unknown type, cel-js 8.0.0 uses the common return type of all overloads and leaves `T` unresolved.
 * Adding an overload that returns `dyn`, on a receiver type that no value has, makes the result `dyn`.
 */
function forAnyValue(signature: string): string {
  const parameters = /\((.*)\)/.exec(signature)?.[1] ?? ''
  return `CelNamespace.${nameIn(signature)}(${parameters}): dyn`
}

function refuse(): never {
  throw new Error('this function requires a list or a map')
}

/** The expression exceeds a limit or uses a CEL feature that is not allowed. */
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
    const message = `An expression cannot be longer than ${maxSourceLength} characters.`
    throw new NotAllowed('EXPRESSION_LIMIT', message)
  }
  const parsed = environment.parse(source)
  for (const node of everyNode(parsed.ast)) {
    restrict(node)
    makeStrict(node)
  }
  if (loopDepth(parsed.ast) > maxLoops) {
    const message = `Loops (filter, map, all, …) cannot be nested more than ${maxLoops} levels deep.`
    throw new NotAllowed('EXPRESSION_LIMIT', message, parsed.ast)
  }
  return parsed
}

function restrict(node: ASTNode): void {
  if (node.op !== 'rcall') return
  const [name, receiver, args] = node.args
  if (receiver.op === 'id' && receiver.args === 'cel')
    throw new NotAllowed('EXPRESSION_LIMIT', '"cel.bind" is not available.', node)
  if (/^get[A-Z]/.test(name) && (args.length > 0 || name === 'getDayOfYear')) {
    const message = `"${name}" with a time zone is not available, because its result depends on the machine.`
    throw new NotAllowed('EXPRESSION_LIMIT', message, node)
  }
  if (name !== 'matches' && name !== 'extract') return
  const pattern = args[0]
  if (pattern?.op !== 'value' || typeof pattern.args !== 'string') {
    throw new NotAllowed('PATTERN', `The pattern of "${name}" must be a literal string.`, pattern ?? node)
  }
  const problem = patternProblem(pattern.args)
  if (problem !== undefined) throw new NotAllowed('PATTERN', problem, pattern)
}
