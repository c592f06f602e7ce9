import { lineEnd, type Range } from '../yaml/source.ts'
import { splitTemplate, type TemplatePart } from './template-text.ts'

/** The syntax of template files: text, expressions, and blocks between `${{ for }}` or `${{ if }}` and `${{ end }}`. */

type Written = Extract<TemplatePart, { readonly kind: 'expression' }>

export type WrittenPart = TemplatePart | WrittenBlock

export interface WrittenBlock {
  readonly kind: 'block'
  /** The range of the opening tag's contents. */
  readonly range: Range
  /** The variable of a `for`. An `if` has none. */
  readonly as: string | undefined
  /** The list or the condition. */
  readonly expression: Written
  readonly parts: WrittenPart[]
  else?: WrittenPart[]
}

type Mistake = { readonly ok: false; readonly range: Range; readonly message: string }

const maxDepth = 8

/** CEL reserves `for`, `if` and `else`, so no expression starts with them. Source: cel-spec, doc/langdef.md, "Syntax". */
const tagOf = (part: TemplatePart | undefined): string | undefined =>
  part?.kind === 'expression'
    ? /^(?:(?:for|if|else)\b|end(?= *(?:if|for)?$))/.exec(part.source)?.[0]
    : undefined

/**
 * Parses a template file. Stops at the first mistake after which the blocks cannot be matched. `slips` are those that
 * leave no doubt, such as `endif`.
 */
export function parseBlocks(
  text: string,
):
  | { readonly ok: true; readonly parts: readonly WrittenPart[]; readonly slips: readonly Mistake[] }
  | Mistake {
  const split = splitTemplate(text)
  if (!split.ok) return split
  const parts: WrittenPart[] = []
  const open: WrittenBlock[] = []
  const slips: Mistake[] = []
  for (const part of withoutTagLines(text, split.parts)) {
    const [tag, block] = [tagOf(part), open.at(-1)]
    const current = block?.else ?? block?.parts ?? parts
    if (part.kind === 'text' || tag === undefined) current.push(part)
    else if (tag === 'end') {
      if (open.pop() === undefined) return mistake(part, 'This "end" closes no "for" or "if".')
      if (part.source !== 'end') slips.push(mistake(part, `"${part.source}" is spelt "end".`))
    } else if (tag === 'else') {
      if (part.source !== 'else') return mistake(part, '"else" stands alone. Put another "if" inside it.')
      if (block === undefined || block.as !== undefined || block.else)
        return mistake(part, 'This "else" belongs to no "if".')
      block.else = []
    } else {
      const opened = blockOf(part)
      if (opened === undefined) return mistake(part, 'Write "for NAME in LIST" or "if CONDITION".')
      if (open.push(opened) > maxDepth) return mistake(part, `Blocks can be nested at most ${maxDepth} deep.`)
      current.push(opened)
    }
  }
  const unclosed = open.at(-1)
  return unclosed ? mistake(unclosed, 'This block has no "${{ end }}".') : { ok: true, parts, slips }
}

const mistake = ({ range }: { readonly range: Range }, message: string): Mistake => ({
  ok: false,
  range,
  message,
})

function blockOf({ source, range }: Written): WrittenBlock | undefined {
  const [head, as] = /^(?:if|for\s+([A-Za-z]\w*)\s+in)\b\s*(?=\S)/.exec(source) ?? []
  if (head === undefined) return undefined
  const expression: Written = {
    kind: 'expression',
    source: source.slice(head.length),
    range: { start: range.start + head.length, end: range.end },
  }
  return { kind: 'block', range, as, expression, parts: [] }
}

/** Removes the indentation and the line break around each tag that is alone on its line. */
function withoutTagLines(text: string, parts: readonly TemplatePart[]): readonly TemplatePart[] {
  const [startsLine, endsLine] = [/(?<=(?:^|\n)[ \t]*\$\{\{\s*)/y, /\s*\}\}[ \t]*(?:\n|$)/y]
  const isAlone = (part: TemplatePart | undefined): boolean => {
    if (part?.kind !== 'expression' || tagOf(part) === undefined) return false
    startsLine.lastIndex = part.range.start
    endsLine.lastIndex = part.range.end
    return startsLine.test(text) && endsLine.test(text)
  }
  return parts.map((part, index) => {
    if (part.kind !== 'text') return part
    const start = isAlone(parts[index - 1]) ? lineEnd(part.text, 0) + 1 : 0
    const end = isAlone(parts[index + 1]) ? part.text.lastIndexOf('\n') + 1 : part.text.length
    return { ...part, text: part.text.slice(start, end) }
  })
}
