import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { chmod, copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { runCommand } from '../../programs/run-command.ts'

/** A container image that consists of binaries in `/usr/local/bin`. */
export interface Image {
  /** Such as `registry.k8s.io/etcd:3.6.16-0`. */
  readonly reference: string
  /** Source paths on this machine, keyed by the file name or absolute path in the image. */
  readonly programs: Readonly<Record<string, string>>
  /** The default command, for containers that do not specify one. */
  readonly command?: readonly string[]
}

/**
 * Writes a single-layer image as an archive that `ctr images import` accepts. Source: Docker Image Specification v1.2,
 * "Combined Image JSON + Filesystem Changeset Format".
 */
export async function writeImage(file: string, { reference, programs, command }: Image): Promise<void> {
  const directory = await mkdtemp(`${file}.`)
  try {
    for (const [name, path] of Object.entries(programs)) {
      const target = join(directory, 'layer', resolve('/usr/local/bin', name))
      await mkdir(dirname(target), { recursive: true })
      await copyFile(path, target)
      await chmod(target, 0o755)
    }
    await pack(join(directory, 'layer'), join(directory, 'layer.tar'), ['.'])
    const config = {
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: { Env: ['PATH=/usr/local/bin'], ...(command && { Entrypoint: command }) },
      rootfs: { type: 'layers', diff_ids: [`sha256:${await sha256(join(directory, 'layer.tar'))}`] },
    }
    const manifest = [{ Config: 'config.json', RepoTags: [reference], Layers: ['layer.tar'] }]
    await writeFile(join(directory, 'config.json'), JSON.stringify(config))
    await writeFile(join(directory, 'manifest.json'), JSON.stringify(manifest))
    await pack(directory, file, ['manifest.json', 'config.json', 'layer.tar'])
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

function pack(directory: string, file: string, names: readonly string[]): Promise<string> {
  const owner = ['--owner=0', '--group=0', '--numeric-owner']
  return runCommand('tar', ['-C', directory, ...owner, '-cf', file, ...names], { timeoutMs: 60_000 })
}

async function sha256(file: string): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(file), hash)
  return hash.digest('hex')
}
