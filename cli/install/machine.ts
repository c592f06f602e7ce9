import { spawnSync } from 'node:child_process'
import { existsSync, fchmodSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { packageRoot } from '../../activities/common/package-root.ts'
import { createFile, makeDirectory } from '../../disk/durable.ts'

/** Runs programs and writes files on this machine. */

interface ProgramOptions {
  readonly input?: string
  readonly env?: NodeJS.ProcessEnv
}

export const searchPath = `${process.env['PATH']}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin`

export const tryProgram = (
  [program = '', ...words]: readonly string[],
  { input = '', env }: ProgramOptions = {},
) =>
  spawnSync(program, words, {
    input,
    env: { ...process.env, PATH: searchPath, ...env },
    cwd: '/',
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })

/** Returns a program's output. Throws if it fails. */
export function programOutput(argv: readonly string[], options?: ProgramOptions): string {
  const { status, stdout, stderr, error } = tryProgram(argv, options)
  if (status === 0) return stdout
  throw new Error(
    `${argv.slice(0, 5).join(' ')} failed: ${error?.message ?? (stderr || stdout).trim().slice(-1500)}`,
  )
}

/** Writes a file unless it exists. */
export function writeOnce(path: string, content: string | Uint8Array, mode = 0o600): void {
  if (existsSync(path)) return
  makeDirectory(dirname(path), 0o700)
  createFile(path, content, { mode, prepare: (descriptor) => fchmodSync(descriptor, mode) })
}

/** Returns the paths of the regular files below a directory. */
export const filesBelow = (directory: string): readonly string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
    .toSorted()

/** Fills in a template of deploy/install. */
export const fromTemplate = (name: string, values: Readonly<Record<string, string>> = {}): string =>
  readFileSync(join(packageRoot(), 'deploy/install', `${name}.in`), 'utf8').replace(
    /@(\w+)@/g,
    (_whole, key: string) => values[key] ?? '',
  )

/** True if the units' `ProtectHome` or `PrivateTmp` hides a path. */
export const isHidden = (path: string): boolean => /^\/(root|home|tmp|var\/tmp)\//.test(path)
