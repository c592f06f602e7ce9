import type { ColumnKind } from './document.ts'
import type { Markup } from './markup.ts'
import { moment } from './times.ts'
import { truncatedWithCount } from './visible.ts'
import type { Label } from './words.ts'
import { countOf } from '../../dsl/util/text.ts'

/** The format-independent content of a report, rendered by `html.ts` and `markdown.ts`. */

export interface Section {
  readonly id: string
  readonly title: string
  /** A section without blocks is omitted. */
  readonly blocks: Blocks
  /** The section consists of drawings, so formats other than HTML omit it. */
  readonly drawn?: true
}

export type Blocks = readonly (Block | false | undefined)[]

export type Block =
  | { readonly kind: 'paragraph'; readonly text: Text; readonly style: Style }
  | { readonly kind: 'heading'; readonly text: Text }
  | { readonly kind: 'list'; readonly items: readonly Text[] }
  /** Name-value pairs. Empty values are omitted. */
  | { readonly kind: 'terms'; readonly terms: readonly (readonly [name: string, value: Text])[] }
  /** External text, with its line breaks preserved. */
  | { readonly kind: 'quote'; readonly text: string; readonly preformatted: boolean }
  | {
      readonly kind: 'table'
      readonly caption: string
      readonly columns: readonly (readonly [title: string, kind?: ColumnKind])[]
      readonly rows: readonly (readonly Text[])[]
    }
  | { readonly kind: 'box'; readonly tone: Label['tone']; readonly blocks: Blocks }
  | {
      readonly kind: 'details'
      readonly style: '' | 'step' | 'call'
      readonly open: boolean
      readonly summary: Text
      readonly blocks: Blocks
    }
  | { readonly kind: 'drawing'; readonly markup: Markup }

type Style = '' | 'lead' | 'note'

/**
 * Inline text. A plain string may come from a host or a user, so Markdown renders it as code. Only a `Part` is trusted
 * as Quorate's own text. The symbol prevents a tampered audit log from forging a `Part`.
 */
export type Text = Part | string | number | false | undefined | readonly Text[]

const part = Symbol('part')

export type Part = { readonly [part]: true } & (
  | { readonly kind: 'own'; readonly text: string }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'label'; readonly label: Label }
  | { readonly kind: 'aside'; readonly text: Text }
  | { readonly kind: 'items'; readonly items: readonly Text[] }
  /** A link to a blob, for renderers that have a URL for it. */
  | { readonly kind: 'blob'; readonly sha256: string }
)

export const isPart = (text: unknown): text is Part =>
  typeof text === 'object' && text !== null && part in text

/** `Array.isArray` does not recognize a read-only array. */
export const isList = (text: Text): text is readonly Text[] => Array.isArray(text)

/** Checks whether there is nothing to show. */
export const isBlank = (text: Text): boolean =>
  text === undefined || text === false || text === '' || (isList(text) && text.every(isBlank))

/** Marks a string as Quorate's own trusted text. */
export const ownText = (text: string): Part => ({ [part]: true, kind: 'own', text })

/** Builds a sentence. Its literal parts are trusted text, and interpolated values follow the rules of `Text`. */
export const phrase = (parts: TemplateStringsArray, ...values: readonly Text[]): Text =>
  parts.flatMap((text, at) => [ownText(text), values[at]])

/** Marks external text to be shown as code in every format. */
export const codePart = (text: string | undefined): Text => text && { [part]: true, kind: 'code', text }

export const label = (value: Label): Part => ({ [part]: true, kind: 'label', label: value })

export const blobLink = (sha256: string): Part => ({ [part]: true, kind: 'blob', sha256 })

export const time = (ms: number): Part => ownText(`${moment(ms)} UTC`)

/** Lists several values for one term. */
export const items = (values: readonly Text[]): Text =>
  values.length > 0 && { [part]: true, kind: 'items', items: values }

/** Joins facts with commas and skips blank ones. */
export const joined = (facts: readonly Text[]): Text =>
  facts.filter((fact) => !isBlank(fact)).flatMap((fact, at) => (at === 0 ? [fact] : [ownText(', '), fact]))

/** Formats secondary details, separated by commas, to follow a piece of text. */
export function aside(...facts: readonly Text[]): Text {
  const text = joined(facts)
  return !isBlank(text) && { [part]: true, kind: 'aside', text }
}

export const paragraph = (text: Text, style: Style = ''): Block => ({ kind: 'paragraph', text, style })

export const note = (text: Text): Block => paragraph(text, 'note')

export const box = (tone: Label['tone'], ...blocks: Blocks): Block => ({ kind: 'box', tone, blocks })

export const heading = (text: Text): Block => ({ kind: 'heading', text })

export const listBlock = (values: readonly Text[]): Block | false =>
  values.length > 0 && { kind: 'list', items: values }

export const terms = (...rows: readonly (readonly [string, Text])[]): Block => ({
  kind: 'terms',
  terms: rows,
})

export const messageBlock = (text: string): Block => {
  return { kind: 'quote', preformatted: false, text: truncatedWithCount(text, 4000) }
}

export const preformatted = (text: string, most = 12_000): Block => {
  return { kind: 'quote', preformatted: true, text: truncatedWithCount(text, most) }
}

/** Renders the first `most` items of a long list, followed by a note about the omitted items. */
export const limited = <Item>(
  values: readonly Item[],
  most: number,
  print: (first: readonly Item[]) => Blocks,
): Blocks => [
  ...print(values.slice(0, most)),
  values.length > most &&
    note(ownText(`${countOf(values.length - most, 'more is', 'more are')} in the JSON report.`)),
]
