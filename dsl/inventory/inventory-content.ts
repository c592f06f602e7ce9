import { canonicalText } from '../util/canonical.ts'
import { isJsonList, isJsonMap, type Json, own, type Values } from '../util/json.ts'
import { lineBefore, lineEnd, lineStart } from '../yaml/source.ts'
import { blockYaml, flowYaml } from '../yaml/write-yaml.ts'
import { entriesOf, isFlow, itemsOf, toJson, type YamlEntry, type YamlNode } from '../yaml/yaml-node.ts'
import { withoutEntry } from './change-members.ts'
import { applyEdits, type Edited, insert, rootOf, type TextEdit, unsafeLayout } from './inventory-edit.ts'
import { despiteAliases } from './aliases.ts'

/** Edits the text of an inventory to match the given content. Unchanged values keep their formatting. */
export const withContent = (text: string, content: Values): Edited =>
  despiteAliases(text, (written) => editedTo(written, content))

function editedTo(text: string, content: Values): Edited {
  const root = rootOf(text)
  if ('ok' in root) return root
  const edited = applyEdits(text, editsTo(text, root, content))
  const found = rootOf(edited)
  return 'ok' in found || !same(toJson(found), content) ? unsafeLayout : { ok: true, text: edited }
}

const same = (one: Json, other: Json): boolean => canonicalText(one) === canonicalText(other)

function editsTo(text: string, map: YamlNode, content: Values): readonly TextEdit[] {
  const entries = entriesOf(map)
  const present = new Set(entries.map(({ key }) => key))
  const added = Object.entries(content).filter(([key]) => !present.has(key))
  const removed = entries.filter(({ key }) => own(content, key) === undefined).length
  // Individual edits would conflict over the commas.
  if (isFlow(text, map) && removed > 0 && removed + added.length > 1)
    return [{ range: map.range, text: flowYaml(content) }]
  const kept = entries.flatMap((entry): readonly TextEdit[] => {
    const value = own(content, entry.key)
    if (value === undefined) return withoutEntry(text, map, entry.key)
    if (same(toJson(entry.value), value)) return []
    const goesOn = entriesOf(entry.value).length > 0 && isJsonMap(value)
    if (goesOn) return editsTo(text, entry.value, value)
    return itemEdits(text, entry.value, value) ?? [replaced(text, entry, value)]
  })
  // When several insertions share a position, the last in the list comes first in the text.
  return added.length === 0 ? kept : [addition(text, map, Object.fromEntries(added)), ...kept]
}

/** Edits, adds or removes individual list items. Returns undefined if the whole value must be replaced. */
function itemEdits(text: string, list: YamlNode, value: Json): readonly TextEdit[] | undefined {
  const items = itemsOf(list)
  const last = items.at(-1)
  if (last === undefined || !isJsonList(value) || value.length === 0) return undefined
  if (items.some(({ kind }) => kind !== 'scalar')) return undefined
  if (items.length === value.length)
    return items.flatMap((item, at) =>
      same(toJson(item), value[at] ?? null) ? [] : [{ range: item.range, text: flowYaml(value[at] ?? null) }],
    )
  const staying = items.filter((item) => value.includes(toJson(item)))
  if (isFlow(text, list) || !same(staying.map(toJson), value.slice(0, staying.length))) return undefined
  const dash = lineBefore(text, last.range)
  const lines = value.slice(staying.length).map((word) => `\n${dash}${flowYaml(word)}`)
  const removals = items
    .filter((item) => !staying.includes(item))
    .map(({ range }) => ({ start: lineStart(text, range.start) - 1, end: lineEnd(text, range.end) }))
  const addition = insert(lineEnd(text, last.range.end), lines.join(''))
  return [addition, ...removals.map((range) => ({ range, text: '' }))]
}

function replaced(text: string, { keyRange, value: node }: YamlEntry, value: Json): TextEdit {
  const stays = isFlow(text, node) || (node.kind === 'scalar' && node.value !== null)
  if (stays) return { range: node.range, text: flowYaml(value) }
  return { range: { start: keyRange.end, end: lastOf(text, node) }, text: `: ${flowYaml(value)}` }
}

/** Adds entries after the last one: on the same line in a flow map, otherwise on separate lines. */
function addition(text: string, map: YamlNode, added: Values): TextEdit {
  const last = entriesOf(map).at(-1)
  if (last === undefined) return { range: map.range, text: flowYaml(added) }
  if (isFlow(text, map)) return insert(last.value.range.end, `, ${flowYaml(added).replace(/^\{ | \}$/g, '')}`)
  const indent = lineBefore(text, last.keyRange)
  const lines = blockYaml(added).split('\n')
  return insert(lineEnd(text, lastOf(text, last.value)), lines.map((line) => `\n${indent}${line}`).join(''))
}

/** Returns the end of the last value in a node. Unlike the range of a block, this excludes the trailing line break. */
function lastOf(text: string, node: YamlNode): number {
  const last = entriesOf(node).at(-1)?.value ?? itemsOf(node).at(-1)
  return last === undefined || isFlow(text, node) ? node.range.end : lastOf(text, last)
}
