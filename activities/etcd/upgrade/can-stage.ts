import { join } from 'node:path'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type Answer, no, unlessProblems } from '../../common/answer.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { readImage, findPresentImage, isPod } from './pod-image.ts'
import {
  readLocalPrograms,
  programNames,
  type Programs,
  readRemotePrograms,
  type StagedPrograms,
} from './programs.ts'
import type { EtcdHost } from '../host/etcd-host.ts'
import { versionsDirOf } from '../../../dsl/inventory/etcd-layout.ts'

export interface ProgramSource {
  /** On the worker's machine. */
  readonly directory: string
  readonly programs: Programs
}

export interface Staging extends EtcdHost {
  readonly version: string
  /** Missing if the worker's machine does not have the version. */
  readonly source?: ProgramSource | undefined
  /** The image of this version, for a static pod. */
  readonly image?: string | undefined
}

export async function findProgramSource(
  { binaries }: Cluster,
  version: string,
): Promise<ProgramSource | undefined> {
  if (binaries === undefined) return undefined
  const directory = join(binaries, version)
  const programs = await readLocalPrograms(directory)
  return programs && { directory, programs }
}

export const versionDirectory = ({ layout }: Pick<EtcdHost, 'layout'>, version: string): string =>
  `${versionsDirOf(layout)}/${version}`

/** Answers whether a host has the programs of a version or can get them. Only a pull shows whether a registry has an image. */
export async function canStage(staging: Staging): Promise<Answer> {
  const { remote, version, source } = staging
  const directory = versionDirectory(staging, version)
  // This throws unless a manifest names a version and the container runtime answers.
  if (isPod(staging)) await readImage(remote, (await findPresentImage(staging)).image, version)
  const there = await readRemotePrograms(remote, directory)
  if (there) return unlessProblems([whyUnusable(staging, directory, there)])
  const missing = isPod(staging) ? undefined : whyNoSource(staging, directory)
  if (missing !== undefined) return no(missing)
  const bytes = Object.values(source?.programs ?? {}).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  return hasRoom(remote, [{ directory, what: `etcd ${version}`, bytes }])
}

/** Returns why the programs in a directory of a host cannot serve as a version. Those of an image may be another build. */
export function whyUnusable(
  { name: host, layout, version, source }: Staging,
  directory: string,
  there: StagedPrograms,
): string | undefined {
  const ours = isPod({ layout }) ? {} : (source?.programs ?? {})
  const other = programNames.find((name) => ours[name] && ours[name].sha256 !== there.programs[name]?.sha256)
  if (other !== undefined)
    return `${directory}/${other} on ${host} is not the one in ${source?.directory} (SHA-256 ${there.programs[other]?.sha256 ?? 'none: it is missing'} there, ${ours[other]?.sha256} here). Find out which is right, and remove the other.`
  if (there.version === version) return undefined
  return there.version === undefined
    ? `${directory}/etcd on ${host} does not run there: ${there.whyNot ?? ''}. Check that it is built for this platform.`
    : `${directory}/etcd on ${host} says that it is ${there.version}, not ${version}.`
}

/** Returns why the worker cannot upload a version. */
export function whyNoSource(
  { cluster, name: host, version, source }: Staging,
  directory: string,
): string | undefined {
  if (source) {
    const missing = (['etcd', 'etcdctl'] as const).filter((name) => source.programs[name] === undefined)
    return missing.length > 0 ? `${source.directory} has no ${missing.join(' and no ')}.` : undefined
  }
  return `${host} has no etcd ${version} in ${directory}, and ${noUpload(cluster, version)}. Put etcd, etcdctl and etcdutl into one of the two.`
}

/** Says, as a clause, that the worker does not have a version. */
export const noUpload = ({ name, binaries }: Cluster, version: string): string =>
  binaries === undefined
    ? `the inventory has no \`binaries\` directory for ${name} to upload it from`
    : `${join(binaries, version)} is not on the worker's machine either`
