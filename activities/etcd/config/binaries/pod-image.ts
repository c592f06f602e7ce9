import { attempt, RefusedError } from '../../../common/failure.ts'
import { memberOn } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { manifestFunctions } from '../files/manifest-place.ts'
import { imageIn } from '../files/pod-edit.ts'
import { podManifestOf } from '../../access/managers/static-pod.ts'
import { listImages } from './image.ts'
import { imageOfVersion, versionOfImage, whyNoVersion } from './image-name.ts'
import { type EtcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from '../../access/host/ask.ts'

export const isPod = ({ layout }: Pick<EtcdHost, 'layout'>): boolean =>
  podManifestOf(layout.service) !== undefined

/** Returns the image to use for a version on a static pod host. `present` is the host's current image. */
export async function readImage(host: RemoteHost, present: string, version: string): Promise<string> {
  if (versionOfImage(present) === version) return present
  return imageOfVersion(present, version, await listImages(host, version))
}

/**
 * Returns the etcd image that a host uses or will use. A spare gets the members' image, because a manifest left over
 * from an earlier member may specify an older version. `link` is the target of `binDir`, or "". Throws `RefusedError`
 * if no manifest specifies a version.
 */
export async function findPresentImage(host: EtcdHost) {
  const { cluster } = host
  const { link, started, image: own } = await lookAt(host)
  const counts = own !== undefined && (started || memberOn(cluster, host.name) !== undefined)
  const image = counts ? own : ((await imageOfMembers(host)) ?? own)
  const version = image === undefined ? undefined : versionOfImage(image)
  if (image !== undefined && version !== undefined) return { image, version, link }
  throw new RefusedError(
    image === undefined
      ? `Could not determine the etcd version because no member of ${cluster.name} has a readable etcd manifest. Fix etcd.service.manifest in the inventory.`
      : whyNoVersion(image),
    { precondition: 'programs-obtainable' },
  )
}

/** Returns the target of `binDir` and the image in the manifest that etcd will next start from. */
async function lookAt({ remote, layout: { config, binDir } }: EtcdHost) {
  const output = await readOutput(remote, config.path, lookScript, [config.path, binDir])
  const [link = '', state, ...lines] = output.split('\n')
  const text = lines.join('\n')
  return { link, started: state === 'started', ...(text.trim() !== '' && { image: imageIn(text) }) }
}

/** Returns the image of the first member with a manifest. Queries in parallel because a dead host is slow to fail. */
async function imageOfMembers({ cluster, context }: EtcdHost): Promise<string | undefined> {
  const pods = memberHosts(cluster, context).filter(isPod)
  const looks = await waitForAll(pods.map((host) => attempt(() => lookAt(host))))
  return looks.flatMap((look) => ('value' in look ? (look.value.image ?? []) : []))[0]
}

/** Arguments: manifest, binDir. The link target identifies the version, so the directory itself is not read. */
const lookScript = String.raw`${manifestFunctions}
readlink "$2" || echo
if [ -f "$manifest" ]; then echo started; else echo; fi
file=$(starts_from)
[ ! -f "$file" ] || cat "$file"
`
