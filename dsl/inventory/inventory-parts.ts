import { cached } from '../util/cached.ts'
import { checkShape } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { placeAt, problemAt } from '../yaml/source.ts'
import { childOf, entriesOf, entryOf, type Path, type YamlEntry, type YamlFile } from '../yaml/yaml-node.ts'
import { inventorySchema, type InventorySource } from './inventory-schema.ts'

/** One file of an inventory. */
export interface InventoryText {
  readonly file: string
  readonly text: string
}

interface Part extends YamlFile {
  readonly content: InventorySource
}

/** The merged files of an inventory. */
export interface JoinedParts {
  readonly content: InventorySource
  /** Returns the file that defines a path such as `['hosts', 'h1', 'address']`. */
  readonly fileAt: (path: Path) => YamlFile | undefined
}

/** Parses a file and checks its structure. Cached per object, so changing one file does not reparse the others. */
export const readPart = cached(({ file, text }: InventoryText): Checked<Part> => {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return { ok: false, problems: yaml.problems.map(withWayOut) }
  const shaped = checkShape(yaml.value.source, yaml.value.root, inventorySchema, 'an inventory')
  return shaped.ok ? { ok: true, value: { ...yaml.value, content: shaped.value } } : shaped
})

const split =
  'Split it into several files in one directory, each starting with "inventory: 1", and set QUORATE_INVENTORY to that directory.'

const withWayOut = (problem: Problem): Problem =>
  problem.code === 'FILE_TOO_BIG' ? { ...problem, hint: split } : problem

const sections = { hosts: 'host', groups: 'group', clusters: 'cluster' } as const

/** Merges the files of an inventory. `defaults` and each host, group and cluster can be defined in only one file. */
export function joinParts(texts: readonly InventoryText[]): Checked<JoinedParts> {
  const read = texts.map((text) => readPart(text))
  const parts = read.flatMap((part) => (part.ok ? [part.value] : []))
  const problems = read.flatMap((part) => (part.ok ? [] : part.problems))
  const defined = new Map<string, Definition>()
  for (const definition of parts.flatMap(definitionsIn)) {
    const first = defined.get(definition.place)
    if (first === undefined) defined.set(definition.place, definition)
    else problems.push(definedTwice(first, definition))
  }
  if (problems.length > 0) return { ok: false, problems }
  const all = <Value>(section: (content: InventorySource) => Readonly<Record<string, Value>>) =>
    Object.fromEntries(parts.flatMap(({ content }) => Object.entries(section(content))))
  const content: InventorySource = {
    inventory: 1,
    defaults: defined.get('defaults')?.part.content.defaults ?? {},
    hosts: all(({ hosts }) => hosts),
    groups: all(({ groups }) => groups),
    clusters: all(({ clusters }) => clusters),
  }
  const fileAt = ([section, name]: Path) =>
    defined.get(section === 'defaults' ? section : `${section}/${name}`)?.part
  return { ok: true, value: { content, fileAt } }
}

interface Definition {
  /** `defaults`, or `hosts/h1`. */
  readonly place: string
  /** The name of the entry in messages. */
  readonly subject: string
  readonly part: Part
  readonly entry: YamlEntry
}

function definitionsIn(part: Part): readonly Definition[] {
  const defaults = entryOf(part.root, 'defaults')
  const named = Object.entries(sections).flatMap(([section, kind]) =>
    entriesOf(childOf(part.root, section)).map((entry) => ({
      place: `${section}/${entry.key}`,
      subject: `The ${kind} "${entry.key}"`,
      part,
      entry,
    })),
  )
  return defaults ? [{ place: 'defaults', subject: '"defaults"', part, entry: defaults }, ...named] : named
}

function definedTwice(first: Definition, { place, subject, part, entry }: Definition): Problem {
  const where = ({ source }: Part, { keyRange }: YamlEntry) =>
    `${source.file}:${placeAt(source, keyRange.start).line}`
  return problemAt(part.source, entry.keyRange, {
    code: 'DUPLICATE_KEY',
    message: `${subject} is defined twice: in ${where(first.part, first.entry)} and in ${where(part, entry)}.`,
    hint:
      place === 'defaults'
        ? 'The defaults apply to all files in the directory. Define them in only one file.'
        : 'Remove or rename one of them.',
  })
}
