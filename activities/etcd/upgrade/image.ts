import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { ActionError } from '../../common/failure.ts'
import { withLocalPrograms } from '../../host/files/local-path.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { type HeldImage, isPinned, storedName, versionOfImage } from './image-name.ts'
import { shellScript } from '../../common/shell-script.ts'

interface Needed {
  readonly host: RemoteHost
  readonly image: string
}

/** Makes sure that the container runtime of a host has an image. Pulls it if necessary. */
export async function bringImage(context: ActionContext, { host, image }: Needed): Promise<void> {
  const there = await host.exec({ reads: true, argv: script('has', image), privileged: true })
  if (there.code === 0) return
  context.progress({ text: `${host.name}: ${image}` })
  const key = jobKey(context, `${isPinned(image) ? 'pinned' : 'image'}-${versionOfImage(image)}`)
  await host.job(key, { argv: script(pullScript, image) }, { signal: context.signal })
}

/** Returns the images of a host that have a version in their name. Throws `ActionError` if they cannot be listed. */
export async function listImages(host: RemoteHost, version: string): Promise<readonly HeldImage[]> {
  const argv = ['sh', '-c', `${runtimeFunctions}${listScript}`, 'images', '', '', version]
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
  const argv = script(copyScript, image, directory, all ? 'all' : 'some')
  const { stdout } = await host.job(
    jobKey(context, `programs-${versionOfImage(image)}`),
    { argv },
    { signal: context.signal },
  )
  return stdout.trim() === 'copied'
}

const script = (text: string, image: string, ...words: readonly string[]) => [
  'sh',
  '-c',
  `${runtimeFunctions}${text}`,
  'image',
  image,
  storedName(image),
  ...words,
]

/**
 * Shell functions for whatever container runtime a host has. The first arguments are an image as a manifest names it, and as
 * containerd does. containerd keeps the images of a kubelet in the namespace k8s.io. crictl comes first for a pull, because
 * it uses the mirrors and passwords that the kubelet uses.
 * Source: containerd, docs/cri/crictl.md and `ctr images --help`.
 */
const runtimeFunctions = String.raw`${withLocalPrograms}
image=$1 stored=$2
shift 2
fail() { echo "$1" >&2; exit 91; }
with() { command -v "$1" >/dev/null 2>&1; }
contained() { with ctr && [ -S /run/containerd/containerd.sock ]; }
images() { ctr --namespace k8s.io images "$@"; }
has() {
  if contained; then images ls --quiet | grep -qxF -e "$stored"
  elif with crictl; then crictl inspecti "$image" >/dev/null 2>&1
  elif with podman; then podman image exists "$image"
  else docker image inspect "$image" >/dev/null 2>&1; fi
}
`

/** Argument: a version. Prints a line `NAME DIGEST` for each image. */
const listScript = String.raw`
format='{{.Repository}}:{{.Tag}} {{.Digest}}'
if contained; then all=$(images ls) && all=$(printf '%s\n' "$all" | awk '{ print $1, $3 }')
elif with crictl; then all=$(crictl images --digests --no-trunc) && all=$(printf '%s\n' "$all" | awk '{ print $1 ":" $2, $3 }')
elif with podman; then all=$(podman images --digests --format "$format")
elif with docker; then all=$(docker images --digests --format "$format")
else fail 'there is no ctr, crictl, podman or docker. Install the one for the container runtime of the kubelet'
fi || exit 1
printf '%s\n' "$all" | grep -F -e "$1"
exit 0
`

const pullScript = shellScript('etcd/upgrade/image-pull.sh')

const copyScript = shellScript('etcd/upgrade/image-copy.sh')
