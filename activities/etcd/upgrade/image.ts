import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { type HeldImage, isPinned, storedName, versionOfImage } from './image-name.ts'
import { shellScript } from '../../common/shell-script.ts'

interface Needed {
  readonly host: RemoteHost
  readonly image: string
}

/** Makes sure that the container runtime of a host has an image. Pulls it if necessary. */
export async function bringImage(context: ActionContext, { host, image }: Needed): Promise<void> {
  const there = await host.exec({ reads: true, argv: imageArgv(hasScript, image), privileged: true })
  if (there.code === 0) return
  context.progress({ text: `${host.name}: ${image}` })
  const key = jobKey(context, `${isPinned(image) ? 'pinned' : 'image'}-${versionOfImage(image)}`)
  await host.job(key, { argv: imageArgv(pullScript, image) }, { signal: context.signal })
}

/** Returns the images of a host that have a version in their name. Throws `ActionError` if they cannot be listed. */
export async function listImages(host: RemoteHost, version: string): Promise<readonly HeldImage[]> {
  const argv = ['sh', '-c', listScript, 'images', version]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`The container images on ${host.name} could not be listed: ${whyFailed(exited)}.`)
  return [...exited.stdout.matchAll(/^([\w./:@-]+) (sha256:[0-9a-f]{64})?/gm)].map(
    ([, name = '', digest]) => ({
      name,
      digest,
    }),
  )
}

/**
 * Copies the programs in an image to a directory of the host, which needs no network. Some images have no etcdutl. With
 * `all`, these are not copied. Returns true if the programs were copied.
 */
export async function extractPrograms(
  context: ActionContext,
  { host, image, directory, all }: Needed & { readonly directory: string; readonly all: boolean },
): Promise<boolean> {
  const argv = imageArgv(copyScript, image, directory, all ? 'all' : 'some')
  const { stdout } = await host.job(
    jobKey(context, `programs-${versionOfImage(image)}`),
    { argv },
    { signal: context.signal },
  )
  return stdout.trim() === 'copied'
}

const imageArgv = (script: string, image: string, ...words: readonly string[]) => [
  'sh',
  '-c',
  script,
  'image',
  image,
  storedName(image),
  ...words,
]

const hasScript = `${shellScript('etcd/upgrade/image-functions.sh')}has "$1" "$2"`

const listScript = shellScript('etcd/upgrade/image-list.sh')

const pullScript = shellScript('etcd/upgrade/image-pull.sh')

const copyScript = shellScript('etcd/upgrade/image-copy.sh')
