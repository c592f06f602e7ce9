import { readStartSources } from '../service/start-sources.ts'
import { versionIn, readEtcdProgram } from './programs.ts'
import { type Answer, no, yes } from '../../common/answer.ts'
import type { EtcdHost } from '../host/etcd-host.ts'
import { serviceManager } from '../managers/manager.ts'

/**
 * Returns the version of the etcd that the service of a host will start; "" if there is none that runs. That may not be the
 * one in `binDir`: a container has its image, and a unit can name any program. For a static pod, `binDir` follows the image.
 */
export async function readNextVersion({
  remote,
  layout,
}: Pick<EtcdHost, 'remote' | 'layout'>): Promise<string> {
  const { version: argv, programsInImage } = serviceManager(layout.service)
  if (argv) return versionIn((await remote.exec({ reads: true, privileged: true, argv })).stdout) ?? ''
  const named = programsInImage ? undefined : (await readStartSources(remote, layout)).program
  return named?.version || ((await readEtcdProgram(remote, layout.binDir))?.version ?? '')
}

/** Answers whether a host that would start the version `next` is free to run `wanted`, as far as an image decides that. */
export function imageAllows(
  { name, layout }: Pick<EtcdHost, 'name' | 'layout'>,
  next: string,
  wanted: string,
): Answer {
  if (!serviceManager(layout.service).hasFixedImage || next === wanted) return yes
  return no(
    `The container on ${name} runs ${next ? `etcd ${next}` : 'an unknown version of etcd'} from its image, which Quorate cannot change. Create it from an image of etcd ${wanted}.`,
  )
}
