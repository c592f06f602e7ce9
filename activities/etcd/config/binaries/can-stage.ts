import { join } from 'node:path'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type Answer, no, unlessProblems } from '../../../common/answer.ts'
import { hasRoom } from '../../../host/inspect/room.ts'
import { readImage, findPresentImage, isPod } from './pod-image.ts'
import { readLocalPrograms, programNames, readRemotePrograms, type StagedPrograms } from './programs.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { versionsDirOf } from '../../../../dsl/etcd/layout.ts'

export type ProgramSource = NonNullable<Awaited<ReturnType<typeof findProgramSource>>>

export interface Staging extends EtcdHost {
  readonly version: string
  /** Undefined if the worker's machine does not have the version. */
  readonly source?: ProgramSource | undefined
  /** The image of this version, for a static pod. */
  readonly image?: string | undefined
}

/** Finds the binaries of a version on the worker's machine. */
export async function findProgramSource({ binaries }: Cluster, version: string) {
  if (binaries === undefined) return undefined
  const directory = join(binaries, version)
  const programs = await readLocalPrograms(directory)
  return programs && { directory, programs }
}

export const versionDirectory = ({ layout }: Pick<EtcdHost, 'layout'>, version: string): string =>
  `${versionsDirOf(layout)}/${version}`

/**
 * Checks whether a host has or can obtain the binaries of a version. Only a pull can tell if a registry has an image.
 */
export async function canStage(staging: Staging): Promise<Answer> {
  const { remote, version, source } = staging
  const directory = versionDirectory(staging, version)
  // Throws unless a manifest specifies a version and the container runtime responds.
  if (isPod(staging)) await readImage(remote, (await findPresentImage(staging)).image, version)
  const there = await readRemotePrograms(remote, directory)
  if (there) return unlessProblems([whyUnusable(staging, directory, there)])
  const missing = isPod(staging) ? undefined : whyNoSource(staging, directory)
  if (missing !== undefined) return no(missing)
  const bytes = Object.values(source?.programs ?? {}).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  return hasRoom(remote, [{ directory, what: `etcd ${version}`, bytes }])
}

/**
 * Returns why the binaries in a host directory cannot be used for a version. Skips the checksum comparison for a static
 * pod, because binaries from an image may be a different build.
 */
export function whyUnusable(
  { name: host, layout, version, source }: Staging,
  directory: string,
  there: StagedPrograms,
): string | undefined {
  const ours = isPod({ layout }) ? {} : (source?.programs ?? {})
  const other = programNames.find((name) => ours[name] && ours[name].sha256 !== there.programs[name]?.sha256)
  if (other !== undefined)
    return `${directory}/${other} on ${host} does not match the one in ${source?.directory} (SHA-256 on the host: ${there.programs[other]?.sha256 ?? 'none, the file is missing'}; on the worker: ${ours[other]?.sha256}). Determine which is correct and remove the other.`
  if (there.version === version) return undefined
  return there.version === undefined
    ? `${directory}/etcd on ${host} fails to run: ${there.whyNot ?? ''}. Check that it is built for this platform.`
    : `${directory}/etcd on ${host} reports version ${there.version}, not ${version}.`
}

/** Returns why the worker cannot upload a version. */
export function whyNoSource(
  { cluster, name: host, version, source }: Staging,
  directory: string,
): string | undefined {
  if (source) {
    const missing = (['etcd', 'etcdctl'] as const).filter((name) => source.programs[name] === undefined)
    return missing.length > 0 ? `${source.directory} is missing ${missing.join(' and ')}.` : undefined
  }
  return `${host} has no etcd ${version} in ${directory}, and ${noUpload(cluster, version)}. Put etcd, etcdctl and etcdutl in either directory.`
}

/** Returns a clause explaining that the worker does not have a version. */
export const noUpload = ({ name, binaries }: Cluster, version: string): string =>
  binaries === undefined
    ? `the inventory has no \`binaries\` directory for ${name} to upload it from`
    : `${join(binaries, version)} is not on the worker's machine either`
