import { cached } from '../util/cached.ts'
import type { Json } from '../util/json.ts'
import type { Range, Source } from './source.ts'

/** Parsed YAML as plain data. Each node records its range in the source text. */
export type YamlNode = MapNode | ListNode | ScalarNode

export type MapNode = { readonly kind: 'map'; readonly range: Range; readonly entries: readonly YamlEntry[] }

export type ListNode = { readonly kind: 'list'; readonly range: Range; readonly items: readonly YamlNode[] }

export interface ScalarNode {
  readonly kind: 'scalar'
  readonly range: Range
  readonly value: null | boolean | number | string
  /** Needed to map positions in the value back to the source text. */
  readonly style: ScalarStyle
}

/** `verbatim`: the value is a whole file that is not YAML. */
export type ScalarStyle = 'plain' | 'single' | 'double' | 'literal' | 'folded' | 'verbatim'

export interface YamlEntry {
  readonly key: string
  readonly keyRange: Range
  readonly value: YamlNode
}

export interface YamlFile {
  readonly source: Source
  readonly root: YamlNode
  /** The values that were substituted for aliases. */
  readonly aliases: readonly YamlNode[]
}

/** Keys and list indexes from the root to a node. */
export type Path = readonly (string | number)[]

/** Returns the node at a path, or its closest existing ancestor. */
export function nodeAt(root: YamlNode, path: Path): YamlNode {
  let node = root
  for (const step of path) {
    const next = childOf(node, step)
    if (next === undefined) return node
    node = next
  }
  return node
}

export function childOf(node: YamlNode | undefined, step: string | number): YamlNode | undefined {
  if (node?.kind === 'list') return typeof step === 'number' ? node.items[step] : undefined
  return entryOf(node, step)?.value
}

export function entryOf(node: YamlNode | undefined, key: string | number): YamlEntry | undefined {
  return entriesOf(node).find((entry) => entry.key === key)
}

/** Returns the entries of a map, or an empty list for any other node. */
export const entriesOf = (node: YamlNode | undefined): readonly YamlEntry[] =>
  node?.kind === 'map' ? node.entries : []

/** Returns the items of a list, or an empty list for any other node. */
export const itemsOf = (node: YamlNode | undefined): readonly YamlNode[] =>
  node?.kind === 'list' ? node.items : []

/** True for a map in braces or a list in brackets. */
export const isFlow = (text: string, { range }: YamlNode): boolean => '{['.includes(text[range.start] ?? ' ')

/** Returns the value of a key if it is a string. */
export function stringIn(node: YamlNode | undefined, key: string): string | undefined {
  const child = childOf(node, key)
  return child?.kind === 'scalar' && typeof child.value === 'string' ? child.value : undefined
}

/** Returns the value of a scalar as a string, or an empty string for other nodes. */
export const wordOf = (node: YamlNode): string => (node.kind === 'scalar' ? String(node.value) : '')

export const toJson = (node: YamlNode): Json => (node.kind === 'scalar' ? node.value : collectionToJson(node))

/** Converts a list or map to JSON. Cached, because nested steps would be converted again for each enclosing group. */
const collectionToJson = cached((node: ListNode | MapNode): Json => {
  if (node.kind === 'list') return node.items.map(toJson)
  return Object.fromEntries(node.entries.map(({ key, value }) => [key, toJson(value)]))
})
