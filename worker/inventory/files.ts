import { readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { InventoryText } from '../../dsl/inventory/inventory-parts.ts'

/** An inventory file as it was last read. */
export interface ReadFile {
  /** Keeps its object identity as long as the text is unchanged. */
  readonly content: InventoryText
  /** Undefined if the file was modified so recently that another change could get the same timestamp. */
  readonly stats: Stats | undefined
}

const maxFiles = 5000
export const maxInventoryBytes = 8 * 1024 * 1024

/** Some file systems store timestamps with two-second resolution. */
const settledAfterMs = 2500

/** Skips hidden files, which editors use for locks and drafts and Kubernetes uses for volume versions. */
export const isInventoryName = (name: string): boolean => /^[^.].*\.ya?ml$/i.test(name)

/**
 * Lists the YAML files in an inventory directory, sorted by name. Throws `InputError` if there are none or too many.
 */
export function filesOfDirectory(directory: string): readonly string[] {
  const names = readdirSync(directory).filter(isInventoryName).toSorted()
  if (names.length === 0)
    throw new InputError(`The inventory directory ${directory} contains no .yaml or .yml files.`)
  if (names.length > maxFiles)
    throw new InputError(
      `The inventory ${directory} has ${names.length} files; the limit is ${maxFiles}. Combine several clusters in one file.`,
    )
  return names.map((name) => join(directory, name))
}

/** Rereads the files that have changed. Throws `InputError` if they are too large, and passes on `node:fs` errors. */
export function readChanged(
  files: readonly string[],
  before: ReadonlyMap<string, ReadFile> | undefined,
): ReadonlyMap<string, ReadFile> {
  const nowMs = Date.now()
  // Every step calls this, and the async API is several times slower.
  const found = files.map((file) => [file, statSync(file)] as const)
  const bytes = found.reduce((sum, [, { size }]) => sum + size, 0)
  if (files.length > 1 && bytes > maxInventoryBytes)
    throw new InputError(
      `The inventory files total ${bytes} bytes; the limit is ${maxInventoryBytes} (8 MiB). Move settings into "defaults", or move some clusters to workers with a separate inventory and task queue.`,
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

/** True if a file is unchanged. Every write updates `ctime`, and no program can reset it. Source: inode(7). */
const isSame = (one: Stats, other: Stats): boolean =>
  one.ino === other.ino &&
  one.size === other.size &&
  one.ctimeMs === other.ctimeMs &&
  one.mtimeMs === other.mtimeMs
