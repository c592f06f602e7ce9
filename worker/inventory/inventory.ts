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

/** An inventory as its files have it. It stays the same object while they stay the same. */
export interface InventoryFiles {
  readonly isDirectory: boolean
  readonly texts: readonly InventoryText[]
  readonly inventory: Inventory
}

interface Known {
  readonly files: ReadonlyMap<string, ReadFile>
  readonly loaded: Promise<InventoryFiles>
}

/** The last inventory at each path, or its problems. Each step asks for the inventory, and it rarely changes. */
const cache = new Map<string, Known>()

/** Returns the inventory in a file or directory, without the changes that the record keeps. Throws as `loadInventoryFiles`. */
export const loadInventory = async (path: string): Promise<Inventory> =>
  (await loadInventoryFiles(path)).inventory

/** Throws `InputError` if the inventory is missing, or with its problems. */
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
    throw unreadableFile('The inventory', file, file === path ? advice : 'repair or remove it.', error)
  }
}

/** Throws `InputError` with the problems of the texts. */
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

/** Parsing all files at once would hold up the heartbeats of running steps. */
async function readInTurns(texts: readonly InventoryText[]): Promise<void> {
  for (const text of texts) {
    readPart(text)
    await pause()
  }
}
