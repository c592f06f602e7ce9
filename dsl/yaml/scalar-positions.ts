import { cached } from '../util/cached.ts'
import { lineEnd, type Range, type Source } from './source.ts'
import type { ScalarNode } from './yaml-node.ts'

/**
 * Maps a range in a scalar's value to the corresponding range in the file. The two differ because of quotes, escapes,
 * folded lines and block indentation.
 */
export function rangeInside(source: Source, node: ScalarNode, piece: Range): Range {
  const position = positionsIn(source)(node)
  const start = position(piece.start)
  if (piece.end <= piece.start) return { start, end: start + 1 }
  const end = position(piece.end - 1) + 1
  return { start, end: sameLine(source.text, start, end) ? end : lineEnd(source.text, start) }
}

type Position = (offset: number) => number

/** Caches positions so that a long string with many expressions is only scanned once. */
const positionsIn = cached(({ text }: Source) => cached((node: ScalarNode) => findPositions(text, node)))

function findPositions(text: string, node: ScalarNode): Position {
  const { value, style } = node
  if (typeof value !== 'string') return () => node.range.start
  if (style === 'verbatim') return (offset) => node.range.start + offset
  // Most values appear verbatim in the file, on one line.
  const { at, indent } = contentStart(text, node, value)
  const escaped = style === 'plain' ? /\n/ : /[\n'\\]/
  if (!escaped.test(value) && text.startsWith(value, at))
    return (offset) => at + Math.min(offset, value.length)
  const offsets = align({ text, value, style, indent }, at)
  return (offset) => offsets[offset] ?? offsets.at(-1) ?? node.range.start
}

function sameLine(text: string, start: number, end: number): boolean {
  return start < end && !text.slice(start, end).includes('\n')
}

interface Layout {
  readonly text: string
  readonly value: string
  readonly style: ScalarNode['style']
  /** The number of leading columns in each line of a block that are not part of the value. */
  readonly indent: number
}

/**
 * Returns the file offset of each character of a value that starts at `first`. If the value and the file text diverge,
 * the remaining characters map to the position where matching stopped.
 */
function align(layout: Layout, first: number): readonly number[] {
  const map: number[] = []
  let at = first
  for (let index = 0; index < layout.value.length; index++) {
    const found = match(layout, at, index)
    if (found === undefined) break
    map.push(found.at)
    if (found.wide === true) {
      map.push(found.at)
      index++
    }
    at = found.next
  }
  map.push(at)
  return map
}

function contentStart(
  text: string,
  node: ScalarNode,
  value: string,
): { readonly at: number; readonly indent: number } {
  const { start } = node.range
  if (node.style === 'plain') return { at: start, indent: 0 }
  if (node.style === 'single' || node.style === 'double') return { at: start + 1, indent: 0 }
  const firstLine = lineEnd(text, start) + 1
  const blank = /^(?:[ \t]*\r?\n)*/.exec(text.slice(firstLine))?.[0].length ?? 0
  const ownSpaces = /^\n*( *)/.exec(value)?.[1]?.length ?? 0
  const indent = Math.max(0, skipSpaces(text, firstLine + blank) - firstLine - blank - ownSpaces)
  return { at: value.startsWith('\n') ? firstLine : firstLine + indent, indent }
}

function skipSpaces(text: string, from: number): number {
  let at = from
  while (text[at] === ' ' || text[at] === '\t') at++
  return at
}

/** A character of the value that was found in the text. */
interface Match {
  readonly at: number
  /** The offset at which to look for the next character. */
  readonly next: number
  /** True if a single escape produces two UTF-16 code units. */
  readonly wide?: boolean
}

function match(layout: Layout, from: number, index: number): Match | undefined {
  const { text, value, style } = layout
  const wanted = value[index]
  const at = style === 'double' ? afterContinuation(text, from) : from
  if (style === 'double' && text[at] === '\\') return escapeAt(text, at)
  if (style === 'single' && wanted === "'" && text.startsWith("''", at)) return { at, next: at + 2 }
  if (wanted === ' ' || wanted === '\n') return blankAt(layout, at, index)
  return text[at] === wanted ? { at, next: at + 1 } : undefined
}

function afterContinuation(text: string, from: number): number {
  let at = from
  while (/^\\\r?\n/.test(text.slice(at, at + 3))) at = skipSpaces(text, text.indexOf('\n', at) + 1)
  return at
}

const escapeLengths: Readonly<Record<string, number>> = { x: 4, u: 6, U: 10 }

function escapeAt(text: string, at: number): Match {
  const length = escapeLengths[text[at + 1] ?? ''] ?? 2
  const wide = length === 10 && Number.parseInt(text.slice(at + 2, at + 10), 16) > 0xffff
  return { at, next: at + length, wide }
}

/** Matches a space or line break in the value, which may correspond to folded lines in the file. */
function blankAt(layout: Layout, at: number, index: number): Match | undefined {
  const { text, value, style, indent } = layout
  const inBlock = style === 'literal' || style === 'folded'
  const breakAt = inBlock ? at : skipSpaces(text, at)
  const breaks = /^(?:[ \t]*\r?\n)*/.exec(text.slice(breakAt))?.[0] ?? ''
  if (breaks === '') return text[at] === value[index] ? { at, next: at + 1 } : undefined
  const inText = breaks.split('\n').length - 1
  const inValue = /^\n*/.exec(value.slice(index))?.[0].length ?? 0
  const taken = inValue === 0 ? inText : Math.max(1, inText - inValue + 1)
  return { at, next: afterBreaks(text, breakAt, taken, inBlock ? indent : Infinity) }
}

/** Skips `count` line breaks and then at most `indent` columns of indentation. */
function afterBreaks(text: string, from: number, count: number, indent: number): number {
  let at = from
  for (let taken = 0; taken < count; taken++) at = text.indexOf('\n', at) + 1
  return Math.min(skipSpaces(text, at), at + indent)
}
