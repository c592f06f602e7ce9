import { join } from 'node:path'
import { packageRoot } from '../../lab/layout.ts'
import { runCommand } from '../../lab/programs/run-command.ts'
import { prune } from '../../scripts/prune.mjs'

/** Packs the built package into a directory and returns the path of the tarball. */
export async function packInto(directory: string): Promise<string> {
  // --ignore-scripts skips prepack, which would remove the files of earlier builds.
  prune(packageRoot(), true)
  const flags = ['--ignore-scripts', '--silent', '--pack-destination', directory]
  return join(
    directory,
    (await runCommand('npm', ['pack', ...flags], { cwd: packageRoot(), timeoutMs: 300_000 })).trim(),
  )
}

/** Installs the package with npm. `flags` specifies where. */
export async function install(file: string, ...flags: readonly string[]): Promise<void> {
  await runCommand('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...flags, file], {
    timeoutMs: 600_000,
  })
}
