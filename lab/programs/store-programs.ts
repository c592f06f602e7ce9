import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from './binaries.ts'
import { objectStores } from './pinned.ts'
import { runCommand } from './run-command.ts'

/** The servers with the interface of S3 that tests use. They come from the PATH, else from conda-forge. */
export type StoreKind = keyof typeof objectStores

const cached = (kind: StoreKind): string => join(cacheDirectory(), `${kind}-${objectStores[kind].version}`)

/** Returns undefined if the program is not installed. */
export function storeProgram(kind: StoreKind): string | undefined {
  const { program } = objectStores[kind]
  const own = join(cached(kind), 'bin', program)
  if (existsSync(own)) return own
  return spawnSync(program, ['--help']).error ? undefined : program
}

/** Installs the program if it is missing. Returns why it cannot, or undefined. */
export async function provideStore(
  kind: StoreKind,
  say: (line: string) => void,
): Promise<string | undefined> {
  if (storeProgram(kind) !== undefined) return undefined
  const { program, version } = objectStores[kind]
  if (spawnSync('micromamba', ['--version']).error)
    return `Put ${program} of ${kind} on the PATH, or install micromamba.`
  say(`Installing ${kind} ${version} from conda-forge …`)
  const words = [
    'create',
    '-qy',
    '-p',
    cached(kind),
    '--override-channels',
    '-c',
    'conda-forge',
    `${kind}=${version}`,
  ]
  await runCommand('micromamba', words, { timeoutMs: 10 * 60_000 })
  return undefined
}
