import { existsSync } from 'node:fs'
import { mkdir, readFile, realpath, rename, stat, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, resolve } from 'node:path'
import { InputError } from '../../activities/common/failure.ts'
import { encodedLike, readText } from '../../activities/common/text-file.ts'
import { type FoundInventory, inventoryWith } from '../../dsl/inventory/found-inventory.ts'
import { withContent } from '../../dsl/inventory/inventory-content.ts'
import { rootOf } from '../../dsl/inventory/inventory-edit.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { isJsonMap, type Values } from '../../dsl/util/json.ts'
import { blockYaml } from '../../dsl/yaml/write-yaml.ts'
import { toJson } from '../../dsl/yaml/yaml-node.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { invalidFile } from '../../worker/settings/settings-file.ts'

/** An inventory that may not exist yet. */
export interface PresentInventory {
  readonly file: string
  readonly text?: string
  readonly content?: Values
  readonly inventory: Pick<Inventory, 'hosts' | 'clusters'>
}

/** Reads an inventory. Throws `InputError` if the file exists and has errors. */
export async function readPresentInventory(file: string): Promise<PresentInventory> {
  if (!existsSync(file)) return { file, inventory: { hosts: {}, clusters: {} } }
  const inventory = await loadInventory(file)
  if (inventory.parts !== undefined)
    throw new InputError(
      `${file} is a directory, and this command writes one file. Name a file outside it with --inventory, and move its hosts and clusters into the directory.`,
    )
  const text = await readText(file)
  const root = rootOf(text)
  const content = 'ok' in root ? undefined : toJson(root)
  return { file, inventory, text, ...(isJsonMap(content) && { content }) }
}

const head = `# The clusters, the hosts of their members, and how to reach them. Written by \`quorate inventory discover\`.
# docs/inventory.schema.json describes every key, and \`quorate inventory check\` compares the file with the hosts.

`

/** Returns the text of the inventory with what was found. Throws `InputError` if that would not be valid. */
export function discoveredText({ file, text, content }: PresentInventory, found: FoundInventory): string {
  const wanted = inventoryWith(content, found)
  const edited =
    text === undefined ? { ok: true, text: `${head}${blockYaml(wanted)}\n` } : withContent(text, wanted)
  if (!('text' in edited))
    throw new InputError(
      `${file} was not changed: ${edited.message}. Write to another file with --inventory, and take over what differs.`,
    )
  const place = { baseDirectory: dirname(resolve(file)), home: homedir() }
  const checked = readInventory({ file, text: edited.text, ...place })
  if (checked.ok) return edited.text
  throw invalidFile(
    'The inventory would not be valid with what was found. It',
    file,
    edited.text,
    checked.problems,
  )
}

/**
 * Writes the inventory in one step. A changed file keeps its encoding and its rights. Throws `InputError` if somebody has
 * changed the file since it was read, for example a run that moved a member.
 */
export async function writeInventory({ file, text: former }: PresentInventory, text: string): Promise<void> {
  if (former === undefined) {
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, text, { flag: 'wx' })
    return
  }
  if ((await readText(file)) !== former)
    throw new InputError(`${file} has changed meanwhile, and nothing was written. Discover again.`)
  const place = await realpath(file)
  const next = `${place}.quorate-new`
  const { mode } = await stat(place)
  await writeFile(next, encodedLike(await readFile(place), text), { mode })
  await rename(next, place)
}
