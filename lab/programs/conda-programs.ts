import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from './install.ts'
import { condaPackages } from './pinned.ts'
import { programOnPath } from './program.ts'
import { runCommand } from './run-command.ts'

/** Programs that are taken from the PATH or installed from conda-forge. */
type CondaPackage = keyof typeof condaPackages

/** The S3-compatible servers used in tests. */
export type StoreKind = Exclude<CondaPackage, `kubernetes-${string}`>

const cached = (name: CondaPackage): string =>
  join(cacheDirectory(), `${name}-${condaPackages[name].version}`)

/** Returns undefined if the program is not installed. */
export function condaProgram(name: CondaPackage): string | undefined {
  const { program } = condaPackages[name]
  const own = join(cached(name), 'bin', program)
  return existsSync(own) ? own : programOnPath(program, process.env['PATH'] ?? '')
}

/** Installs the program if it is missing. Returns an error message if the installation fails, otherwise undefined. */
export async function provideConda(
  name: CondaPackage,
  say: (line: string) => void,
): Promise<string | undefined> {
  if (condaProgram(name) !== undefined) return undefined
  const { program, version } = condaPackages[name]
  if (spawnSync('micromamba', ['--version']).error)
    return `Put ${program} (from ${name}) on the PATH, or install micromamba.`
  say(`Installing ${name} ${version} from conda-forge …`)
  const from = ['--override-channels', '-c', 'conda-forge', `${name}=${version}`]
  await runCommand('micromamba', ['create', '-qy', '-p', cached(name), ...from], { timeoutMs: 10 * 60_000 })
  return undefined
}
