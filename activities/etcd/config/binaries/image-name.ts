/** Returns the version in the tag of an image, such as 3.5.21 for `registry.k8s.io/etcd:3.5.21-0`. */
export const versionOfImage = (image: string): string | undefined => tag.exec(withoutDigest(image))?.[2]

export const whyNoVersion = (image: string): string =>
  `${image} does not specify an etcd version. Use an image tag such as 3.6.16-0.`

export const isPinned = (image: string): boolean => image.includes('@')

const withoutDigest = (image: string): string => image.replace(/@.*$/, '')
const repositoryOf = (image: string): string => withoutDigest(image).replace(/:[^/:]*$/, '')

const tag = /:(v?)(\d+\.\d+\.\d+)([^/:]*)$/

/**
 * Returns the name under which containerd stores a manifest's image. containerd expands short names and drops the tag
 * if there is a digest. `ctr` only finds an image by this name.
 * Source: containerd 1.7, `localResolve` in pkg/cri/server/helpers.go; distribution/reference 0.6, `ParseDockerRef`.
 */
export function storedName(image: string): string {
  const [first = '', ...rest] = repositoryOf(image).split('/')
  const hasRegistry = rest.length > 0 && /^localhost$|[.:A-Z]/.test(first)
  const registry = hasRegistry && first !== 'index.docker.io' ? first : 'docker.io'
  const path = hasRegistry ? rest : [first, ...rest]
  const library = registry === 'docker.io' && path.length === 1 ? ['library'] : []
  const end = isPinned(image) ? image.slice(image.indexOf('@')) : image.slice(repositoryOf(image).length)
  return `${[registry, ...library, ...path].join('/')}${end || ':latest'}`
}

/** An image stored by a container runtime. */
export interface HeldImage {
  readonly name: string
  readonly digest: string | undefined
}

/**
 * Returns the image for a version from the same repository as `image`. Tag suffixes are specific to a version (such as
 * the Kubernetes revision in `3.4.13-3`, or a vendor build), so an image already on the host is preferred. Otherwise
 * the revision is 0. If `image` is pinned by digest, so is the result, provided that the host has the new image.
 * Source: kubernetes/kubernetes#82348 and #100612.
 */
export function imageOfVersion(image: string, version: string, held: readonly HeldImage[] = []): string {
  if (versionOfImage(image) === version) return image
  const [, prefix = '', , suffix = ''] = tag.exec(withoutDigest(image)) ?? []
  const usual = `:${prefix}${version}${suffix.replace(/^-\d+$/, '-0')}`
  const repository = repositoryOf(image)
  const stored = repositoryOf(storedName(image))
  const fitting = held
    .filter(({ name }) => !isPinned(name) && versionOfImage(name) === version)
    .filter(({ name }) => repositoryOf(storedName(name)) === stored)
    .map(({ name, digest }) => ({ end: name.slice(repositoryOf(name).length), digest }))
    .toSorted((a, b) => b.end.localeCompare(a.end, 'en', { numeric: true }))
  const { end = usual, digest } = fitting.find((one) => one.end === usual) ?? fitting[0] ?? {}
  return `${repository}${end}${isPinned(image) && digest !== undefined ? `@${digest}` : ''}`
}
