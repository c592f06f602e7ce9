import { readStartSources } from '../files/start-sources.ts'
import { versionIn, readInstalledVersion } from './programs.ts'
import { type Answer, no, yes } from '../../../common/answer.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { serviceManager } from '../../access/managers/manager.ts'

/**
 * Returns the etcd version that the host's service will start, or "" if there is no working binary. This can differ
 * from the version in `binDir`, because a container uses its image and a unit can specify any binary. For a static pod,
 * `binDir` follows the image.
 */
export async function readNextVersion(host: Pick<EtcdHost, 'remote' | 'layout'>): Promise<string> {
  const { remote, layout } = host
  const { version: argv, programsInImage } = serviceManager(layout.service)
  if (argv) return versionIn((await remote.exec({ reads: true, privileged: true, argv })).stdout) ?? ''
  const named = programsInImage ? undefined : (await readStartSources(remote, layout)).program
  return named?.version || readInstalledVersion(host)
}

/** Checks whether a host can run `wanted`. A host with a fixed container image can only run its version, `next`. */
export function imageAllows(
  { name, layout }: Pick<EtcdHost, 'name' | 'layout'>,
  next: string,
  wanted: string,
): Answer {
  if (!serviceManager(layout.service).hasFixedImage || next === wanted) return yes
  return no(
    `The container on ${name} runs ${next ? `etcd ${next}` : 'an unknown version of etcd'} from its image, which Quorate cannot change. Recreate the container from an etcd ${wanted} image, with the same mounts. If its data directory is not on one, copy it out first, because it is deleted with the container.`,
  )
}
