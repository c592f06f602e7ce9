import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { RefusedError } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { serviceManager } from '../managers/manager.ts'
import { tlsPaths } from './model-settings.ts'
import type { EtcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'

/** The directories of a host that a container mounts: the path in the container by the path on the host. */
export type Mounts = NonNullable<EtcdLayout['mounts']>

/** Returns the mounts from the inventory, or else from the container itself. Returns `undefined` if there are none. */
export async function readMounts(
  host: RemoteHost,
  { mounts, service }: Pick<EtcdLayout, 'mounts' | 'service'>,
): Promise<Mounts | undefined> {
  const argv = serviceManager(service).mounts
  if (mounts !== undefined || argv === undefined) return mounts
  const { code, stdout } = await host.exec({ reads: true, argv, privileged: true })
  if (code !== 0) return undefined
  const pairs = stdout.split('\n').map((line) => line.split('\t'))
  return Object.fromEntries(pairs.flatMap(([from, to]) => (from && to ? [[from, to] as const] : [])))
}

/** Converts a path on the host to the path that etcd sees. */
export function pathSeen(mounts: Mounts | undefined, path: string): string {
  return movedPath(Object.entries(mounts ?? {}), path)
}

/** Converts a path that etcd sees to the path on the host. */
export function pathOnHost(mounts: Mounts | undefined, path: string): string {
  return movedPath(
    Object.entries(mounts ?? {}).map(([host, seen]) => [seen, host]),
    path,
  )
}

/** Moves a path from one directory to another. If several directories contain the path, the innermost one counts. */
export function movedPath(
  directories: readonly (readonly [from: string, to: string])[],
  path: string,
): string {
  const containing = directories
    .map(([from, to]) => [from.replace(/\/+$/, ''), to.replace(/\/+$/, '')] as const)
    .filter(([from]) => path === from || path.startsWith(`${from}/`))
    .toSorted(([one], [other]) => other.length - one.length)
  const [from, to] = containing[0] ?? ['', '']
  return `${to}${path.slice(from.length)}`
}

/** Converts the paths of certificates and keys in settings to paths on the host. */
export async function findTlsPaths(
  host: RemoteHost,
  layout: EtcdLayout,
  settings: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const paths = tlsPaths.flatMap((flag) => {
    const path = settings.get(flag)
    return path ? [[flag, path] as const] : []
  })
  if (paths.length === 0) return settings
  const mounts = await readMounts(host, layout)
  return new Map([...settings, ...paths.map(([flag, path]) => [flag, pathOnHost(mounts, path)] as const)])
}

/**
 * Throws `RefusedError` if the data directory in a configuration does not exist on the host and the mounts are unknown.
 * etcd probably runs in a container then, and would start without its data.
 */
export async function refuseUnknownMounts(
  { remote: host, layout }: EtcdHost,
  settings: ReadonlyMap<string, string>,
): Promise<void> {
  const seen = settings.get('data-dir') ?? layout.dataDir
  if (seen === layout.dataDir || !seen.startsWith('/')) return
  // etcd creates a missing data directory, but only root could create one directly below /.
  const script = '[ -e "$1" ] || { [ -n "${1%/*}" ] && [ -d "${1%/*}" ]; }'
  if ((await askScript(host, script, [seen])).code === 0) return
  throw new RefusedError(
    `${layout.config.path} on ${host.name} sets data-dir to ${seen}, and that host has no such directory. etcd probably runs in a container, where ${layout.dataDir} has another path. Write that path under etcd.mounts in the inventory ("${layout.dataDir}: ${seen}"), or correct data-dir.`,
    { precondition: 'config-editable' },
  )
}
