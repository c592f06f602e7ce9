import { secrets } from '../../activities/common/redact/secrets.ts'
import { isRedacted } from '../../dsl/util/secret-shapes.ts'
import { visible } from '../../audit/report/visible.ts'
import { compileSnippet } from '../../dsl/compile/compile-snippet.ts'
import type { TypeScope } from '../../dsl/compile/compiler.ts'
import { scopeOfValues } from '../../dsl/compile/scope-of-values.ts'
import { asText, ExpressionError, narrow, readsByTemplate, render } from '../../dsl/expression/expression.ts'
import { dyn, objectType, typeText } from '../../dsl/expression/types.ts'
import { inventoryFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { InputSpecs } from '../../dsl/program/input-names.ts'
import { checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import type { Template } from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { defined, type Json, mapIn, mapValues, type Values } from '../../dsl/util/json.ts'
import { present } from '../../dsl/util/text.ts'
import { printProblems, problemsJson } from '../../dsl/yaml/print.ts'
import { contains } from '../../runbook-tests/calls.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { type ExitCode, exitCodes, type Invocation, UsageError } from '../command.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { readInputs } from '../files/read-inputs.ts'
import { warningsText } from '../files/warnings.ts'
import { isMasked } from './is-masked.ts'
import { type KnownValues, readKnownValues } from './known-values.ts'

/** Checks and evaluates the expression of `quorate eval`, and prints its value or its errors. */
export async function printEvaluation(invocation: Invocation): Promise<ExitCode> {
  const { positionals, flags, terminal, print } = invocation
  const [text = ''] = positionals
  const known = await readKnownValues(text, invocation)
  const given = readInputs(flags.texts('input'), flags.text('cluster'))
  const warn = (line: string) => terminal.err(visible(line))
  if (known.where !== undefined && !flags.on('json')) warn(`${known.where}:`)
  const compiled = compileSnippet('expression', text, await scopeOf(known, given, invocation))
  const texts = new Map([['expression', text]])
  if (!compiled.ok) {
    if (flags.on('json')) terminal.out(problemsJson(compiled.problems))
    else warn(printProblems(compiled.problems, texts))
    return exitCodes.usage
  }
  const { template, type } = compiled.value
  const { values, real, notes } = await readValuesFor(template, known, given, invocation)
  const warnings = [...warningsText(compiled.warnings ?? [], texts), ...notes]
  const about = defined({ step: known.step, warnings: warnings.length > 0 ? warnings : undefined })
  if (real) requireSameResult(template, values, real)
  if (!flags.on('json')) warnings.forEach(warn)
  try {
    const { value } = secrets.json({ value: render(template, values) })
    const shown =
      template.kind === 'expression' ? JSON.stringify(value, null, 2) : asText(value).replace(/\n$/, '')
    print({ value, type: typeText(type), ...about }, visible(shown))
    return exitCodes.done
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error
    if (flags.on('json')) terminal.out(JSON.stringify({ error: error.message, ...about }))
    else warn(error.message)
    return exitCodes.failed
  }
}

/** Refuses a result that was computed from a redaction marker, such as its length. */
function requireSameResult(template: Template, redacted: Values, real: Values): void {
  const [shown, right] = [redacted, real].map((values) =>
    orElse((): Json | undefined => render(template, values), undefined),
  )
  if (shown === undefined ? right === undefined : isMasked(shown, right)) return
  throw new UsageError(
    'The result depends on a value that is redacted because it looks like a secret. Try the expression with a sample value, in an input with another name.',
  )
}

type Given = Readonly<Record<string, string>>

/** Unknown values accept any use, so that reading one is explained instead of being taken for a typo. */
async function scopeOf(known: KnownValues, given: Given, { environment }: Invocation): Promise<TypeScope> {
  const { values, specs, program, unknown } = known
  const inputs = { ...mapIn(values['inputs']), ...(specs ? {} : undeclared(given)) }
  const catalogue = program ? await loadActionSpecs(environment) : new Map()
  const scope = scopeOfValues({ ...values, inputs }, specs ?? {}, program, catalogue)
  const under = (prefix: string) => {
    const names = Object.keys(unknown)
      .filter((path) => path.startsWith(prefix))
      .map((path) => path.slice(prefix.length))
    return Object.fromEntries(names.filter((name) => !name.includes('.')).map((name) => [name, dyn]))
  }
  const { inventory: _readAnew, ...roots } = under('')
  return {
    ...scope,
    inputs: objectType('inputs', { ...scope.inputs.fields, ...under('inputs.') }),
    steps: { ...scope.steps, ...under('steps.') },
    vars: { ...scope.vars, ...under('vars.') },
    locals: { ...scope.locals, ...roots },
  }
}

/** Reads the inputs that are JSON. A cluster's name and a number that would change, such as 3.10, stay strings. */
const undeclared = (given: Given): Values =>
  mapValues(given, (text, name) => {
    const value = name === 'cluster' ? text : orElse((): Json => JSON.parse(text), text)
    return typeof value === 'number' && String(value) !== text ? text : value
  })

/** Gathers the values that a template reads. Secrets are redacted first, so that no expression can take one apart. */
async function readValuesFor(template: Template, known: KnownValues, given: Given, invocation: Invocation) {
  const reads = readsByTemplate(template)
  const isRead = (path: string) =>
    reads.some((read) => read === path || read.startsWith(`${path}.`) || read === path.replace(/\..*/, '.*'))
  for (const [path, why] of Object.entries(known.unknown))
    if (path !== 'inventory' && isRead(path)) throw new UsageError(`Cannot read ${path}: ${why}.`)
  const ofRun = mapIn(known.values['inputs'])
  const isWanted = (name: string) =>
    Object.hasOwn(given, name) || (isRead(`inputs.${name}`) && !Object.hasOwn(ofRun, name))
  const specs = known.specs && mapValues(known.specs, (spec, name) => (isWanted(name) ? spec : unused))
  const selectsHosts = Object.values(specs ?? {}).some(({ type }) => type === 'hosts')
  const seen = isRead('inventory') || selectsHosts ? await readInventory(invocation) : undefined
  const checked = specs && checkInputs(specs, given, undefined, seen?.inventory)
  if (checked?.ok === false) throw new UsageError(inputProblemsText(checked.problems))
  const wanted = Object.entries(checked?.value ?? undeclared(given)).filter(([name]) => isWanted(name))
  const inputs = { ...ofRun, ...Object.fromEntries(wanted) }
  const inventory = seen && inventoryFacts(seen.inventory)
  const real: Values = { ...known.values, inputs, ...defined({ inventory }) }
  const values = secrets.json(real)
  const readsRedacted = expressionsIn(template).some((expression) => isRedacted(narrow(expression, values)))
  const notes = present([
    seen &&
      'unknown' in seen &&
      `Warning: the inventory may lack changes that runs have made: ${seen.unknown}`,
    inventory &&
      !contains(inventory, known.values['inventory'] ?? {}) &&
      'Warning: this is the current inventory. The run sees other values, from the time of its start.',
    readsRedacted && 'Warning: a value that the expression reads is redacted.',
  ])
  return { values, real: readsRedacted ? real : undefined, notes }
}

/** Stands for an input that need not be valid, because it is neither given nor missing from what is read. */
const unused: InputSpecs[string] = { type: 'string', description: '', required: false }

function expressionsIn(template: Template) {
  if (template.kind === 'expression') return [template.expression]
  return template.kind === 'text' ? template.parts.filter((part) => typeof part !== 'string') : []
}

/** A run keeps only the parts of the inventory that it reads, which must not pass for the whole. */
async function readInventory(invocation: Invocation) {
  const { flags, environment } = invocation
  const { seeInventory } = await import('../files/current-inventory.ts')
  return seeInventory(inventoryFile(flags.text('inventory'), environment), { environment })
}
