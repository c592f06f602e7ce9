import { specFrom } from './compile-inputs.ts'
import { compileTemplate } from './compile-template.ts'
import { complain } from './compiler.ts'
import { answerTypes, checkChoices } from '../program/answer.ts'
import { type InputSpec, type InputType, inputTypes } from '../program/input-spec.ts'
import { checkValue } from '../program/inputs.ts'
import type { AskStep, Template } from '../program/program.ts'
import type { StepSource } from './runbook-schema.ts'
import type { CompileContext } from './step-site.ts'
import { typeOfInput, typeText, mayBeTexts, notNull } from '../expression/types.ts'
import { suggest } from '../util/near.ts'
import { childOf, type MapNode, type YamlNode } from '../yaml/yaml-node.ts'
import { defined } from '../util/json.ts'

/**
 * Compiles the answer that an `ask` accepts. It is declared like an input, but `values` and `default` are templates.
 */
export function compileAnswer(
  context: CompileContext,
  map: MapNode,
  source: StepSource['ask']['ask'],
): Pick<AskStep, 'answer' | 'values' | 'default'> {
  const { pattern } = source
  const type = typeIn(context, map, source.type) ?? (source.values === undefined ? 'string' : 'enum')
  const fixed = { ...map, entries: map.entries.filter(({ key }) => key !== 'default') }
  const declared = { type, description: '', pattern, ...(source.values !== undefined && { values: [] }) }
  const { values: _values, ...answer } = specFrom(context.compiler, fixed, declared)
  const values = compileValues(context, childOf(map, 'values'))
  const known = values?.kind === 'literal' ? checkChoices(values.value) : undefined
  const spec = known?.ok ? { ...answer, values: known.value } : answer
  const otherwise = compileDefault(context, childOf(map, 'default'), spec)
  return { answer, ...defined({ values, default: otherwise }) }
}

/** Returns the answer type, or undefined if it is missing or invalid. */
function typeIn(
  { compiler }: CompileContext,
  map: MapNode,
  written: string | undefined,
): InputType | undefined {
  const type = answerTypes.find((known) => known === written)
  if (written !== undefined && type === undefined)
    complain(compiler, (childOf(map, 'type') ?? map).range, { code: 'WRONG_VALUE', ...whyNoType(written) })
  return type
}

function whyNoType(written: string): { readonly message: string; readonly hint: string | undefined } {
  if (written === 'secret')
    return {
      message: 'A step cannot ask for a secret, because every answer is displayed and recorded.',
      hint: 'Declare an input of type secret, which takes env:NAME or file:PATH.',
    }
  const hint = inputTypes.some((known) => known === written)
    ? 'List the names that the user can choose from in "values".'
    : suggest(written, answerTypes)
  return { message: `An answer cannot be of type "${written}".`, hint }
}

function compileValues(context: CompileContext, node: YamlNode | undefined): Template | undefined {
  if (node === undefined) return undefined
  const { template, type, broken } = compileTemplate(context, node)
  if (broken) return undefined
  const checked = template.kind === 'literal' ? checkChoices(template.value) : undefined
  if (checked?.ok === false)
    complain(context.compiler, node.range, { code: 'WRONG_VALUE', message: `"values" ${checked.message}.` })
  else if (!mayBeTexts(type)) {
    const message = `"values" must be a list of strings, not ${typeText(type)}.`
    const hint =
      type.kind === 'list' ? 'Convert it with .map(item, string(item)) or .map(item, item.name).' : undefined
    complain(context.compiler, node.range, { code: 'WRONG_TYPE', message, hint })
  }
  return template
}

function compileDefault(
  context: CompileContext,
  node: YamlNode | undefined,
  spec: InputSpec,
): Template | undefined {
  if (node === undefined) return undefined
  const { template, type, broken } = compileTemplate(context, node)
  if (broken) return undefined
  const wanted = typeOfInput(spec)
  const canCheck = template.kind === 'literal' && (spec.type !== 'enum' || spec.values !== undefined)
  const checked = canCheck ? checkValue(spec, template.value) : undefined
  if (checked?.ok === false)
    complain(context.compiler, node.range, {
      code: 'WRONG_VALUE',
      message: `The default ${checked.message}.`,
    })
  else if (!['dyn', 'string', wanted.kind].includes(notNull(type).kind)) {
    const message = `The default must be ${typeText(wanted)}, not ${typeText(type)}.`
    complain(context.compiler, node.range, { code: 'WRONG_TYPE', message })
  }
  return template
}
