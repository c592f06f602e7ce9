import { join } from 'node:path'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { type Answer, no, unlessProblems } from '../../common/answer.ts'
import { RefusedError } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { hasRoom } from '../../host/inspect/room.ts'
import { podManifestOf } from '../managers/static-pod.ts'
import { readImage, findPresentImage } from './pod-image.ts'
import {
  readLocalPrograms,
  programNames,
  type Programs,
  readRemotePrograms,
  type StagedPrograms,
} from './programs.ts'

export interface ProgramSource {
  /** On the worker's machine. */
  readonly directory: string
  readonly programs: Programs
}

export interface Staging {
  readonly cluster: Cluster
  readonly host: string
  readonly version: string
  /** Missing if the worker's machine does not have the version. */
  readonly source?: ProgramSource
  /** The image of this version, for a static pod. */
  readonly image?: string
}

export const isPod = (cluster: Cluster, host: string): boolean =>
  podManifestOf(layoutOn(cluster, host).service) !== undefined

export async function findProgramSource(
  { binaries }: Cluster,
  version: string,
): Promise<ProgramSource | undefined> {
  if (binaries === undefined) return undefined
  const directory = join(binaries, version)
  const programs = await readLocalPrograms(directory)
  return programs && { directory, programs }
}

/** Returns the directory for the programs of a version. Throws `RefusedError` if the host has no `versionsDir`. */
export function versionDirectory(cluster: Cluster, host: string, version: string): string {
  const { versionsDir } = layoutOn(cluster, host)
  if (versionsDir !== undefined) return `${versionsDir}/${version}`
  throw new RefusedError(whyNoVersionsDir(cluster, host), { precondition: 'programs-obtainable' })
}

export function hasVersionsDir(cluster: Cluster, host: string): Answer {
  const { versionsDir } = layoutOn(cluster, host)
  return unlessProblems([versionsDir === undefined ? whyNoVersionsDir(cluster, host) : undefined])
}

const whyNoVersionsDir = (cluster: Cluster, host: string): string =>
  `The inventory has no versionsDir for ${host}. Set it under \`etcd\`: a directory with one subdirectory for each version, one of which ${layoutOn(cluster, host).binDir} links to.`

/** Answers whether a host has the programs of a version or can get them. Only a pull shows whether a registry has an image. */
export async function canStage(context: ActionContext, staging: Staging): Promise<Answer> {
  const { cluster, host, version, source } = staging
  const named = hasVersionsDir(cluster, host)
  if (named.is !== 'yes') return named
  const directory = versionDirectory(cluster, host, version)
  const remote = context.host(host)
  const pod = isPod(cluster, host)
  // This throws unless a manifest names a version and the container runtime answers.
  if (pod)
    await readImage(context, {
      host,
      present: (await findPresentImage(context, cluster, host)).image,
      version,
    })
  const there = await readRemotePrograms(remote, directory)
  if (there) return unlessProblems([whyUnusable(staging, directory, there)])
  const missing = pod ? undefined : whyNoSource(staging, directory)
  if (missing !== undefined) return no(missing)
  const bytes = Object.values(source?.programs ?? {}).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  return hasRoom(remote, [{ directory, what: `etcd ${version}`, bytes }])
}

/** Returns why the programs in a directory of a host cannot serve as a version. Those of an image may be another build. */
export function whyUnusable(
  { cluster, host, version, source }: Staging,
  directory: string,
  there: StagedPrograms,
): string | undefined {
  const ours = isPod(cluster, host) ? {} : (source?.programs ?? {})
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
  { cluster, host, version, source }: Staging,
  directory: string,
): string | undefined {
  if (source) {
    const missing = (['etcd', 'etcdctl'] as const).filter((name) => source.programs[name] === undefined)
    return missing.length > 0 ? `${source.directory} has no ${missing.join(' and no ')}.` : undefined
  }
  const here =
    cluster.binaries === undefined
      ? `the inventory has no \`binaries\` directory for ${cluster.name} to upload it from`
      : `${join(cluster.binaries, version)} is not on the worker's machine either`
  return `${host} has no etcd ${version} in ${directory}, and ${here}. Put etcd, etcdctl and etcdutl into one of the two.`
}
