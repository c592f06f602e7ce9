import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { readInventoryDirectory } from '../../dsl/inventory/inventory-file.ts'
import { type InventoryText, readPart } from '../../dsl/inventory/inventory-parts.ts'
import type { Problem } from '../../dsl/yaml/problem.ts'
import { entryOf } from '../../dsl/yaml/yaml-node.ts'
import { filesOfDirectory, isInventoryName, readChanged } from '../../worker/inventory/files.ts'
import { setting } from '../command.ts'

/** True if the file belongs to the `QUORATE_INVENTORY` directory, regardless of its content. */
export function isInInventory(file: string, environment: NodeJS.ProcessEnv): boolean {
  const inventory = setting(environment, 'QUORATE_INVENTORY')
  return (
    inventory !== undefined &&
    resolve(inventory) === resolve(dirname(file)) &&
    isInventoryName(basename(file))
  )
}

/**
 * Checks inventories. Files in the same directory are checked as one inventory, unless each file is a complete
 * inventory.
 */
export function lintInventories(files: readonly InventoryText[], environment: NodeJS.ProcessEnv) {
  const directories = new Set(files.map(({ file }) => dirname(file)))
  return [...directories].map((directory) => {
    const given = files.filter(({ file }) => dirname(file) === directory)
    const isUsed = given.some(({ file }) => isInInventory(file, environment))
    const parts = isUsed ? allIn(directory) : given
    const together = problemsOf(directory, parts)
    const texts = new Map(parts.map(({ file, text }) => [file, text]))
    if (isUsed || together.length === 0 || !parts.every(isWhole))
      return { problems: together, warnings: [], texts }
    const problems = parts.flatMap((part) => problemsOf(directory, [part]))
    const hint = `Each file is a valid inventory, but they conflict with each other, so ${join(directory, '/')} cannot be used as QUORATE_INVENTORY.`
    const warnings = problems.length > 0 ? [] : together.slice(0, 1).map((first) => ({ ...first, hint }))
    return { problems, warnings, texts }
  })
}

const allIn = (directory: string): readonly InventoryText[] =>
  [...readChanged(filesOfDirectory(directory), undefined).values()].map(({ content }) => content)

function problemsOf(directory: string, parts: readonly InventoryText[]): readonly Problem[] {
  const checked = readInventoryDirectory(directory, parts, {
    baseDirectory: resolve(directory),
    home: homedir(),
  })
  return checked.ok ? [] : checked.problems
}

function isWhole(text: InventoryText): boolean {
  const part = readPart(text)
  if (!part.ok) return /^hosts:/m.test(text.text) && /^clusters:/m.test(text.text)
  return ['hosts', 'clusters'].every((key) => entryOf(part.value.root, key) !== undefined)
}
