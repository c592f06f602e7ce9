import { execFile } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { packageRoot } from '../activities/common/package-root.ts'

/** The path of the workflow bundle that Temporal loads. It is written at build time, because bundling takes seconds. */
export const bundleFile = (): string => join(packageRoot(), 'dist', 'workflow-bundle.js')

/** Returns the path of the workflow bundle, building it first if it is missing or outdated. */
export async function loadWorkflowBundle(): Promise<string> {
  const file = bundleFile()
  if (!isFresh(file))
    await promisify(execFile)(process.execPath, [join(dirname(file), 'worker', 'bundle.js')])
  return file
}

function isFresh(file: string): boolean {
  if (!existsSync(file)) return false
  // An installed package never changes, and its file times are just the installation time. See `noMtime` in
  // https://github.com/npm/pacote/blob/main/lib/fetcher.js.
  if (!existsSync(join(packageRoot(), 'tsconfig.json'))) return true
  const writtenMs = statSync(file).mtimeMs
  return ['workflows', 'dsl'].every((directory) => newest(join(dirname(file), directory)) <= writtenMs)
}

const newest = (directory: string): number =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.js'))
    .reduce((latest, entry) => Math.max(latest, statSync(join(entry.parentPath, entry.name)).mtimeMs), 0)
