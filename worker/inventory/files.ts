import { readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { InventoryText } from '../../dsl/inventory/inventory-parts.ts'

/** A file of an inventory as it was last read. */
export interface ReadFile {
  /** Stays the same object while the text stays the same. */
  readonly content: InventoryText
  /** Undefined if the file was so young that another change could have the same time stamp. */
  readonly stats: Stats | undefined
}

const [maxFiles, maxBytes] = [5000, 8 * 1024 * 1024]

/** Some file systems keep times in steps of two seconds. */
const settledAfterMs = 2500

/** Editors keep locks and drafts in hidden files, and Kubernetes its versions of a volume. */
export const isInventoryName = (name: string): boolean => /^[^.].*\.ya?ml$/i.test(name)

/** The YAML files in the directory of an inventory, sorted by name. Throws `InputError` for none or too many. */
export function filesOfDirectory(directory: string): readonly string[] {
  const names = readdirSync(directory).filter(isInventoryName).toSorted()
  if (names.length === 0)
    throw new InputError(`The inventory ${directory} is a directory without files that end in .yaml or .yml.`)
  if (names.length > maxFiles)
    throw new InputError(
      `The inventory ${directory} has ${names.length} files; the limit is ${maxFiles}. Put several clusters into one file.`,
    )
  return names.map((name) => join(directory, name))
}

/** Reads those files that have changed. Throws `InputError` if they are too large, and the errors of `node:fs`. */
export function readChanged(
  files: readonly string[],
  before: ReadonlyMap<string, ReadFile> | undefined,
): ReadonlyMap<string, ReadFile> {
  const nowMs = Date.now()
  // Every step asks for these. With promises, that takes several times as long.
  const found = files.map((file) => [file, statSync(file)] as const)
  const bytes = found.reduce((sum, [, { size }]) => sum + size, 0)
  if (files.length > 1 && bytes > maxBytes)
    throw new InputError(
      `The files of the inventory have ${bytes} bytes; the limit is ${maxBytes} (8 MiB). Move settings into "defaults", or give a part of the clusters to workers with another inventory and task queue.`,
    )
  return new Map(
    found.map(([file, stats]): [string, ReadFile] => {
      const known = before?.get(file)
      if (known?.stats !== undefined && isSame(known.stats, stats)) return [file, known]
      const text = readTextSync(file)
      const content = known?.content.text === text ? known.content : { file, text }
      return [file, { content, stats: nowMs - stats.ctimeMs > settledAfterMs ? stats : undefined }]
    }),
  )
}

/** Every write sets `ctime`, and no program can set it back. Source: inode(7). */
const isSame = (one: Stats, other: Stats): boolean =>
  one.ino === other.ino &&
  one.size === other.size &&
  one.ctimeMs === other.ctimeMs &&
  one.mtimeMs === other.mtimeMs
