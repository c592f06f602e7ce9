import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, resolve } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import { InputError } from '../../activities/common/failure.ts'
import { readInventory, readInventoryDirectory } from '../../dsl/inventory/inventory-file.ts'
import { type InventoryText, readPart } from '../../dsl/inventory/inventory-parts.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { filesOfDirectory, readChanged, type ReadFile } from './files.ts'
import { unreadableFile } from '../settings/settings-file.ts'

/** An inventory as defined by its files. Keeps its object identity as long as they are unchanged. */
export interface InventoryFiles {
  readonly isDirectory: boolean
  readonly texts: readonly InventoryText[]
  readonly inventory: Inventory
}

interface Known {
  readonly files: ReadonlyMap<string, ReadFile>
  readonly loaded: Promise<InventoryFiles>
}

/** The last inventory loaded from each path, or its errors. Every step loads the inventory, and it rarely changes. */
const cache = new Map<string, Known>()

/**
 * Loads an inventory file or directory, without the changes stored in the audit log. Throws the same errors as
 * `loadInventoryFiles`.
 */
export const loadInventory = async (path: string): Promise<Inventory> =>
  (await loadInventoryFiles(path)).inventory

/** Throws `InputError` if the inventory is missing or invalid. */
export async function loadInventoryFiles(path: string): Promise<InventoryFiles> {
  const known = cache.get(path)
  const { isDirectory, files } = currentFiles(path, known)
  const texts = [...files.values()].map(({ content }) => content)
  const isSame =
    known?.files.size === files.size && texts.every((one) => known.files.get(one.file)?.content === one)
  const loaded = isSame
    ? known.loaded
    : parseInventory(path, isDirectory, texts).then((inventory) => ({ isDirectory, texts, inventory }))
  cache.set(path, { files, loaded })
  return loaded
}

function currentFiles(path: string, known: Known | undefined) {
  try {
    const isDirectory = statSync(path).isDirectory()
    return { isDirectory, files: readChanged(isDirectory ? filesOfDirectory(path) : [path], known?.files) }
  } catch (error) {
    if (error instanceof InputError) throw error
    const { path: failed } = recordOf(error)
    const file = typeof failed === 'string' ? failed : path
    const advice = 'set QUORATE_INVENTORY to the file or directory that lists your clusters and hosts.'
    throw unreadableFile('The inventory', file, file === path ? advice : 'fix or remove it.', error)
  }
}

/** Throws `InputError` listing the problems if the files are invalid. */
export async function parseInventory(
  path: string,
  isDirectory: boolean,
  texts: readonly InventoryText[],
): Promise<Inventory> {
  const [{ text } = { text: '' }] = texts
  const home = homedir()
  if (isDirectory) await readInTurns(texts)
  const checked = isDirectory
    ? readInventoryDirectory(path, texts, { baseDirectory: resolve(path), home })
    : readInventory({ file: path, text, baseDirectory: dirname(resolve(path)), home })
  if (checked.ok) return checked.value
  const all = new Map(texts.map((one) => [one.file, one.text]))
  throw new InputError(`The inventory has errors.\n${printProblems(checked.problems, all)}`)
}

/** Yields between files, because parsing them all at once would delay the heartbeats of running steps. */
async function readInTurns(texts: readonly InventoryText[]): Promise<void> {
  for (const text of texts) {
    readPart(text)
    await pause()
  }
}
