import { cached } from '../util/cached.ts'
import type { Json } from '../util/json.ts'
import type { Range, Source } from './source.ts'

/** Parsed YAML as plain data. Every node knows its range in the text. */
export type YamlNode =
  | { readonly kind: 'map'; readonly range: Range; readonly entries: readonly YamlEntry[] }
  | { readonly kind: 'list'; readonly range: Range; readonly items: readonly YamlNode[] }
  | {
      readonly kind: 'scalar'
      readonly range: Range
      readonly value: null | boolean | number | string
      /** Needed to find a character of the value in the text. */
      readonly style: ScalarStyle
    }

export type MapNode = Extract<YamlNode, { readonly kind: 'map' }>
export type ListNode = Extract<YamlNode, { readonly kind: 'list' }>
export type ScalarNode = Extract<YamlNode, { readonly kind: 'scalar' }>

export type ScalarStyle = 'plain' | 'single' | 'double' | 'literal' | 'folded'

export interface YamlEntry {
  readonly key: string
  readonly keyRange: Range
  readonly value: YamlNode
}

export interface YamlFile {
  readonly source: Source
  readonly root: YamlNode
  /** The values that stand in the place of aliases. */
  readonly aliases: readonly YamlNode[]
}

/** Keys and list indexes from the root to a node. */
export type Path = readonly (string | number)[]

/** The node at a path, or the last existing node on the way to it. */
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

/** The entries of a map; none for any other node. */
export const entriesOf = (node: YamlNode | undefined): readonly YamlEntry[] =>
  node?.kind === 'map' ? node.entries : []

/** The items of a list; none for any other node. */
export const itemsOf = (node: YamlNode | undefined): readonly YamlNode[] =>
  node?.kind === 'list' ? node.items : []

/** The string under a key, if there is one. */
export function stringIn(node: YamlNode | undefined, key: string): string | undefined {
  const child = childOf(node, key)
  return child?.kind === 'scalar' && typeof child.value === 'string' ? child.value : undefined
}

export const toJson = (node: YamlNode): Json => (node.kind === 'scalar' ? node.value : collectionToJson(node))

/** Converts a node once, although each group converts the steps inside it again. */
const collectionToJson = cached((node: ListNode | MapNode): Json => {
  if (node.kind === 'list') return node.items.map(toJson)
  return Object.fromEntries(node.entries.map(({ key, value }) => [key, toJson(value)]))
})
