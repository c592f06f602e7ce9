import { dirname } from 'node:path'
import { offerBinaries } from '../../lab/layout.ts'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import type { World } from './world.ts'

/** Lets the worker upload a version of etcd from its own machine. Returns the full version. */
export async function offerVersion(world: Pick<World, 'lab'>, minor: EtcdMinor): Promise<string> {
  const programs = await createBinaryFinder().etcd(minor)
  offerBinaries(dirname(world.lab.inventory), [programs])
  return programs.version
}
