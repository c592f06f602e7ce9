import { cached } from '../util/cached.ts'
import { isJsonMap, mapValues, type Values, mapIn } from '../util/json.ts'
import { toJson } from '../yaml/yaml-node.ts'
import { pathOfFact, valueAt } from './cluster-facts.ts'
import { withContent } from './inventory-content.ts'
import { type InventoryText, readPart } from './inventory-parts.ts'
import { type ChangeConflict, joinChanges, type JoinedChanges, type KeptChange } from './kept-changes.ts'

const sections = ['hosts', 'clusters'] as const

const contentOfPart = cached((text: InventoryText): Values => {
  const part = readPart(text)
  return part.ok ? mapIn(toJson(part.value.root)) : {}
})

/** Returns the hosts and clusters of all files as written, without defaults. */
export const contentOfTexts = (texts: readonly InventoryText[]): Values =>
  Object.fromEntries(
    sections.map((section) => [
      section,
      Object.fromEntries(texts.flatMap((text) => Object.entries(mapIn(contentOfPart(text)[section])))),
    ]),
  )

export interface KeptTexts extends Pick<JoinedChanges, 'all' | 'present' | 'pending'> {
  /** The files with pending changes applied. An unchanged file keeps its object identity. */
  readonly texts: readonly InventoryText[]
  /** A message for each change that cannot be applied, with its cluster. */
  readonly conflicts: readonly { readonly cluster: string; readonly message: string }[]
}

/** Applies missing changes to the text of the inventory files, preserving comments and layout. */
export function withKeptChanges(files: readonly InventoryText[], kept: readonly KeptChange[]): KeptTexts {
  const before = kept.length === 0 ? {} : contentOfTexts(files)
  const { content, conflicts: found, ...changes } = joinChanges(before, kept)
  const conflicts = found.map((one) => ({ cluster: one.change.cluster, message: conflictText(one, files) }))
  if (content === before) return { ...changes, texts: files, conflicts }
  const texts = files.map((one) => {
    const part = contentOfPart(one)
    const wanted = mapValues(part, (value, section) =>
      isJsonMap(value) && sections.some((known) => known === section)
        ? mapValues(value, (entry, name) => valueAt(content, [section, name]) ?? entry)
        : value,
    )
    if (JSON.stringify(wanted) === JSON.stringify(part)) return one
    const edited = withContent(one.text, wanted)
    if (edited.ok) return edited.text === one.text ? one : { file: one.file, text: edited.text }
    for (const { cluster, says, run } of changes.pending)
      conflicts.push({
        cluster,
        message: `Run ${run} recorded that ${says}, but this change cannot be applied to ${one.file}: ${edited.message}.`,
      })
    return one
  })
  return { ...changes, texts, conflicts }
}

function conflictText({ change, fact, found }: ChangeConflict, files: readonly InventoryText[]): string {
  const path = pathOfFact(change.cluster, fact)
  const part = files.find((one) => valueAt(contentOfPart(one), path.slice(0, 2)) !== undefined)
  const word = (value: string | null): string => value ?? 'nothing'
  return `Run ${change.run} changed ${path.join('.')} from ${word(fact.from)} to ${word(fact.to)}, but ${part?.file ?? 'the file'} has ${word(found)} there.`
}
