import { patternProblem } from '../util/pattern.ts'
import { checkShape } from '../yaml/check-shape.ts'
import type { Code } from '../yaml/codes.ts'
import { complain, checkUnit, type Compiler } from './compiler.ts'
import { parseBytes, parseDuration } from '../util/duration.ts'
import { checkValue } from '../program/inputs.ts'
import type { InputSpec, InputType } from '../program/input-spec.ts'
import { inputSchema, type InputSource } from './input-schema.ts'
import { hintForBoolean } from '../yaml/other-tools.ts'
import { quoteHint } from '../yaml/rewritten-values.ts'
import { childOf, entriesOf, entryOf, toJson, type YamlEntry, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'

/** Compiles the declared inputs of a runbook. Reports invalid ones and omits them. */
export function compileInputs(compiler: Compiler, root: YamlNode): Readonly<Record<string, InputSpec>> {
  const specs = entriesOf(childOf(root, 'inputs')).flatMap((entry) => {
    const spec = compileInput(compiler, entry, entryOf(root, 'part') !== undefined)
    return spec === undefined ? [] : [[entry.key, spec] as const]
  })
  return Object.fromEntries(specs)
}

function compileInput(
  compiler: Compiler,
  { key, value: node }: YamlEntry,
  inPart: boolean,
): InputSpec | undefined {
  const shaped = checkShape(compiler.source, node, inputSchema, `input "${key}"`)
  if (!shaped.ok) {
    compiler.problems.push(...shaped.problems)
    return undefined
  }
  const message = whyNoOutput(compiler, shaped.value, inPart)
  if (message === undefined) return specFrom(compiler, node, shaped.value)
  return complain(compiler, node.range, { code: 'WRONG_VALUE', message })
}

/** Explains why an `output` input is invalid. Only a part can take one, because a user could forge the value. */
function whyNoOutput({ shared }: Compiler, { type, of }: InputSource, inPart: boolean): string | undefined {
  if (type !== 'output') return of === undefined ? undefined : 'Only an input of type output can have "of".'
  if (!inPart) return 'Only a part can have an input of type output.'
  return shared.catalogue.get(of ?? '')
    ? undefined
    : 'An input of type output requires "of", the name of an action.'
}

/** Compiles the declaration of an input, or of the answer to a question. */
export function specFrom(compiler: Compiler, node: YamlNode, source: InputSource): InputSpec {
  const { type, description, pattern, values, of, pick, choice } = source
  const defaultNode = childOf(node, 'default')
  checkKeys(compiler, node, source)
  if (type === 'duration')
    for (const key of ['default', 'min', 'max']) {
      const duration = childOf(node, key)
      if (duration !== undefined) checkUnit(compiler, duration)
    }
  const spec: InputSpec = {
    type,
    description,
    required: source.required ?? defaultNode === undefined,
    ...(pattern !== undefined && patternProblem(pattern) === undefined && { pattern }),
    ...defined({ min: bound(compiler, node, type, 'min'), max: bound(compiler, node, type, 'max') }),
    ...defined({ values, of, pick, choice }),
    ...(source.repeatable === false && { repeatable: false }),
  }
  return defaultNode === undefined ? spec : withDefault(compiler, defaultNode, spec)
}

/** Reports keys that the input's type does not allow, and required keys that are missing. */
function checkKeys(compiler: Compiler, node: YamlNode, source: InputSource): void {
  const { type, pattern, values } = source
  const reject = (key: string, message: string, code: Code = 'WRONG_VALUE') =>
    complain(compiler, entryOf(node, key)?.keyRange ?? node.range, { code, message })
  if (type === 'enum' && values === undefined) reject('type', 'An enum requires "values".', 'MISSING')
  if (type !== 'enum' && values !== undefined) reject('values', 'Only an enum can have "values".')
  if (pattern !== undefined && type !== 'string') reject('pattern', 'Only a string can have a "pattern".')
  if (source.pick !== undefined && type !== 'string' && type !== 'list')
    reject('pick', 'Only a string or a list can have "pick".')
  if (source.required === true && source.default !== undefined)
    reject('required', 'An input with a default is optional. Remove "required" or "default".')
  if (type === 'secret' && source.default !== undefined)
    reject(
      'default',
      'A secret cannot have a default. If the reference never changes, put it directly in the step.',
    )
  const message = pattern === undefined ? undefined : patternProblem(pattern)
  if (message !== undefined)
    complain(compiler, childOf(node, 'pattern')?.range ?? node.range, { code: 'PATTERN', message })
}

const typesWithBounds = new Set<InputType>(['string', 'integer', 'duration', 'bytes', 'list', 'hosts'])

function bound(compiler: Compiler, node: YamlNode, type: InputType, key: 'min' | 'max'): number | undefined {
  const entry = entryOf(node, key)
  if (entry === undefined) return undefined
  const amount = parseBound(type, toJson(entry.value))
  if (!typesWithBounds.has(type)) {
    const message = `An input of type ${type} cannot have "${key}".`
    complain(compiler, entry.keyRange, { code: 'WRONG_VALUE', message })
  } else if (amount === undefined) {
    const unit =
      type === 'duration' ? 'a duration such as 10s' : type === 'bytes' ? 'a size such as 64MiB' : 'a number'
    complain(compiler, entry.value.range, { code: 'WRONG_VALUE', message: `"${key}" must be ${unit}.` })
  }
  return amount
}

function parseBound(type: InputType, value: unknown): number | undefined {
  if (typeof value === 'number') return value
  if (typeof value !== 'string') return undefined
  if (type === 'duration') return parseDuration(value)
  return type === 'bytes' ? parseBytes(value) : undefined
}

function withDefault(compiler: Compiler, node: YamlNode, spec: InputSpec): InputSpec {
  const checked = checkValue(spec, toJson(node))
  if (checked.ok) return { ...spec, default: checked.value }
  const isText =
    node.kind === 'scalar' &&
    checkValue(spec, compiler.source.text.slice(node.range.start, node.range.end)).ok
  const hint =
    (isText ? quoteHint(compiler.source.text, node) : undefined) ??
    (spec.type === 'boolean' ? hintForBoolean(toJson(node)) : undefined)
  complain(compiler, node.range, { code: 'WRONG_VALUE', message: `The default ${checked.message}.`, hint })
  return { ...spec, required: true }
}
