import { parseBlocks, type WrittenBlock, type WrittenPart } from '../expression/template-blocks.ts'
import { dyn, typeText } from '../expression/types.ts'
import type { FileBlock, FilePart, Template } from '../program/program.ts'
import { grouped } from '../util/duration.ts'
import { own } from '../util/json.ts'
import { tooBig } from '../yaml/fit-to-parse.ts'
import { sourceOf } from '../yaml/source.ts'
import type { ScalarNode, YamlNode } from '../yaml/yaml-node.ts'
import { compileSource } from './compile-expression.ts'
import { Compiler, complain, isNameTaken, type ScopeContext, warn } from './compiler.ts'
import { warnOfOtherTemplate } from './plain-text.ts'

/** Compiles `${{ template('PATH') }}`. The file's expressions have the scope of that value. Undefined if it has errors. */
export function compileTemplateFile(
  { compiler, scope }: ScopeContext,
  node: YamlNode,
  path: string,
): Template | undefined {
  const refuse = (message: string) => complain(compiler, node.range, { code: 'TEMPLATE_FILE', message })
  const found = own(compiler.templates, path) ?? { why: 'this runbook was not read from a directory' }
  if ('why' in found) return refuse(`Template "${path}" cannot be used: ${found.why}.`)
  // Git can check out the same file with either line ending, which must not change the program or what it writes.
  const source = sourceOf(found.file, found.text.replaceAll('\r\n', '\n'))
  const inFile = new Compiler(source, compiler.shared, [...compiler.path, path], compiler.quorum)
  for (const [id, range] of compiler.ids) inFile.ids.set(id, range)
  const tooLarge = tooBig(sourceOf(found.file, found.text))
  if (tooLarge) inFile.problems.push(tooLarge)
  else if (!countTemplates(compiler, node, source.text.length)) return undefined
  const parts = tooLarge ? [] : compileText({ compiler: inFile, scope })
  if (inFile.problems.length === 0) return { kind: 'file', path, parts }
  compiler.problems.push(...inFile.problems)
  return refuse(`Template "${path}" has errors.`)
}

/** A run stores its program in one payload, and Temporal rejects payloads over 2 MB. */
const maxTotalLength = 512 * 1024

/** Adds templates to the size of the program. Reports an error and returns false if it is then too large. */
export function countTemplates(compiler: Compiler, node: YamlNode, length: number): boolean {
  compiler.templateLength += length
  if (length === 0 || compiler.templateLength <= maxTotalLength) return true
  const message = `The templates of a run can have ${grouped(maxTotalLength)} characters in total, counting every use.`
  const hint = 'Use a template once, in a loop or a "set" step.'
  complain(compiler, node.range, { code: 'TEMPLATE_FILE', message, hint })
  return false
}

function compileText(context: ScopeContext): readonly FilePart[] {
  const { compiler } = context
  const { text } = compiler.source
  const garbled = text.search(/[\0\uFFFD]/)
  const parsed = parseBlocks(text)
  if (garbled >= 0) {
    const message = 'A template must be text, but this is not valid UTF-8.'
    complain(compiler, { start: garbled, end: garbled + 1 }, { code: 'ENCODING', message })
  } else if (!parsed.ok) complain(compiler, parsed.range, { code: 'TEMPLATE', message: parsed.message })
  if (garbled >= 0 || !parsed.ok) return []
  for (const { range, message } of parsed.slips) complain(compiler, range, { code: 'TEMPLATE', message })
  const node: ScalarNode = {
    kind: 'scalar',
    style: 'verbatim',
    value: text,
    range: { start: 0, end: text.length },
  }
  warnOfOtherTemplate(context, node, text)
  warnOfJinja(compiler)
  return compileAll({ ...context, node }, parsed.parts)
}

function warnOfJinja(compiler: Compiler): void {
  const found = /\{%-? *(?:for|if)\b/.exec(compiler.source.text)
  if (found === null) return
  const hint =
    'Write blocks as ${{ for NAME in LIST }} or ${{ if CONDITION }}, and close them with ${{ end }}.'
  const range = { start: found.index, end: found.index + found[0].length }
  warn(compiler, range, { code: 'TEMPLATE', message: 'This is treated as plain text.', hint })
}

/** `node` stands for the whole file. */
type FileContext = ScopeContext & { readonly node: ScalarNode }

/** Leaves out the parts that have errors. */
function compileAll(context: FileContext, parts: readonly WrittenPart[]): readonly FilePart[] {
  return parts.flatMap((part): FilePart | readonly FilePart[] => {
    if (part.kind === 'text') return part.text === '' ? [] : part.text
    if (part.kind === 'block') return compileBlock(context, part) ?? []
    return compileSource(context, { node: context.node, ...part })?.expression ?? []
  })
}

function compileBlock(context: FileContext, block: WrittenBlock): FileBlock | undefined {
  const { compiler, scope, node } = context
  const { as } = block
  const { expression, type = dyn } = compileSource(context, { node, ...block.expression }) ?? {}
  if (type.kind !== 'dyn' && type.kind !== (as === undefined ? 'bool' : 'list')) {
    const message = `This must be ${as === undefined ? 'a condition (bool)' : 'a list'}, not ${typeText(type)}.`
    const hint = as !== undefined && type.kind === 'map' ? 'Add .keys() or .values().' : undefined
    complain(compiler, block.expression.range, { code: 'EXPRESSION_TYPE', message, hint })
  }
  if (as === undefined) {
    const [parts, otherwise] = [compileAll(context, block.parts), compileAll(context, block.else ?? [])]
    return expression && { kind: 'if', expression, parts, else: otherwise }
  }
  if (isNameTaken(scope, as) || as === 'inventory' || as === 'end') {
    const message = `The name "${as}" is already in use.`
    return complain(compiler, block.range, { code: 'NAME_TAKEN', message, hint: 'Choose another name.' })
  }
  const locals = { ...scope.locals, [as]: type.kind === 'list' ? type.of : dyn }
  const parts = compileAll({ ...context, scope: { ...scope, locals } }, block.parts)
  return expression && { kind: 'for', as, expression, parts }
}
