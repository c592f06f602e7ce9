import { entryOf, type MapNode, type YamlEntry, type YamlNode } from '../../../../dsl/yaml/yaml-node.ts'
import { ActionError } from '../../../common/failure.ts'
import { startOfLine, newlineOf, nextLine } from './lines.ts'
import { type SettingsEdit, spliced } from './settings-text.ts'

/**
 * Changes one value in a YAML document, preserving comments, order and all other values byte for byte. `value` is
 * single-line YAML; null removes the entry.
 */
export function withYamlValue(
  text: string,
  root: MapNode | undefined,
  place: readonly string[],
  value: string | null,
): string {
  if (!root)
    return value === null ? text : spliced(text, [inserted(text, documentEnd(text), place, value, '')])
  const { map, holder, rest } = deepest(root, place)
  const [key = '', ...more] = rest
  const entry = entryOf(map, key)
  if (value === null)
    return entry && more.length === 0 ? spliced(text, without(text, map, entry, holder)) : text
  if (isFlow(text, map)) return spliced(text, [rewritten(text, map, key, inFlow(more, value))])
  if (entry && more.length === 0) return spliced(text, [written(text, entry, value)])
  if (entry) return spliced(text, [below(text, entry, more, value)])
  const last = map.entries.at(-1)
  if (!last) throw new Error('Found an empty map that is not written as {}. This is a bug in Quorate.')
  const indent = indentOf(text, last)
  const at = holder ? nextLine(text, valueEnd(text, last)) : documentEnd(text)
  return spliced(text, [inserted(text, at, rest, value, indent)])
}

/**
 * Follows a key path to the deepest existing map. `rest` holds the remaining keys. `holder` is the entry that contains
 * the map, unless the map is the top level of the document.
 */
function deepest(map: MapNode, place: readonly string[], holder?: YamlEntry) {
  const entry = place.length > 1 ? entryOf(map, place[0] ?? '') : undefined
  if (entry?.value.kind === 'map') return deepest(entry.value, place.slice(1), entry)
  return { map, rest: place, holder }
}

/** Removes an entry. An emptied map becomes `{}` because etcd rejects a section with no value. */
function without(text: string, map: MapNode, entry: YamlEntry, holder?: YamlEntry): readonly SettingsEdit[] {
  if (isFlow(text, map)) return [rewritten(text, map, entry.key, null)]
  const start = startOfLine(text, entry.keyRange.start)
  const removal = { start, end: nextLine(text, valueEnd(text, entry)), text: '' }
  if (!holder || map.entries.length > 1) return [removal]
  const colon = text.indexOf(':', holder.keyRange.end) + 1
  return [removal, { start: colon, end: colon, text: ' {}' }]
}

function written(text: string, entry: YamlEntry, value: string): SettingsEdit {
  const { value: node, keyRange } = entry
  const empty = node.kind === 'scalar' && node.value === null && node.range.end <= node.range.start
  const colon = text.indexOf(':', keyRange.end)
  if (node.kind === 'list' && text[node.range.start] === '-')
    return { start: colon, end: valueEnd(text, entry), text: `: ${value}` }
  if (empty || node.range.start <= keyRange.end) return { start: colon, end: colon + 1, text: `: ${value}` }
  return { start: node.range.start, end: valueEnd(text, entry), text: value }
}

/** Adds a value to an empty section. */
function below(text: string, entry: YamlEntry, place: readonly string[], value: string): SettingsEdit {
  if (entry.value.kind !== 'scalar' || entry.value.value !== null)
    throw new ActionError(
      `${entry.key} must be a map of settings but has a different kind of value. Fix it first.`,
    )
  return inserted(text, nextLine(text, entry.keyRange.end), place, value, `${indentOf(text, entry)}  `)
}

function isFlow(text: string, { range }: YamlNode): boolean {
  return text[range.start] === '{'
}

/** Returns the end of a value, excluding the trailing whitespace and comments that a block's range includes. */
function valueEnd(text: string, { value, keyRange }: YamlEntry): number {
  if (value.kind === 'scalar' && ['plain', 'single', 'double'].includes(value.style))
    return Math.max(value.range.end, keyRange.end)
  if (value.kind !== 'scalar' && text[value.range.start] !== '-' && !isFlow(text, value)) {
    const last = value.kind === 'map' ? value.entries.at(-1) : undefined
    return last ? valueEnd(text, last) : value.range.end
  }
  return text.slice(0, value.range.end).trimEnd().length
}

function indentOf(text: string, { keyRange }: YamlEntry): string {
  return text.slice(startOfLine(text, keyRange.start), keyRange.start).replace(/\S.*$/, '')
}

/** Returns the position of the `...` document end marker, or the end of the text if there is none. */
function documentEnd(text: string): number {
  return /^\.\.\.[ \t]*\r?$/m.exec(text)?.index ?? text.length
}

/** Inserts an entry with its parent sections. `at` is the start of a line or the end of the text. */
function inserted(
  text: string,
  at: number,
  place: readonly string[],
  value: string,
  indent: string,
): SettingsEdit {
  const newline = newlineOf(text)
  const before = at > 0 && text[at - 1] !== '\n' ? newline : ''
  const lines = place.map((key, depth) => `${indent}${'  '.repeat(depth)}${key}:`)
  return { start: at, end: at, text: `${before}${lines.join(newline)} ${value}${newline}` }
}

function rewritten(text: string, map: MapNode, key: string, value: string | null): SettingsEdit {
  const entries = map.entries.flatMap((entry) => {
    const name = text.slice(entry.keyRange.start, entry.keyRange.end)
    if (entry.key !== key)
      return [`${name}: ${text.slice(entry.value.range.start, entry.value.range.end).trimEnd()}`]
    return value === null ? [] : [`${name}: ${forFlow(value)}`]
  })
  const added = value === null || entryOf(map, key) ? [] : [`${JSON.stringify(key)}: ${forFlow(value)}`]
  const end = text.slice(0, map.range.end).trimEnd().length
  return { start: map.range.start, end, text: `{${[...entries, ...added].join(', ')}}` }
}

function inFlow(place: readonly string[], value: string): string {
  return place.reduceRight((inner, key) => `{${JSON.stringify(key)}: ${forFlow(inner)}}`, value)
}

/** Formats a value for a flow map (`{…}`), where plain strings must be quoted because a comma would end them. */
function forFlow(value: string): string {
  return /^["[{]|^(true|false|\d+)$/.test(value) ? value : JSON.stringify(value)
}
