import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseDocument } from 'yaml'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import type { World } from './world.ts'

/** Lets the worker upload a version of etcd from its own machine. Returns the full version. */
export async function offerVersion(world: World, minor: EtcdMinor): Promise<string> {
  const { version, ...programs } = await createBinaryFinder().etcd(minor)
  const binaries = join(world.directory, 'binaries')
  mkdirSync(join(binaries, version), { recursive: true })
  for (const [name, path] of Object.entries(programs))
    if (path) symlinkSync(path, join(binaries, version, name))
  const inventory = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
  inventory.setIn(['clusters', 'demo', 'binaries'], binaries)
  for (const { name, layout } of world.lab.hosts)
    inventory.setIn(['hosts', name, 'etcd', 'versionsDir'], join(layout.root, 'versions'))
  writeFileSync(world.lab.inventory, inventory.toString())
  return version
}
