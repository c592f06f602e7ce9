import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ActionError, attempt, RefusedError } from '../../common/failure.ts'
import { memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { manifestFunctions } from '../config/manifest-place.ts'
import { imageIn } from '../config/pod-edit.ts'
import { whyFailed } from '../../host/ssh/remote-host.ts'
import { podManifestOf } from '../managers/static-pod.ts'
import { listImages } from './image.ts'
import { imageOfVersion, versionOfImage, whyNoVersion } from './image-name.ts'

/** Returns the image of a version for a host with static pods. `present` is the image that the host has now. */
export async function readImage(
  context: ActionContext,
  { host, present, version }: { readonly host: string; readonly present: string; readonly version: string },
): Promise<string> {
  if (versionOfImage(present) === version) return present
  return imageOfVersion(present, version, await listImages(context.host(host), version))
}

/** The etcd of a host with static pods. */
interface PodPrograms {
  readonly image: string
  readonly version: string
  /** The target of `binDir`; "" without one. */
  readonly link: string
}

/**
 * Returns the image that etcd has on a host, or gets there. A spare gets that of the members: a manifest that it has kept
 * from an earlier member may be of an older version. Throws `RefusedError` if no manifest names a version.
 */
export async function findPresentImage(
  context: ActionContext,
  cluster: Cluster,
  host: string,
): Promise<PodPrograms> {
  const { link, started, image: own } = await lookAt(context, cluster, host)
  const counts = own !== undefined && (started || memberOn(cluster, host) !== undefined)
  const image = counts ? own : ((await imageOfMembers(context, cluster)) ?? own)
  const version = image === undefined ? undefined : versionOfImage(image)
  if (image !== undefined && version !== undefined) return { image, version, link }
  throw new RefusedError(
    image === undefined
      ? `No member of ${cluster.name} has a manifest of etcd that could be read, so the version of etcd is unknown. Correct etcd.service.manifest in the inventory.`
      : whyNoVersion(image),
    { precondition: 'programs-obtainable' },
  )
}

/** Returns the target of `binDir`, and the image in the manifest from which etcd starts next. */
async function lookAt(context: ActionContext, cluster: Cluster, name: string) {
  const { config, binDir } = layoutOn(cluster, name)
  const argv = ['sh', '-c', lookScript, 'sh', config.path, binDir]
  const exited = await context.host(name).exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`${config.path} on ${name} could not be read: ${whyFailed(exited)}.`)
  const [link = '', state, ...lines] = exited.stdout.split('\n')
  const text = lines.join('\n')
  return { link, started: state === 'started', ...(text.trim() !== '' && { image: imageIn(text) }) }
}

/** Returns the image of the first member that has a manifest. Asks all at once, because a lost host answers slowly. */
async function imageOfMembers(context: ActionContext, cluster: Cluster): Promise<string | undefined> {
  const looks = await waitForAll(
    Object.values(cluster.members)
      .filter((host) => podManifestOf(layoutOn(cluster, host).service) !== undefined)
      .map((host) => attempt(() => lookAt(context, cluster, host))),
  )
  return looks.flatMap((look) => ('value' in look ? (look.value.image ?? []) : []))[0]
}

/** Arguments: manifest, binDir. The directory's path is part of the link's text, so this does not look inside it. */
const lookScript = String.raw`${manifestFunctions}
readlink "$2" || echo
if [ -f "$manifest" ]; then echo started; else echo; fi
file=$(starts_from)
[ ! -f "$file" ] || cat "$file"
`
