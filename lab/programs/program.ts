import { delimiter, isAbsolute, join, basename } from 'node:path'
import { isExecutable } from './install.ts'
import { runCommand } from './run-command.ts'

/**
 * Returns the version in the output of a program, such as `3.6.16` in `etcd Version: 3.6.16\nGit SHA: …`, or `1.33.5` in
 * `Kubernetes v1.33.5`.
 */
export function versionIn(output: string): string | undefined {
  return /(?:version:?\s+v?|^(?:Kubernetes )?v)(\d+\.\d+\.\d+[^\s,)]*)/im.exec(output)?.[1]
}

/** Returns the absolute path of a program on a search path, or undefined if it is not found. */
export function programOnPath(program: string, path: string): string | undefined {
  return path
    .split(delimiter)
    .filter((directory) => isAbsolute(directory))
    .map((directory) => join(directory, program))
    .find((candidate) => isExecutable(candidate))
}

/** Throws unless each of these programs in a directory prints this version. */
export async function checkVersions(
  directory: string,
  programs: readonly string[],
  version: string,
): Promise<void> {
  for (const program of programs) {
    const printed = await askForVersion(join(directory, program))
    if (printed !== version) throw new Error(`its version is ${printed ?? 'unknown'}, not ${version}`)
  }
}

/** Returns the version that a program prints, or undefined if it prints none or cannot run. */
export const readPrintedVersion = (program: string): Promise<string | undefined> =>
  askForVersion(program).catch(() => undefined)

async function askForVersion(program: string): Promise<string | undefined> {
  const args = versionArguments[basename(program)] ?? ['--version']
  return versionIn(await runCommand(program, args, { timeoutMs: VERSION_TIMEOUT_MS }))
}

/** The programs that have no `--version` flag. */
const versionArguments: Readonly<Record<string, readonly string[]>> = {
  etcdctl: ['version'],
  etcdutl: ['version'],
  kubeadm: ['version', '--output=short'],
}

/** On macOS, the first launch of a program is slow because the system scans it. */
const VERSION_TIMEOUT_MS = 30_000
