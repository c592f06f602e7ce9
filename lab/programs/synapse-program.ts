import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { packageRoot } from '../layout.ts'
import { BinaryMissingError, installOrThrow, PLATFORM } from './install.ts'
import { synapseVersion } from './pinned.ts'
import { runCommand } from './run-command.ts'
import { type InstallMethod, type OnProgress, runPip } from './ways.ts'

/** Returns why Synapse, the Matrix server, cannot run here, or undefined if it can. */
export function whyNoSynapse(): string | undefined {
  if (process.platform !== 'linux') return 'Synapse binary packages are only available for Linux.'
  return python() === undefined
    ? 'Synapse requires python3 (3.11 or newer) with pip (Debian: apt-get install python3-pip).'
    : undefined
}

/**
 * Returns the path of the Synapse launcher. If it is not cached, installs it first, which takes about two minutes.
 * Throws `BinaryMissingError` if that fails.
 */
export async function findSynapse(onProgress?: OnProgress): Promise<string> {
  const tag = python()
  if (tag === undefined) throw new BinaryMissingError(whyNoSynapse())
  const set = {
    // Compiled packages only work with one Python version, so include it in the name.
    name: `synapse-${synapseVersion}-${PLATFORM}-${tag}`,
    title: `Synapse ${synapseVersion}`,
    programs: [SYNAPSE],
    ways: [pipWay],
    check: async (directory: string) => {
      await runCommand(join(directory, SYNAPSE), ['--help'], { timeoutMs: 60_000 })
    },
  }
  const remedy = 'Check that pip can reach its package index'
  return join(await installOrThrow(set, remedy, { onProgress }), SYNAPSE)
}

const SYNAPSE = 'synapse'

/** Installs into a plain directory, because a virtual environment cannot be renamed afterwards. */
const pipWay: InstallMethod = {
  name: 'the PyPI wheels via pip',
  async install(directory, onProgress) {
    // Written by `uv pip compile --no-deps --generate-hashes`.
    const list = join(packageRoot(), 'lab/programs/synapse-requirements.txt')
    onProgress('installing with pip (about two minutes, first time only)')
    const args = [
      '--root-user-action=ignore',
      '--require-hashes',
      `--target=${join(directory, 'packages')}`,
      `--requirement=${list}`,
    ]
    await runPip('install', args, 15 * 60_000)
    await writeFile(join(directory, SYNAPSE), LAUNCHER, { mode: 0o755 })
  },
}

const LAUNCHER = `#!/bin/sh
PYTHONPATH="$(dirname "$0")/packages" exec python3 -s -m synapse.app.homeserver "$@"
`

/** Returns the tag of the installed Python, such as `cpython-311`, or undefined if it is missing or too old. */
function python(): string | undefined {
  const result = spawnSync('python3', ['-c', PRINT_TAG], { encoding: 'utf8' })
  return result.status === 0 ? result.stdout.trim() : undefined
}

const PRINT_TAG = `import sys, importlib.util as util
print(sys.implementation.cache_tag)
sys.exit(0 if sys.version_info >= (3, 11) and util.find_spec("pip") else 1)`
