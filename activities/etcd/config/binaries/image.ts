import { ActionError } from '../../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { type HeldImage, isPinned, storedName, versionOfImage } from './image-name.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, runScript } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'

/** Ensures that the host's container runtime has an image, pulling it if necessary. */
export async function ensureImage(host: EtcdHost, image: string): Promise<void> {
  const names = [image, storedName(image)]
  if ((await askScript(host.remote, hasScript, names)).code === 0) return
  host.context.progress({ text: `${host.name}: ${image}` })
  const part = `${isPinned(image) ? 'pinned' : 'image'}-${versionOfImage(image)}`
  await runScript(host, pullScript, ['image', ...names], { part })
}

/** Lists the images on a host whose names contain `version`. Throws `ActionError` on failure. */
export async function listImages(host: RemoteHost, version: string): Promise<readonly HeldImage[]> {
  const exited = await askScript(host, listScript, [version])
  if (exited.code !== 0)
    throw new ActionError(`Could not list the container images on ${host.name}: ${whyFailed(exited)}.`)
  const found = exited.stdout.matchAll(/^([\w./:@-]+) (sha256:[0-9a-f]{64})?/gm)
  return [...found].map(([, name = '', digest]) => ({ name, digest }))
}

/**
 * Copies the binaries from an image to a directory on the host, without using the network. If `all` is set and the
 * image has no etcdutl, nothing is copied. Returns true if the binaries were copied.
 */
export async function extractPrograms(host: EtcdHost, image: string, directory: string, all: boolean) {
  const words = ['image', image, storedName(image), directory, all ? 'all' : 'some']
  const { stdout } = await runScript(host, copyScript, words, { part: `programs-${versionOfImage(image)}` })
  return stdout.trim() === 'copied'
}

const hasScript = `${shellScript('etcd/config/binaries/image-functions.sh')}has "$1" "$2"`

const listScript = shellScript('etcd/config/binaries/image-list.sh')

const pullScript = shellScript('etcd/config/binaries/image-pull.sh')

const copyScript = shellScript('etcd/config/binaries/image-copy.sh')
