import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { cacheDirectory } from '../lab/programs/binaries.ts'
import { installOnce } from '../lab/programs/install.ts'
import { runCommand } from '../lab/programs/run-command.ts'
import type { InstallMethod } from '../lab/programs/ways.ts'
import type { World } from './world.ts'

/** Runs a playbook. Throws if it fails. */
export type Playbook = (file: string) => Promise<void>

/**
 * Installs Ansible into the cache and prepares the lab hosts for it. Throws an error with a short reason on failure.
 */
export async function prepareAnsible(
  { lab, directory, peerEnvironment }: World,
  say: (line: string) => void,
): Promise<Playbook> {
  const program = await findAnsible(say)
  const python = await copyPython(lab)
  const env = {
    ...process.env,
    ...peerEnvironment,
    ANSIBLE_HOME: join(directory, 'ansible'),
    ANSIBLE_PYTHON_INTERPRETER: python,
    ANSIBLE_PIPELINING: 'true',
    ANSIBLE_SSH_ARGS: `-F ${peerEnvironment['SSH_CONFIG']}`,
    ANSIBLE_LOCALHOST_WARNING: 'false',
    ANSIBLE_INVENTORY_UNPARSED_WARNING: 'false',
  }
  return async (file) => {
    await runCommand(program, [file], { timeoutMs: 5 * 60_000, env })
  }
}

const VERSION = '2.19.14'
const PLAYBOOK = 'ansible-playbook'

async function findAnsible(say: (line: string) => void): Promise<string> {
  const tag = (await runCommand('python3', ['-c', PRINT_TAG], { timeoutMs: 30_000 })).trim()
  const set = {
    // Compiled packages only work with one Python version, so include that version in the name.
    name: `ansible-${VERSION}-${process.platform}-${process.arch}-${tag}`,
    title: `Ansible ${VERSION}`,
    programs: [PLAYBOOK],
    ways: [pipWay],
    check: async (directory: string) => {
      await runCommand(join(directory, PLAYBOOK), ['--version'], { timeoutMs: 60_000 })
    },
  }
  const result = await installOnce(set, { cacheDirectory: cacheDirectory(), onProgress: say })
  if (result.kind === 'installed') return join(result.directory, PLAYBOOK)
  throw new Error(result.reasons.join('; '))
}

const PRINT_TAG = 'import sys; print(sys.implementation.cache_tag)'

/** Installs into a plain directory because a virtual environment cannot be renamed afterwards. */
const pipWay: InstallMethod = {
  name: 'the PyPI wheels via pip',
  async install(directory) {
    const packages = join(directory, 'packages')
    const options = ['--quiet', '--no-input', '--disable-pip-version-check', '--only-binary=:all:']
    await runCommand(
      'python3',
      ['-m', 'pip', 'install', ...options, `--target=${packages}`, `ansible-core==${VERSION}`],
      { timeoutMs: 10 * 60_000 },
    )
    await writeFile(join(directory, PLAYBOOK), LAUNCHER, { mode: 0o755 })
  },
}

const LAUNCHER = `#!/bin/sh
packages="$(dirname "$0")/packages"
PYTHONPATH="$packages" exec python3 -s "$packages/bin/${PLAYBOOK}" "$@"
`

/**
 * Copies this machine's Python to the hosts, which have only part of the standard library, and returns its path. Only
 * works with Debian's Python, which needs no other files.
 */
async function copyPython(lab: World['lab']): Promise<string> {
  const where = (await runCommand('/usr/bin/python3', ['-c', PRINT_PLACES], { timeoutMs: 30_000 })).trim()
  const [python = '', library = ''] = where.split('\n')
  const archive = join(lab.directory, 'python.tar')
  await runCommand('tar', ['-C', '/', '-cf', archive, ...EXCLUDED, python.slice(1), library.slice(1)], {
    timeoutMs: 60_000,
  })
  const stdin = await readFile(archive)
  await Promise.all(
    lab.hosts.map(async ({ name }) => {
      await lab.run(name, ['tar', '-C', '/', '-xf', '-'], { stdin })
      const { code, stderr } = await lab.run(name, [python, '-c', 'import json, shutil, ssl'])
      if (code !== 0) throw new Error(`Python failed to run on lab host ${name}: ${stderr.trim()}`)
    }),
  )
  return python
}

const PRINT_PLACES = `import os, sys, sysconfig
print(os.path.realpath(sys.executable), sysconfig.get_path("stdlib"), sep="\\n")`

const EXCLUDED = ['--exclude=__pycache__', '--exclude=test', '--exclude=dist-packages']
