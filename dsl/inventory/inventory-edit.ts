import { readYaml } from '../yaml/read-yaml.ts'
import { lineBefore, type Range } from '../yaml/source.ts'
import {
  childOf,
  entriesOf,
  entryOf,
  isFlow,
  itemsOf,
  toJson,
  wordOf,
  type YamlEntry,
  type YamlNode,
} from '../yaml/yaml-node.ts'

/**
 * Edits the text of an inventory without changing comments or layout. After each edit the text is parsed again, and the
 * edit is refused if the result does not have the expected content.
 */

export type Edited =
  | { readonly ok: true; readonly text: string }
  /** The reason why the text was not changed, as a clause. */
  | { readonly ok: false; readonly message: string }

export type Refused = Extract<Edited, { readonly ok: false }>

export function refusedEdit(message: string): Refused {
  return { ok: false, message }
}

export const unsafeLayout = refusedEdit('its layout cannot be edited safely')

/** Replaces a range of the text. */
export interface TextEdit {
  readonly range: Range
  readonly text: string
}

export const insert = (at: number, text: string): TextEdit => ({ range: { start: at, end: at }, text })

/** Inserts a new entry before another one: on the same line in a flow map, otherwise on its own line. */
export function insertBefore(text: string, map: YamlNode, { keyRange }: YamlEntry, words: string): TextEdit {
  const indent = lineBefore(text, keyRange)
  const isInline = isFlow(text, map) || indent.trim() !== ''
  return insert(keyRange.start, isInline ? `${words}, ` : `${words}\n${indent}`)
}

export function applyEdits(text: string, edits: readonly TextEdit[]): string {
  const fromEnd = edits.toSorted((a, b) => b.range.start - a.range.start)
  return fromEnd.reduce(
    (result, { range, text: word }) => result.slice(0, range.start) + word + result.slice(range.end),
    text,
  )
}

/** Quotes a value unless YAML already reads it as a string. */
export function quoted(word: string): string {
  return /^(?!(?:true|false|null|yes|no|on|off)$)[A-Za-z][A-Za-z0-9._-]*$/i.test(word)
    ? word
    : JSON.stringify(word)
}

export function rootOf(text: string): YamlNode | Refused {
  const yaml = readYaml('inventory', text)
  if (yaml.ok) return yaml.value.root
  return refusedEdit(`the inventory cannot be read: ${yaml.problems[0]?.message ?? 'it is not valid YAML'}`)
}

/** The contents of the other inventory files that an edit needs to read. */
export type OtherTexts = readonly string[]

/** Finds the node at a path, in the file being edited or in one of the others. */
export function nodeIn(root: YamlNode, others: OtherTexts, path: readonly string[]): YamlNode | undefined {
  const at = (top: YamlNode | Refused) =>
    'ok' in top ? undefined : path.reduce<YamlNode | undefined>((node, key) => childOf(node, key), top)
  return others.reduce((found, text) => found ?? at(rootOf(text)), at(root))
}

export const wordsOf = (list: YamlEntry | undefined): readonly string[] => itemsOf(list?.value).map(wordOf)

export const lists = ['spares', 'leftOut', 'formerIds'] as const

export type HostList = (typeof lists)[number]

/** The hosts of a cluster, each as its entry in the file and as plain values. */
export interface ClusterHosts extends Readonly<Record<HostList, readonly string[]>> {
  readonly root: YamlNode
  readonly node: YamlNode
  readonly entries: Readonly<{ members: YamlEntry } & Record<HostList, YamlEntry | undefined>>
  /** Host names by member name. */
  readonly members: Readonly<Record<string, string>>
}

export function clusterHosts(text: string, name: string): ClusterHosts | Refused {
  const root = rootOf(text)
  if ('ok' in root) return root
  const cluster = childOf(childOf(root, 'clusters'), name)
  const members = entryOf(cluster, 'members')
  if (cluster === undefined || members?.value.kind !== 'map')
    return refusedEdit(`the inventory has no cluster "${name}" with members`)
  const [spares, leftOut, formerIds] = lists.map((list) => entryOf(cluster, list))
  return {
    root,
    node: cluster,
    entries: { members, spares, leftOut, formerIds },
    members: Object.fromEntries(entriesOf(members.value).map(({ key, value }) => [key, wordOf(value)])),
    spares: wordsOf(spares),
    leftOut: wordsOf(leftOut),
    formerIds: wordsOf(formerIds),
  }
}

export type ExpectedHosts = Pick<ClusterHosts, 'members' | 'spares' | 'leftOut' | 'formerIds'>

/** Applies edits, and refuses them if the cluster does not have the expected hosts afterwards. */
export function editHosts(
  text: string,
  edits: readonly TextEdit[],
  cluster: string,
  expected: ExpectedHosts,
): Edited {
  const edited = applyEdits(text, edits)
  return hasHosts(edited, cluster, expected) ? { ok: true, text: edited } : unsafeLayout
}

function hasHosts(text: string, cluster: string, expected: ExpectedHosts): boolean {
  const found = clusterHosts(text, cluster)
  if ('ok' in found) return false
  const same = (one: unknown, other: unknown) => JSON.stringify(one) === JSON.stringify(other)
  const members = toJson(found.entries.members.value)
  return same(members, expected.members) && lists.every((list) => same(found[list], expected[list]))
}
