import { RefusedError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { isTlsPath } from './model-settings.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { askScript } from '../../access/host/ask.ts'
import type { SettingValues } from '../formats/settings-text.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** A container's mounts, as a map from host path to container path. */
export type Mounts = NonNullable<EtcdLayout['mounts']>

/**
 * Returns the mounts from the inventory, falling back to the container itself. Returns `undefined` if there are none.
 */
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
  const reversed = Object.entries(mounts ?? {}).map(([host, seen]) => [seen, host] as const)
  return movedPath(reversed, path)
}

/** Maps a path from one directory to another. If several directories contain the path, the innermost one wins. */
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
  settings: SettingValues,
): Promise<SettingValues> {
  const paths = [...settings].filter(([flag, path]) => isTlsPath(flag) && path !== '')
  if (paths.length === 0) return settings
  const mounts = await readMounts(host, layout)
  return new Map([...settings, ...paths.map(([flag, path]) => [flag, pathOnHost(mounts, path)] as const)])
}

/**
 * Throws `RefusedError` if the configured data directory does not exist on the host and the mounts are unknown. In
 * that case etcd probably runs in a container, and would start without its data.
 */
export async function refuseUnknownMounts(
  { remote: host, layout }: EtcdHost,
  settings: SettingValues,
): Promise<void> {
  const seen = settings.get('data-dir') ?? layout.dataDir
  if (seen === layout.dataDir || !seen.startsWith('/')) return
  // etcd creates a missing data directory, but only root could create one directly under /.
  const script = '[ -e "$1" ] || { [ -n "${1%/*}" ] && [ -d "${1%/*}" ]; }'
  if ((await askScript(host, script, [seen])).code === 0) return
  throw new RefusedError(
    `${layout.config.path} on ${host.name} sets data-dir to ${seen}, which does not exist on that host. etcd probably runs in a container, where ${layout.dataDir} has a different path. Add that mapping to etcd.mounts in the inventory ("${layout.dataDir}: ${seen}"), or fix data-dir.`,
    { precondition: 'config-editable' },
  )
}
