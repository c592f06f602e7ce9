import { readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import { UsageError } from '../command.ts'
import { topKeys } from '../../dsl/yaml/top-keys.ts'

/**
 * Recursively lists the files whose names match, sorted by name. Returns undefined if the path is a file, and throws
 * `UsageError` if it does not exist.
 */
export function filesIn(path: string, pattern: RegExp): readonly string[] | undefined {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isFile() === true) return undefined
  if (found?.isDirectory() !== true) throw new UsageError(`No such file or directory: ${path}.`)
  return below(path, pattern).filter((file) => resolve(dirname(file)) === resolve(path) || isOurs(file))
}

/** Distinguishes Quorate files from other tools' YAML files by their version key, tests or roles. */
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

/**
 * Walks a directory tree. Skips hidden directories and `node_modules`, which belong to other tools, and directory
 * symlinks, which could loop.
 */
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
