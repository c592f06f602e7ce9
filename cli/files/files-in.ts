import { readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import { UsageError } from '../command.ts'
import { topKeys } from '../../dsl/yaml/top-keys.ts'

/**
 * Returns the files in a directory and below it whose names match, sorted by name. Undefined if the path is a file.
 * Throws `UsageError` if it does not exist.
 */
export function filesIn(path: string, pattern: RegExp): readonly string[] | undefined {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isFile() === true) return undefined
  if (found?.isDirectory() !== true) throw new UsageError(`There is no file or directory ${path}.`)
  return below(path, pattern).filter((file) => resolve(dirname(file)) === resolve(path) || isOurs(file))
}

/** The folders of a project have the files of other programs too. Ours have their version, tests or roles. */
function isOurs(file: string): boolean {
  const text = readTextSync(file)
  const keys = topKeys(text)
  const hasVersion = ['runbook', 'part', 'action', 'kind', 'inventory'].some((key) =>
    /^\W?1\b/.test(keys.get(key) ?? ''),
  )
  return (
    hasVersion ||
    (keys.has('roles') && /roles: *(?:\{|\r?\n +\w)/.test(text)) ||
    (keys.has('tests') && /\bexpect\b/.test(text))
  )
}

/** Hidden directories and `node_modules` belong to other programs. Links to directories could form a circle. */
function below(directory: string, pattern: RegExp): readonly string[] {
  const entries = readdirSync(directory, { withFileTypes: true }).toSorted((a, b) =>
    a.name < b.name ? -1 : 1,
  )
  const files = entries.filter((entry) => !entry.isDirectory() && pattern.test(entry.name))
  const folders = entries.filter((entry) => entry.isDirectory() && !/^(?:\.|node_modules$)/.test(entry.name))
  return [
    ...files.map(({ name }) => join(directory, name)),
    ...folders.flatMap(({ name }) => below(join(directory, name), pattern)),
  ]
}
