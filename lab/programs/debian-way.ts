import { copyFile, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from './run-command.ts'
import type { InstallMethod } from './ways.ts'

/**
 * Extracts binaries from Debian packages without installing the packages. Used for etcd 3.4, which ships with bookworm.
 * apt verifies the packages against its signed package lists.
 */
export function debianPackagesMethod(
  packages: readonly string[],
  version: string,
  programs: readonly string[],
): InstallMethod {
  return {
    name: 'the Debian packages',
    async install(directory, onProgress) {
      await requireOffered(packages[0] ?? '', version)
      const packagesDirectory = join(directory, 'packages')
      await mkdir(packagesDirectory)
      onProgress(`downloading ${packages.join(' and ')} with apt-get`)
      const asRoot = process.getuid?.() === 0 ? ['-o', 'APT::Sandbox::User=root'] : []
      await runCommand('apt-get', ['download', '-qq', ...asRoot, ...packages], {
        cwd: packagesDirectory,
        timeoutMs: 5 * 60_000,
      })
      const content = join(packagesDirectory, 'content')
      for (const file of await readdir(packagesDirectory))
        await runCommand('dpkg-deb', ['--extract', join(packagesDirectory, file), content], {
          timeoutMs: 60_000,
        })
      for (const program of programs)
        await copyFile(join(content, 'usr/bin', program), join(directory, program))
      await rm(packagesDirectory, { recursive: true })
    },
  }
}

/** Throws unless apt offers this version. When running as root, fetches the package lists if they are missing. */
async function requireOffered(name: string, version: string): Promise<void> {
  let offered = await candidate(name)
  if (offered === undefined && process.getuid?.() === 0) {
    await runCommand('apt-get', ['update', '-qq'], { timeoutMs: 5 * 60_000 })
    offered = await candidate(name)
  }
  if (offered === undefined) throw new Error(`apt cannot find the package ${name}`)
  if (!offered.startsWith(version)) throw new Error(`apt offers ${name} ${offered}, not ${version}`)
}

async function candidate(name: string): Promise<string | undefined> {
  const output = await runCommand('apt-cache', ['policy', name], {
    timeoutMs: 60_000,
    env: { ...process.env, LC_ALL: 'C' },
  })
  const version = /^\s*Candidate: (\S+)$/m.exec(output)?.[1]
  return version === '(none)' ? undefined : version
}
